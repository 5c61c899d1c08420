package rules

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// forward does redirect (RFC 5228 §4.2). The entries name the account as who passes the message on: so it leaves with Delivered-To, a return address of
// ours and a seal, as the mail of an alias does.
func (r *run) forward(ctx context.Context, a sieve.Action) error {
	if why := r.spam(); why != "" {
		return why
	}
	memos, err := r.checkLoop(a)
	if err != nil {
		return err
	}
	entries, err := r.entriesFor(ctx, a, a.Address)
	if err != nil {
		return err
	}
	entries = slices.DeleteFunc(entries, func(e *storepb.QueueEntry) bool {
		return e.Account == r.owner.Id || slices.Contains(r.message.Via, e.Account)
	})
	if len(entries) == 0 {
		return goesRound()
	}
	if entries = r.notReached(a, entries); len(entries) == 0 { // for example, a script and the setting name the same address
		r.note(a, i18n.Stored("userfilter.duplicate-forward", "no second copy for %s: another redirect reaches the same recipient", a.Address))
		return nil
	}
	if entries, err = r.withinBudget(ctx, a, entries); err != nil {
		return err
	}
	if r.falsifies(a.Edits) {
		a.Edits = sieve.HeaderEdits{}
	}
	if err := r.checkPolicy(ctx, a, []string{a.Address}, entries, func() io.Reader { return r.mail.Edited(a.Edits) }); err != nil {
		return err
	}
	c, err := r.copyWith(ctx, a.Edits)
	if err != nil {
		return err
	}
	for _, memo := range memos {
		r.remember(memo)
	}
	if r.message.EnvelopeFrom == "" { // if the forward fails, there is no sender to return it to
		r.keepInstead(a)
	}
	r.markReached(a, entries)
	for _, e := range entries {
		e.Original, e.Notify, e.SiteCopy = r.owner.Address, uint32(r.notify.WithoutSuccess()), r.isSiteCopy(a)
	}
	c.Entries = append(c.Entries, entries...)
	r.note(a, withEdits(i18n.Stored("userfilter.forwarded", "forwarded to %s", a.Address), a.Edits))
	return nil
}

// silenceForwards keeps the sender from hearing that a message did not arrive of which its recipient has a copy, or that he did not send. Nor does
// he hear of a copy for the site.
func (r *run) silenceForwards() {
	var entries []*storepb.QueueEntry
	for _, c := range r.copies {
		entries = append(entries, c.Entries...)
	}
	silent := r.stored() || r.forged() != ""
	// Where the account forwards to the same address as the site, the site's copy may be the only one.
	spare := r.stored() || r.discards || slices.ContainsFunc(entries, func(e *storepb.QueueEntry) bool { return !e.SiteCopy })
	for _, e := range entries {
		if e.SiteCopy = e.SiteCopy && spare; silent || e.SiteCopy {
			e.Notify = uint32(store.NotifyNever)
		}
	}
}

// guardedFields say who wrote a message, who vouches for that, and where it has been.
var guardedFields = []string{"from", "sender", "return-path", "received", "delivered-to", "dkim-signature", "authentication-results", "arc-seal", "arc-message-signature",
	"arc-authentication-results"}

// falsifies tells whether edits must be left out of a forwarded message: they would break a signature, or have this site vouch for what its author did
// not write.
func (r *run) falsifies(e sieve.HeaderEdits) bool {
	if e.None() {
		return false
	}
	guarded := append(dkim.SignedNames(r.header), guardedFields...)
	if r.message.Account != 0 || r.writtenHere() { // it is signed when it leaves
		guarded = append(guarded, dkim.NamesToSign()...)
	}
	touches := func(name string) bool {
		return slices.ContainsFunc(guarded, func(g string) bool { return strings.EqualFold(g, name) })
	}
	return slices.ContainsFunc(e.Deleted, func(c mime.HeaderChange) bool { return touches(c.Name) }) ||
		slices.ContainsFunc(mime.ParseHeader([]byte(e.Top+e.Bottom)), func(f mime.Field) bool { return touches(f.Name) })
}

// writtenHere tells whether the author's domain is one of this site.
func (r *run) writtenHere() bool {
	return slices.ContainsFunc(r.addressesIn("From"), func(a smtp.Address) bool {
		_, err := r.view.Domain(a.Domain)
		return err == nil
	})
}

// entriesFor has a message of the account's rules wait for all who are behind an address. Those here get it from the queue "local", through their own rules.
func (r *run) entriesFor(ctx context.Context, a sieve.Action, address string) ([]*storepb.QueueEntry, error) {
	to, err := smtp.ParseAddress(address)
	if err != nil {
		return nil, newFault(i18n.New("userfilter.invalid-address", "%.200q is not a valid email address", address))
	}
	boxes, local, err := r.Directory.Resolve(ctx, to)
	switch {
	case errors.Is(err, store.ErrNotFound), errors.Is(err, store.ErrTooLarge):
		return nil, newFault(i18n.New("userfilter.unknown-address", "the local address %s does not exist or has too many recipients", to))
	case err != nil:
		if suspended, _ := r.view.IsDomainSuspended(to.Domain); suspended {
			return nil, withheld(i18n.Stored("userfilter.domain-suspended", "the recipient's domain is suspended"))
		}
		return nil, err
	case !local:
		boxes = []state.Recipient{{Address: to.String(), Remote: true}}
	}
	if slices.ContainsFunc(boxes, func(b state.Recipient) bool { return b.Remote }) {
		if ok, err := r.Limiter.Permits(ctx, r.account, to, a.Kind == sieve.Vacation); err != nil || !ok || !r.takeRate(a) {
			return nil, cmp.Or[error](err, withheld(i18n.Stored("userfilter.rate-limited", "the account is blocked from sending or has reached its hourly recipient limit")))
		}
	}
	entries := entriesOf(boxes)
	if len(boxes) == 1 && !boxes[0].Remote {
		entries[0].Address = to.Canonical() // with its detail
	}
	return r.unrestricted(a, entries)
}

// entriesOf are entries of whose failure nobody is told.
func entriesOf(boxes []state.Recipient) (entries []*storepb.QueueEntry) {
	for _, b := range boxes {
		e := &storepb.QueueEntry{Queue: uint32(store.QueueLocal), Address: b.Address, Account: uint64(b.Account), Notify: uint32(store.NotifyNever)}
		if b.Remote {
			e.Queue = uint32(store.QueueRemote)
		}
		entries = append(entries, e)
	}
	return entries
}
