package reports

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// KeepDays is how long a report that came is kept, from the day that it is about.
const KeepDays = 90

// Limits of what is kept: for one of our domains and one day, and of one report.
const (
	maxReceived    = 100
	maxPerReporter = 30
	maxSources     = 40
)

// maxPassedOver is how many other messages are looked at in one view of the state.
const maxPassedOver = 2000

// mailbox is one to which reports come.
type mailbox struct {
	account  store.AccountID
	id       store.MailboxID
	validity uint32
}

// Collect reads the reports among the mail that came since it last did. The mail stays as it is.
func (r *Reporter) Collect(ctx context.Context) error {
	boxes, failed := r.mailboxes(ctx)
	for _, box := range boxes {
		failed = errors.Join(failed, r.collectFrom(ctx, box))
	}
	return errors.Join(failed, ctx.Err())
}

// maxCollectedBytes is how much is unpacked of one mailbox before the rest must wait. A few kilobytes of a stranger's can take a second to read.
const maxCollectedBytes = maxUnpackedBytes

var errBacklog = errors.New("the size limit for one run is reached; the remaining reports will be read later")

func (r *Reporter) collectFrom(ctx context.Context, box mailbox) error {
	for left := maxCollectedBytes; left > 0; {
		var u unpacker
		changes, err := r.readOn(ctx, box, &u)
		if err != nil || len(changes) == 0 || ctx.Err() != nil {
			return err
		}
		if err := r.change(ctx, changes); err != nil && !errors.Is(err, store.ErrConflict) { // else another has read the same
			return err
		}
		left -= u.usedBytes
	}
	return errBacklog
}

// mailboxes are those that the addresses lead to, and Junk beside them.
func (r *Reporter) mailboxes(ctx context.Context) (out []mailbox, _ error) {
	v := r.cfg.Store.View()
	defer v.Close()
	recipients, failed := r.recipients(ctx, v)
	for _, to := range recipients {
		all, err := v.Mailboxes(to.Account)
		if err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		junk, _ := v.MailboxForUse(to.Account, state.JunkUse) // 0 if there is none
		for _, m := range all {
			box := mailbox{to.Account, store.MailboxID(m.Id), m.UidValidity}
			if (m.Name == "INBOX" || box.id == to.Mailbox || box.id == junk) && !slices.Contains(out, box) {
				out = append(out, box)
			}
		}
	}
	return out, failed
}

// recipients lists the accounts behind addresses. One that was named and leads nowhere is an error, which comes with the others.
func (r *Reporter) recipients(ctx context.Context, v *state.View) (out []state.Recipient, failed error) {
	ctx, cancel := context.WithTimeout(ctx, stepTime)
	defer cancel()
	named := r.cfg.Addresses()
	addresses := slices.Clone(named)
	if len(named) == 0 {
		domains, err := v.Domains()
		if err != nil {
			return nil, err
		}
		for _, d := range domains {
			addresses = append(addresses, "postmaster@"+d.Name)
		}
	}
	for _, address := range addresses {
		a, _ := smtp.ParseAddress(address) // it was checked when it was set
		found, err := r.cfg.Resolve(ctx, a)
		if errors.Is(err, store.ErrUnavailable) {
			if suspended, _ := v.IsDomainSuspended(a.Domain); !suspended || len(named) > 0 { // A suspended domain gets no reports, which is no fault.
				failed = errors.Join(failed, err)
			}
			continue
		}
		if found = slices.DeleteFunc(found, func(to state.Recipient) bool { return to.Remote }); len(found) == 0 && len(named) > 0 {
			failed = errors.Join(failed, fmt.Errorf("the report address %s has no local mailbox", address))
		}
		out = append(out, found...)
	}
	return out, failed
}

// readOn reads a mailbox up to the next message with reports. The changes keep these and move the cursor; there are none at the mailbox's end.
func (r *Reporter) readOn(ctx context.Context, box mailbox, u *unpacker) (changes []record.Change, err error) {
	v := r.cfg.Store.View()
	defer v.Close()
	cursor, err := cursors.Get(v, box.account, fmt.Sprintf("%d %d", box.id, box.validity))
	if err != nil {
		return nil, err
	}
	var found []received
	var unread error
	last, left, oldest := cursor.Count(), maxPassedOver, r.cfg.Now().Add(-KeepDays*day).Unix()
	err = v.Entries(box.account, box.id, store.UID(last+1), func(uid store.UID, e *storepb.Entry) bool {
		opened := false
		if e.InternalDateUnix >= oldest {
			found, opened, unread = r.readMessage(ctx, v, store.EmailID(e.Email), u)
		}
		last, left = int64(uid), left-1
		return !opened && unread == nil && left > 0
	})
	if err = errors.Join(err, unread); err != nil || last == cursor.Count() {
		return nil, err
	}
	var keys []string
	for _, report := range found {
		key, ttl, err := r.admit(v, keys, &report)
		if err != nil {
			return nil, err
		}
		if key != "" {
			keys, changes = append(keys, key), append(changes, receivedReports.Put(record.Site, key, report).ExpireAfter(ttl))
		}
	}
	return append(changes, cursors.Save(cursor).Add(last-cursor.Count())), nil
}

