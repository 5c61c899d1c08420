package rules

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// accountsWith creates accounts that all have the same script.
func (r *rig) accountsWith(n int, script string) (ids []store.AccountID) {
	for i := range n {
		ids = append(ids, store.AccountID(r.AddAccount(fmt.Sprintf("u%d@example.org", i))))
		r.put(ids[i], "own", script)
	}
	return ids
}

func (r *rig) messagesOf(ids ...store.AccountID) (n int) {
	v := r.View()
	defer v.Close()
	for _, id := range ids {
		mb, err := v.MailboxByName(id, "INBOX")
		r.must(err)
		n += int(mb.Messages)
	}
	return n
}

func TestOneRunReachesAnAccountOnce(t *testing.T) {
	r := newRig(t)
	r.put(r.an, "own", `redirect "binh+1@example.org"; addheader "X-Edited" "yes"; redirect "binh+2@example.org";`)
	r.deliver(post{})
	r.want("binh/INBOX")
}

func TestCopiesPerRecipientAreLimited(t *testing.T) {
	const beyond = 3
	for _, test := range []struct {
		name, script string
		kept         int
	}{
		{"redirect", `redirect "binh@example.org";`, beyond},
		{"edited", `addheader "X-Edited" "yes"; redirect "binh+x@example.org";`, beyond},
		{"notify", `notify "mailto:binh@example.org"; discard;`, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := newRig(t)
			senders := r.accountsWith(maxCopiesPerRecipient+beyond, test.script)
			op := r.sort(post{})
			op.Targets = nil
			for _, id := range senders { // Their rules run from the queue.
				op.Targets = append(op.Targets, &storepb.Target{Account: uint64(id)})
			}
			r.take(op)
			var notes []string
			for range 2 { // A run whose ruling is lost must not use up the budget.
				r.waiting(store.QueueLocal, func(m *storepb.QueueMessage, e *storepb.QueueEntry, text string) {
					ruling, err := r.sorter.Rule(t.Context(), m, e, section(text))
					r.must(err)
					notes = append(notes, ruling.Notes...)
				})
			}
			r.drain()
			if got, kept := r.messagesOf(r.binh), r.messagesOf(senders...); got != maxCopiesPerRecipient || kept != test.kept {
				t.Errorf("%d copies arrived and %d were kept", got, kept)
			}
			if !slices.ContainsFunc(notes, func(s string) bool { return strings.Contains(s, "the limit of 20 copies") }) {
				t.Errorf("the trace does not name the limit: %q", notes)
			}
		})
	}
}

func TestSiteArchiveGetsEveryDelivery(t *testing.T) {
	r := newRig(t)
	r.put(scripts.Site, scripts.Before, `redirect :copy "binh@example.org";`)
	senders := r.accountsWith(maxCopiesPerRecipient, "keep;")
	op := r.sort(post{})
	for _, id := range senders {
		op.Targets = append(op.Targets, &storepb.Target{Account: uint64(id)})
	}
	r.take(op)
	if r.drain(); r.messagesOf(r.binh) != len(op.Targets) {
		t.Errorf("the archive has %d of %d deliveries", r.messagesOf(r.binh), len(op.Targets))
	}
}

func TestFailedForwardsCauseFewNotifications(t *testing.T) {
	r := newRig(t)
	for i := range 2 * maxUnsentPerDay {
		e := &storepb.QueueEntry{Address: fmt.Sprint(i, "@far.test"), Original: "an@example.org"}
		r.must(r.sorter.ForwardFailed(t.Context(), &storepb.QueueMessage{Via: []uint64{uint64(r.an)}}, e, "no such user"))
	}
	if len(r.Told) != maxUnsentPerDay {
		t.Errorf("%d notifications, want %d", len(r.Told), maxUnsentPerDay)
	}
}
