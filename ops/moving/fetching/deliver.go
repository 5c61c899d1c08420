package fetching

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	scanTimeout = 2 * time.Minute
	// addTimeout is how long storing may take, besides the transfer to another node at addPace bytes per second.
	addTimeout = time.Minute
	addPace    = 100_000

	maxNoteBytes = 900
)

// deliver takes a message through the pipeline. The changes of the ledger go into the same command.
func (r *run) deliver(ctx context.Context, m listed, c *content, changes []record.Change) error {
	// The client has a port, so it matches no trusted network. Without a client, the message would
	// count as the site's own and get a DKIM signature when it is forwarded. The port also marks
	// the message for origin.IsFetched.
	op := &storepb.AddMessage{QueueId: smtp.NewQueueID(r.cfg.Now()), Origin: &storepb.Origin{Listener: "fetch", Client: r.peer, Helo: r.source.Value.Host, Tls: r.tls}}
	stored := r.newContent()
	defer stored.close()
	var h mime.Header
	var verdict filter.Verdict
	err := pipeline.Fetch.Run(pipeline.Steps{
		pipeline.Receive: func() (err error) { h, err = c.header(); return err },
		pipeline.Expand: func() error {
			op.Origin.Recipients = []string{r.address}
			return r.local(func(v *state.View) error { return r.checkQuota(v, c.buffer.Size()) })
		},
		pipeline.Filter: func() (err error) { verdict, err = r.scan(ctx, op.QueueId, h, c); return err },
		pipeline.Store: func() error {
			op.Origin.MessageId, op.Origin.Checks = note(h.Get("Message-ID")), note(verdict.Reason())
			top := strings.NewReader(strings.Join(verdict.Headers, "") + r.trace(op.QueueId))
			if _, err := io.Copy(io.MultiWriter(stored, envelopeWriter{op}), io.MultiReader(top, mime.ChangeHeader(c.buffer.NewReader(), verdict.Changes))); err != nil {
				return err
			}
			return r.file(ctx, op, m, verdict, stored)
		},
		pipeline.Queue: func() error {
			return r.write(changes, func(memos []*storepb.MemoChange) error { op.Memos = memos; return r.store(ctx, op, stored) })
		},
	})
	if err == nil {
		r.fetched++
	}
	return err
}

func errMailboxFull() error {
	return errors.New(i18n.Stored("fetch.mailbox-full", "the mailbox is full: the remaining messages stay on the server until there is room"))
}

// checkQuota keeps a message that does not fit out of the queue, where it could expire.
func (r *run) checkQuota(v *state.View, size int64) error {
	a, err := v.Account(r.source.Account)
	if err != nil {
		return err
	}
	maxBytes, maxCount, quotaErr := v.Quota(a)
	used, err := v.Usage(r.source.Account)
	if maxBytes > 0 && used.GetBytes()+size > maxBytes || maxCount > 0 && used.GetMessages() >= maxCount {
		return errMailboxFull()
	}
	return errors.Join(quotaErr, store.IgnoreNotFound(err))
}

// scan returns the verdict on a message. Without one the message stays on the server.
func (r *run) scan(ctx context.Context, queueID string, h mime.Header, c *content) (filter.Verdict, error) {
	ctx, cancel := context.WithTimeout(ctx, scanTimeout)
	defer cancel()
	to, err := smtp.ParseAddress(r.address)
	if err != nil {
		return filter.Verdict{}, err
	}
	from, _ := smtp.ParseAddress(strings.Trim(h.Get("Return-Path"), "<> \t")) // the null sender if there is none
	v, err := r.cfg.Scan(ctx, &filter.Message{QueueID: queueID, From: from, Recipients: []smtp.Address{to},
		Direction: filter.In, Late: true, Fetched: true, Open: c.open})
	if err == nil && (v.Action == filter.Tempfail || v.Action == filter.Hold && v.Unchecked) {
		err = errors.New(note(v.Reason()))
	}
	if err != nil {
		return v, skipError{errors.New(i18n.Stored("fetch.not-scanned", "a message could not be filtered, and stays on the server for now: %s", err))}
	}
	return v, c.buffer.Err() // a filter may have taken a failed read for the end of the message
}

