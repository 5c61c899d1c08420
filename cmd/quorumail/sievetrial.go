package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

func sieveTestCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "test ACCOUNT MESSAGE", Short: "Show how an account's filters would handle a message", Args: cobra.ExactArgs(2),
		Long: `Run the site's and the account's scripts, auto-reply and forwarding on a
message, as delivery would. Nothing is stored or sent. MESSAGE is a file, or -
for standard input.

The command exits with status 1 if a rule would fail.`,
		Example: "  quorumail sieve test an@example.org message.eml\n  quorumail sieve test an@example.org message.eml --script new.sieve", RunE: runSieveTest})
	f := c.Flags()
	f.String("script", "", "test this script file instead of the active script")
	f.String("from", "", "envelope sender, <> for a bounce (default: the message's Return-Path, or its From)")
	f.String("to", "", "envelope recipient (default: the account's address)")
	f.Bool("spam", false, "treat the message as spam")
	return c
}

func runSieveTest(cmd *cobra.Command, args []string) error {
	r, upload, err := sieveTrial(cmd, args[0], args[1])
	if err != nil {
		return err
	}
	node, err := client(cmd)
	if err != nil {
		return err
	}
	var res admin.SieveTest
	if err := node.Upload(cmd.Context(), "sieve.test", r, bytes.NewReader(upload), int64(len(upload)), &res); err != nil {
		return err
	}
	say(cmd, "If this message came from <%s> for <%s>:", r.From, cmp.Or(r.To, r.Account))
	for _, step := range res.Steps {
		if step == "kept" {
			step = "kept in the default folder: INBOX, or Junk if it is spam"
		}
		say(cmd, "  %s", step)
	}
	if wantsJSON(cmd) {
		err = printJSON(cmd.OutOrStdout(), res)
	}
	if res.Failed {
		return errors.New("a rule would fail")
	}
	return err
}

// sieveTrial is what the flags and the files say.
func sieveTrial(cmd *cobra.Command, account, file string) (r admin.SieveTestRequest, upload []byte, err error) {
	r.Account = account
	r.Spam, _ = cmd.Flags().GetBool("spam")
	if script := givenText(cmd, "script"); script != nil {
		if upload, err = readScript(cmd, *script); err != nil {
			return r, nil, err
		}
		r.ScriptName, r.ScriptBytes = filepath.Base(inputName(*script)), len(upload)
	}
	message, err := savedBeginning(cmd, file, admin.MaxSieveTestBytes+1)
	if err != nil {
		return r, nil, err
	}
	if r.From, err = envelopeFlag(cmd, "from", senderIn(message)); err != nil {
		return r, nil, err
	}
	r.To, err = envelopeFlag(cmd, "to", "")
	return r, append(upload, message...), err
}

func envelopeFlag(cmd *cobra.Command, flag, otherwise string) (string, error) {
	text := strings.Trim(*cmp.Or(givenText(cmd, flag), &otherwise), "<> ")
	if text == "" {
		return "", nil
	}
	a, err := smtp.ParseAddress(text)
	if err != nil {
		return "", usageError{fmt.Errorf("%q: %w: give a valid address with --%s", text, err, flag)}
	}
	return a.String(), nil
}

// senderIn is the envelope's sender as far as a saved message tells.
func senderIn(message []byte) string {
	header, _ := mime.ReadHeader(bytes.NewReader(message)) // memory can always be read
	for _, a := range mime.ParseAddressList(cmp.Or(header.Get("Return-Path"), header.Get("From"))) {
		if sender, err := smtp.ParseAddress(smtp.Quote(a.Mailbox) + "@" + a.Host); err == nil {
			return sender.String()
		}
	}
	return ""
}
