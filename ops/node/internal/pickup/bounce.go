package pickup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// bounce reports refused recipients and marks them done, in one command. The caller of sendmail
// chooses the sender, so the bounce passes the same limits and filters as the message. If it cannot
// go to the sender, the postmaster gets it.
func (d *delivery) bounce(ctx context.Context, failed []int) error {
	if notify := d.request.Notify; len(notify) > 0 && !slices.Contains(notify, gosmtp.DSNNotifyFailure) {
		return record.CommitWithin(ctx, time.Minute, d.Store, d.markDone(failed)) // RFC 3461 §4.1
	}
	report, sender := d.report(failed), d.sender(true)
	v := d.Store.View()
	root, err := d.resolveUser(v, smtp.Address{Local: "root"})
	account, noAccount := v.AccountByAddress(sender.Canonical())
	v.Close()
	if err != nil {
		return err
	}
	candidates, lastResort := [][]smtp.Address{root.addresses}, d.postmaster
	switch {
	case sender.IsNull() || d.request.frontEnd:
	case noAccount != nil:
		candidates = [][]smtp.Address{{sender}, root.addresses}
	default:
		candidates, report.To = [][]smtp.Address{{sender}}, sender
		lastResort = []state.Recipient{{Account: store.AccountID(account.Id), Address: account.Address}}
	}
	for _, to := range candidates {
		if err := d.submitBounce(ctx, report, to, failed); err == nil || smtpd.Reply(err).Temporary() && !d.hasExpired() {
			return err
		}
	}
	// The rule that rejected the message may reject its bounce too. A notification bypasses the
	// filters, so it carries only the header.
	report.Ret = dsn.RetHeaders
	done, err := d.markDone(failed).Memo()
	if err != nil {
		return err
	}
	return pipeline.Notification.Send(ctx, d.Letters.Store, pipeline.SystemMail{QueueID: report.ID, Now: report.Now, To: pipeline.Direct(lastResort...),
		Memos: []*storepb.MemoChange{done}, Write: func(w io.Writer, _ []string) error { return dsn.Build(w, report) }})
}

func (d *delivery) submitBounce(ctx context.Context, report dsn.Report, to []smtp.Address, failed []int) error {
	var content bytes.Buffer
	report.To = to[0]
	if err := dsn.Build(&content, report); err != nil {
		return err
	}
	r := d.newRequest(failed, true)
	r.Content = &content
	for _, a := range to {
		r.To = append(r.To, smtpd.Recipient{Address: a})
	}
	refusal := d.SMTP.Submit(ctx, r)
	if refusal == nil {
		return nil
	}
	return errors.Join(append(slices.Collect(maps.Values(refusal.Recipients)), refusal.Sender, refusal.Content)...)
}

func (d *delivery) report(failed []int) dsn.Report {
	now := d.Letters.Now()
	r := dsn.Report{Kind: dsn.Failed, ReportingMTA: d.Letters.Hostname, From: d.Letters.From(), Languages: d.Letters.Languages(),
		To: d.Letters.From(), EnvID: d.request.EnvID, Ret: dsn.RetFull, Arrival: d.request.Time, Now: now, ID: smtp.NewQueueID(now)}
	if d.contentRefused || d.request.Return == gosmtp.DSNReturnHeaders {
		r.Ret = dsn.RetHeaders
	}
	if message, err := d.message(true); err == nil { // otherwise the header is too large to return
		h, _, _ := maildrop.ReadHeader(message) // it only adds details
		for _, f := range h {
			if value := strings.Join(strings.Fields(f.Value), " "); f.Is("subject") {
				r.Subject = mime.DecodeHeader(value)
			} else if f.Is("message-id") {
				r.MessageID = value
			}
		}
		r.Original = func() (io.ReadCloser, error) {
			message, err := d.message(true)
			return io.NopCloser(smtpd.RepairLineEnds(message)), err
		}
	}
	for _, i := range failed {
		reply := smtpd.Reply(d.refused[i])
		status := fmt.Sprintf("%d.%d.%d", reply.EnhancedCode[0], reply.EnhancedCode[1], reply.EnhancedCode[2])
		to := dsn.Recipient{Final: d.recipients[i].addresses[0], Status: status, LastAttempt: now,
			Diagnostic: fmt.Sprintf("%d %s %s", reply.Code, status, reply.Message)}
		if reply.Temporary() {
			to.Status = "5.4.7" // RFC 3463 §3.5: delivery time expired
		}
		r.Recipients = append(r.Recipients, to)
	}
	return r
}
