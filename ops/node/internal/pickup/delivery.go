package pickup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// delivery is one attempt to submit a message.
type delivery struct {
	*Receiver
	request Request
	content *io.SectionReader

	// Set by plan.
	domain     string   // completes user names
	localHosts []string // domains that stand for the sending machine
	postmaster []state.Recipient
	recipients []recipient

	row     record.Row[progress]
	refused map[int]error // in this attempt, by index in recipients
	// contentRefused keeps content that was not accepted out of the bounce.
	contentRefused bool
}

// run returns nil once every recipient has been accepted or bounced.
func (d *delivery) run(ctx context.Context) error {
	if err := d.plan(ctx); err != nil {
		return err
	}
	// Submit accepts all of its recipients or none, so it is repeated without those that it refuses.
	for {
		if err := d.reload(); err != nil {
			return err
		}
		batch := d.nextBatch()
		if len(batch) == 0 {
			return d.settleRefused(ctx)
		}
		if err := d.submit(ctx, batch); err != nil {
			return err
		}
	}
}

func (d *delivery) reload() (err error) {
	d.row, err = records.Local(d.Store, record.Site, d.request.recordKey(d.request.key()))
	return err
}

func (d *delivery) isDone(i int) bool {
	return d.row.Value.Released || slices.Contains(d.row.Value.Done, i)
}

// nextBatch returns the untried recipients that can be submitted together.
func (d *delivery) nextBatch() (batch []int) {
	for i, r := range d.recipients {
		if !d.isDone(i) && d.refused[i] == nil && (batch == nil || r.trusted == d.recipients[batch[0]].trusted) {
			batch = append(batch, i)
		}
	}
	return batch
}

// markDone returns the change that makes a command fail if another attempt has come first.
func (d *delivery) markDone(batch []int) record.Change {
	row := d.row
	row.Value.Done = slices.Concat(row.Value.Done, batch)
	return records.Save(row)
}

// newRequest returns a request that completes the recipients in batch.
func (d *delivery) newRequest(batch []int, trusted bool) *smtpd.Request {
	r := &smtpd.Request{Local: &smtpd.LocalUser{Name: fmt.Sprintf("uid%d.%s", d.request.UID, d.request.Hostname), Trusted: trusted}}
	if !trusted {
		r.Remote, r.Local.Name = gateway.Nobody, d.request.Hostname
	} else if d.request.frontEnd {
		r.Local.Name = "frontend" // a name of its own choice would evade the rate limit
	}
	r.Record = func(smtpd.Receipt) ([]*storepb.MemoChange, error) {
		memo, err := d.markDone(batch).Memo()
		return []*storepb.MemoChange{memo}, err
	}
	return r
}

// submit leaves at least one recipient of batch done or refused, unless it fails.
func (d *delivery) submit(ctx context.Context, batch []int) (err error) {
	e, trusted := d.request.Envelope, d.recipients[batch[0]].trusted
	r := d.newRequest(batch, trusted)
	r.From, r.Options = d.sender(trusted), gosmtp.MailOptions{Size: d.request.Bytes, Return: e.Return, EnvelopeID: e.EnvID}
	var owners []int // for each of r.To
	for _, i := range batch {
		for _, a := range d.recipients[i].addresses {
			r.To, owners = append(r.To, smtpd.Recipient{Address: a, Options: gosmtp.RcptOptions{Notify: e.Notify}}), append(owners, i)
		}
	}
	var refusal *smtpd.Refusal
	switch r.Content, err = d.message(trusted); {
	case errors.Is(err, maildrop.ErrTooLarge), d.content.Size() < d.request.Bytes:
		refusal = &smtpd.Refusal{Content: store.ErrTooLarge}
	case err != nil:
		return err
	default:
		refusal = d.SMTP.Submit(ctx, r)
	}
	if refusal == nil {
		return nil
	}
	for at, err := range refusal.Recipients {
		// One administrator's full mailbox must not keep root's mail from the others.
		if to := &d.recipients[owners[at]]; len(to.addresses) > 1 && errors.Is(err, store.ErrOverQuota) {
			to.addresses = slices.DeleteFunc(to.addresses, func(a smtp.Address) bool { return a == r.To[at].Address })
		} else {
			d.refused[owners[at]] = err
		}
	}
	if err := cmp.Or(refusal.Sender, refusal.Content); err != nil {
		d.contentRefused = true
		for _, i := range batch {
			d.refused[i] = err
		}
	}
	return nil
}

func (d *delivery) hasExpired() bool {
	since := d.row.Value.Deferred
	return !since.IsZero() && time.Since(since) > d.Lifetime()
}

// settleRefused bounces the permanent failures, and returns a temporary one if there is any.
func (d *delivery) settleRefused(ctx context.Context) (deferral error) {
	var failed []int
	for _, i := range slices.Sorted(maps.Keys(d.refused)) {
		switch err := d.refused[i]; {
		case d.isDone(i): // by a command whose outcome was unknown
		case smtpd.Reply(err).Temporary() && !d.hasExpired():
			deferral = fmt.Errorf("%s: %w", d.request.To[i], err)
		default:
			failed = append(failed, i)
		}
	}
	if len(failed) > 0 {
		deferral = errors.Join(deferral, d.bounce(ctx, failed), d.reload())
	}
	if deferral != nil && d.row.Value.Deferred.IsZero() && d.Ready() == nil {
		d.row.Value.Deferred = time.Now()
		return errors.Join(deferral, record.CommitWithin(ctx, time.Minute, d.Store, records.Save(d.row)))
	}
	return deferral
}