// readMessage opens a message if it looks like a report. Errors are ours, and may pass: what is wrong with the message is logged.
func (r *Reporter) readMessage(ctx context.Context, v *state.View, id store.EmailID, u *unpacker) (found []received, opened bool, err error) {
	email, err := v.Email(id)
	if err != nil {
		return nil, false, err
	}
	var parts []*mime.Part
	if summary, err := mime.UnmarshalSummary(email.Summary); err == nil {
		parts = reportParts(summary)
	}
	if len(parts) == 0 {
		return nil, false, nil
	}
	raw, err := r.readBody(ctx, store.BodyID(email.BodyId))
	if err != nil {
		return nil, true, fmt.Errorf("read message %s: %w", email.QueueId, err)
	}
	reporter, err := reporterOf(mime.ParseHeader(raw[:min(len(raw), mime.MaxHeaderBytes)]))
	if err == nil {
		found, err = u.parseMessage(raw, parts)
	}
	if err != nil {
		r.cfg.Logger.Info("ignored an invalid DMARC or TLS report", "pkg", "reports", "msg", email.QueueId, "err", fmt.Sprintf("%.200s", err))
	}
	for i := range found {
		found[i].Reporter = reporter
	}
	return found, true, nil
}

func (r *Reporter) readBody(ctx context.Context, id store.BodyID) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTime)
	defer cancel()
	body, err := r.cfg.Store.OpenBody(ctx, id)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}

// reporterOf is the domain that a message is from. A forger's report would take the place of the true one with that id.
func reporterOf(h mime.Header) (string, error) {
	from := mime.ParseAddressList(h.Get("From"))
	forged := func(results string) bool {
		return origin.Says(results, "dmarc=fail") || origin.Says(results, "dmarc=permerror")
	}
	if len(from) != 1 || from[0].Host == "" || slices.ContainsFunc(h.Values("Authentication-Results"), forged) {
		return "", errors.New("the sender is forged or ambiguous")
	}
	return hostText(from[0].Host), nil
}

// admit prepares a report for storing beside the pending keys, and returns its key and lifetime. The
// key is "" if the report is about another domain, out of date, a duplicate or over a limit.
func (r *Reporter) admit(v *state.View, pending []string, report *received) (key string, ttl time.Duration, err error) {
	own, age := report.settleDomain(v), r.cfg.Now().Sub(report.Begin)
	if own == "" || age < -day || age > KeepDays*day-time.Second {
		return "", 0, nil
	}
	ofDay := keyOf(digest(own), dayOf(report.Begin))
	ofReporter := ofDay + digest(report.Reporter)
	key = ofReporter + digest(string(report.Kind)+" "+report.Domain+" "+report.id)
	keys := slices.Clone(pending)
	err = receivedReports.Undecoded().Each(v, record.Site, ofDay, func(row record.Row[string]) bool {
		keys = append(keys, row.Key)
		return true
	})
	if err != nil || withPrefix(keys, key) > 0 || withPrefix(keys, ofReporter) >= maxPerReporter || withPrefix(keys, ofDay) >= maxReceived {
		return "", 0, err
	}
	report.Sources = worst(report.Sources, maxSources)
	return key, KeepDays*day - age, nil
}

// settleDomain writes a report's domain as the state does, and finds the domain of this site that it is, or is below; "": none.
func (r *received) settleDomain(v *state.View) string {
	r.Domain, _ = smtp.ParseDomain(strings.TrimSuffix(strings.TrimSpace(r.Domain), ".")) // "" if it is none
	for name := r.Domain; name != ""; _, name, _ = strings.Cut(name, ".") {
		if _, err := v.Domain(name); err == nil {
			return name
		}
	}
	return ""
}

func withPrefix(keys []string, prefix string) (n int) {
	for _, key := range keys {
		if strings.HasPrefix(key, prefix) {
			n++
		}
	}
	return n
}
