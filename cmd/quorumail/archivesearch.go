package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/archive"
)

// maxMailPage is the largest page that archive.search accepts.
const maxMailPage = 500

// withMailFilter adds the flags of an auditor's search, and parses the dates before the command runs.
func withMailFilter(c *cobra.Command, f *admin.MailFilter) *cobra.Command {
	c.Flags().StringSliceVar(&f.Sources, "source", nil, "search only archive, mailbox or deleted; can be repeated")
	c.Flags().StringVar(&f.Account, "account", "", "only the mail of this account, which may have been removed")
	c.Flags().StringVar(&f.Party, "party", "", "a part of a sender's or recipient's name or address, including Bcc")
	c.Flags().StringVar(&f.Subject, "subject", "", "a part of the subject")
	c.Flags().StringVar(&f.MessageID, "message-id", "", "the Message-ID")
	c.Flags().StringVar(&f.Text, "text", "", "a text in the header or the body")
	c.Flags().String("since", "", "start at this date (2026-03-01), time (RFC 3339) or age (12h, 7d)")
	c.Flags().String("until", "", "end at this date (inclusive), time or age")
	c.PreRunE = func(cmd *cobra.Command, _ []string) (err error) {
		if f.Since, err = searchTime(cmd, "since", 0); err == nil {
			f.Until, err = searchTime(cmd, "until", 1)
		}
		return err
	}
	return withJSON(c)
}

func archiveSearchCommand() *cobra.Command {
	var q admin.MailSearch
	c := withMailFilter(&cobra.Command{Use: "search", Short: "Search the archive, all mailboxes and deleted mail (auditors only)", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if q.Limit < 1 {
				return usageError{errors.New("--limit must be at least 1")}
			}
			page, err := searchMail(cmd, q)
			if err != nil {
				return err
			}
			err = show(cmd, page, "REF RECEIVED LOCATION FROM SUBJECT", rowsOf(page.Messages, foundMailRow))
			if page.Next != "" {
				say(cmd, "To continue the search, add --after %s", page.Next)
			}
			return err
		}}, &q.MailFilter)
	c.Flags().StringVar(&q.After, "after", "", "continue an earlier search at this position")
	c.Flags().IntVar(&q.Limit, "limit", 50, "maximum number of messages")
	return c
}

// searchMail joins as many pages as the limit asks for.
func searchMail(cmd *cobra.Command, q admin.MailSearch) (admin.MailPage, error) {
	all, limit := admin.MailPage{Messages: []admin.FoundMail{}}, q.Limit
	c, err := client(cmd)
	if err != nil {
		return all, err
	}
	defer c.Close()
	for {
		var page admin.MailPage
		q.Limit = min(limit-len(all.Messages), maxMailPage)
		err := c.Call(cmd.Context(), "archive.search", q, &page)
		all.Messages, all.Next, q.After = append(all.Messages, page.Messages...), page.Next, page.Next
		if err != nil || page.Next == "" || len(all.Messages) >= limit {
			return all, err
		}
	}
}

func foundMailRow(m admin.FoundMail) []string {
	location := m.Source
	if m.Account != "" {
		location = m.Account + "/" + m.Folder
	}
	if m.Unread {
		m.Subject += " (body unavailable: it may not match)"
	}
	return []string{m.Ref, m.Time.Local().Format(time.DateTime), plain(location), plain(cmp.Or(m.From, m.EnvelopeFrom)), plain(m.Subject)}
}

func archiveReadCommand() *cobra.Command {
	var raw bool
	c := withJSON(&cobra.Command{Use: "read REF", Short: "Show a message that a search has found (auditors only)", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if raw {
				return download(cmd, "archive.download", admin.MailRef{Ref: args[0]})
			}
			return query(cmd, "archive.read", admin.MailRef{Ref: args[0]}, printMailText)
		}})
	c.Flags().BoolVar(&raw, "raw", false, "write the message to standard output as it is stored")
	return c
}

func printMailText(cmd *cobra.Command, m admin.MailText) error {
	err := showFields(cmd, m, [][]string{{"Envelope sender", plain(m.EnvelopeFrom)}, {"Envelope recipients", plain(strings.Join(m.Recipients, ", "))},
		{"Attachments", plain(strings.Join(m.Attachments, ", "))}})
	say(cmd, "\n%s%s", m.Header, m.Text)
	if m.Truncated {
		say(cmd, "The message was shortened. To get all of it, add --raw.")
	}
	return err
}

func archiveExportCommand() *cobra.Command {
	var r admin.MailExport
	c := withMailFilter(&cobra.Command{Use: "export FILE", Short: "Export matching mail as a ZIP file with a signed manifest (auditors only)", Args: cobra.ExactArgs(1),
		Long: `Export the messages that match to a new ZIP file, and verify that file. With
"--source archive" and no other filter, the export has the whole hash chain.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := saveExport(cmd, args[0], r); err != nil {
				return err
			}
			return verifyExport(cmd, args[0], admin.ArchiveVerifyRequest{})
		}}, &r.MailFilter)
	c.Flags().StringVar(&r.Format, "format", archive.FormatMbox, "mbox for one file, or eml for one file per message")
	return c
}

// saveExport leaves no file behind unless it is complete.
func saveExport(cmd *cobra.Command, path string, r admin.MailExport) (err error) {
	node, err := client(cmd)
	if err != nil {
		return err
	}
	defer node.Close()
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, file.Close()); err != nil {
			err = errors.Join(err, os.Remove(path))
		}
	}()
	stream, err := node.Stream(cmd.Context(), "archive.export", r)
	if err != nil {
		return err
	}
	defer stream.Close()
	if _, err := io.Copy(file, stream); err != nil {
		return fmt.Errorf("the export broke off; the node's log has the cause, such as an unavailable message or more than %d EML files: %w", archive.MaxEMLFiles, err)
	}
	return nil
}