// note makes a text from outside fit for a command.
func note(s string) string {
	return plaintext.Truncate(plaintext.ReplaceControls(strings.ToValidUTF8(strings.TrimSpace(s), ""), ' '), maxNoteBytes)
}

// trace returns the fields that say where a message came from (RFC 5321 §4.4).
func (r *run) trace(queueID string) string {
	src := r.source.Value
	return fmt.Sprintf("Received: from %s\r\n\tby %s with %s id %s;\r\n\t%s\r\nX-Fetched-From: %s (%s)\r\n", src.Host, r.cfg.Hostname,
		strings.ToUpper(src.Protocol), queueID, r.cfg.Now().Format(time.RFC1123Z), plaintext.ToPrintableASCII(src.User), src.Host)
}

// file addresses the message to Inbox or Junk, and runs the user's filters. A message that SMTP
// would have rejected is quarantined, because its sender can no longer be told.
func (r *run) file(ctx context.Context, op *storepb.AddMessage, m listed, v filter.Verdict, stored *content) error {
	if v.Action >= filter.Hold {
		wait := pipeline.Wait{Filtered: true, Held: true, Quarantined: v.Action >= filter.Quarantine, Junk: v.Junk, Reason: op.Origin.Checks}
		op.Queued = append(op.Queued, wait.Entry(r.address, "", store.NotifyNever))
		return nil
	}
	account, date := r.source.Account, r.cfg.Now()
	if m.date.Unix() > 0 && m.date.Before(date) {
		date = m.date
	}
	junk := pipeline.Junk{Verdict: v.Action == filter.Junk, Except: v.JunkFor}.For(account)
	t := pipeline.Target(state.Recipient{Account: account}, date)
	t.Recipient, t.EnforceQuota, t.Ruling = r.address, true, &storepb.Ruling{Junk: junk, Notify: uint32(store.NotifyNever)}
	if junk {
		_ = r.local(func(v *state.View) error { // without a Junk folder the message goes to Inbox
			id, err := v.MailboxForUse(account, state.JunkUse)
			t.Mailbox = uint64(id)
			return err
		})
	}
	op.Targets = []*storepb.Target{t}
	r.cfg.Rules.Sort(ctx, op, stored.buffer.NewReader().SectionReader)
	switch store.RulingKind(t.Ruling.Kind) {
	case store.RulingRefused: // RFC 5429 §2.1: without a sender to tell, reject discards
		t.Ruling.Kind = uint32(store.RulingMade)
	case store.RulingLater: // the queue runs the filters, and must not lose the message to the quota
		t.EnforceQuota = false
	}
	return stored.buffer.Err()
}

func (r *run) store(ctx context.Context, op *storepb.AddMessage, c *content) error {
	ctx, cancel := context.WithTimeout(ctx, addTimeout+time.Duration(c.buffer.Size()/addPace)*time.Second)
	defer cancel()
	_, err := pipeline.Commit(ctx, r.cfg.Store, op, func(w io.Writer) error {
		_, err := io.Copy(w, c.buffer.NewReader())
		return err
	})
	if errors.Is(err, store.ErrOverQuota) || errors.Is(err, store.ErrBacklogFull) {
		return errMailboxFull()
	}
	return err
}

// envelopeWriter notes whether a message needs 8BITMIME when it is forwarded (RFC 6152).
type envelopeWriter struct{ op *storepb.AddMessage }

// Write implements io.Writer.
func (w envelopeWriter) Write(p []byte) (int, error) {
	if plaintext.HasEightBit(p) {
		w.op.Envelope = cmp.Or(w.op.Envelope, &storepb.Envelope{EightBit: true})
	}
	return len(p), nil
}
