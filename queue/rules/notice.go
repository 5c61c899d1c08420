package rules

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/storepb"
)

var importance = map[int]string{1: "high", 3: "low"}

// notifyOthers does notify (RFC 5436).
func (r *run) notifyOthers(ctx context.Context, a sieve.Action) (err error) {
	if why := cmp.Or(r.unwanted(), r.automatic()); why != "" {
		return why
	}
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.Notice.To, a.Notice.Cc))))
	c := &storepb.RuledCopy{Note: said(a, i18n.Stored("userfilter.notified", "sent a notification to %s", strings.Join(all, ", ")))}
	// RFC 5436 §2.7.1: whoever gets it learns whom to ask to stop.
	fields := compose.Addresses("To", a.Notice.To...) + compose.Addresses("Cc", a.Notice.Cc...) +
		compose.Field("Auto-Submitted", "auto-notified"+compose.Param("owner-email", r.owner.Address)) + compose.Field("Importance", importance[a.Notice.Importance])
	if err = r.send(ctx, a, c, all, r.owner.Address, fields); errors.Is(err, errReached) {
		return withheld(i18n.Stored("userfilter.duplicate-notify", "another notify action reaches the same recipients"))
	}
	return err
}

// send writes the notice of an action, with some more fields. from is its author if the action names none. It has no envelope sender, so that nothing
// answers it (RFC 5230 §5.1).
func (r *run) send(ctx context.Context, a sieve.Action, c *storepb.RuledCopy, named []string, from, fields string) error {
	var text []byte
	to := &audience{named: named}
	return pipeline.AutoReply.Run(pipeline.Steps{
		pipeline.Receive:   func() (err error) { text, err = r.composeNotice(ctx, a, c, from, fields); return err },
		pipeline.Expand:    func() error { return r.expand(ctx, a, to) },
		pipeline.Authorize: func() error { return r.authorize(ctx, a, to) },
		pipeline.Filter: func() error {
			r.markReached(a, to.entries)
			return r.checkPolicy(ctx, a, named, to.entries, func() io.Reader { return bytes.NewReader(text) })
		},
		pipeline.Store: func() error { return r.fileOwnCopy(a, c) },
		pipeline.Queue: func() error {
			c.Entries = to.entries
			return r.addNotice(ctx, c, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "Return-Path: <>\r\n%s", text)
				return err
			})
		},
	})
}

func (r *run) fileOwnCopy(a sieve.Action, c *storepb.RuledCopy) error {
	if fcc := a.Notice.Fcc; fcc != nil {
		f, _, err := r.folder(*fcc)
		if why, ok := err.(fault); ok { // RFC 8580 §3: the copy may go into a mailbox of our choice
			r.note(a, i18n.Stored("userfilter.fcc-inbox", "filed the copy of the automatic message into INBOX: %s", why))
			f = &storepb.Filing{}
		} else if err != nil {
			return err
		}
		c.Filings = append(c.Filings, flagged(f, fcc.Flags))
	}
	return nil
}

func (r *run) composeNotice(ctx context.Context, a sieve.Action, c *storepb.RuledCopy, from, fields string) ([]byte, error) {
	author, err := r.author(ctx, a, from)
	if err != nil {
		return nil, err
	}
	r.identify(c)
	text := bytes.NewBufferString(compose.Field("Message-ID", c.MessageId))
	if err := r.writeNotice(text, a.Notice, author, fields); err != nil {
		return nil, err
	}
	if r.SizeLimit != nil && int64(text.Len()) > r.SizeLimit() {
		return nil, withheld(i18n.Stored("delivery.too-large", "the message size of %d bytes exceeds the server's limit of %d", text.Len(), r.SizeLimit()))
	}
	return text.Bytes(), nil
}

func (r *run) writeNotice(w io.Writer, n *sieve.Notice, author, fields string) error {
	body := compose.PlainText(strings.TrimRight(n.Body, "\r\n") + "\n")
	if n.MIME {
		body = parseEntity(n.Body)
	}
	return compose.Write(w, compose.Field("From", author)+fields+compose.Text("Subject", strings.TrimSpace(oneLine(n.Subject)))+compose.Date("Date", r.now)+
		compose.Field("X-Auto-Response-Suppress", "All"), body)
}

// identify gives a notice its queue id and its Message-ID.
func (r *run) identify(c *storepb.RuledCopy) {
	c.QueueId = smtp.NewQueueID(r.now)
	c.MessageId = "<" + c.QueueId + "@" + r.Letters.Hostname + ">"
}

// addNotice stores the body of a notice that has its ids, and adds the notice to the ruling.
func (r *run) addNotice(ctx context.Context, c *storepb.RuledCopy, write func(io.Writer) error) error {
	if err := r.Store.PutBody(ctx, c, write); err != nil {
		return fmt.Errorf("store an automatic message: %w", err)
	}
	r.ruling.Copies = append(r.ruling.Copies, c)
	return nil
}

// author is the value of From. An address that the account could not submit mail with gives way to its own (RFC 5230 §4.3).
func (r *run) author(ctx context.Context, a sieve.Action, address string) (string, error) {
	name := r.owner.DisplayName
	if list := mime.ParseAddressList(a.Notice.From); len(list) == 1 {
		name, address = mime.DecodeHeader(list[0].Name), smtp.Quote(list[0].Mailbox)+"@"+list[0].Host
	}
	from, unreadable := smtp.ParseAddress(address)
	if unreadable == nil {
		if may, err := r.Directory.MaySendAs(ctx, r.account, from); may || err != nil {
			return compose.Mailbox(oneLine(name), from.String()), err
		}
	}
	r.note(a, i18n.Stored("userfilter.from-replaced", "sent from %s, because the account may not send as %s", r.owner.Address, address))
	from, err := smtp.ParseAddress(r.owner.Address)
	return compose.Mailbox(r.owner.DisplayName, from.String()), err
}
