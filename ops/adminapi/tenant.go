package adminapi

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// tenant is an administrator of some domains, as he looks at queues and traces; nil is one of all. His is mail to his domains, and mail that his
// accounts and aliases send to other sites. The envelope's sender decides nothing, for anybody can forge it.
type tenant struct {
	admin.Scope
	v              *state.View
	getsOthersMail func(address string) bool // may be nil
	recordsHolders bool                      // the cluster's format records who placed a hold
	removed        map[uint64]string         // addresses by account id; read when first needed
}

func tenantOf(ctx context.Context, v *state.View) *tenant {
	c := admin.CallerOf(ctx)
	if c.Site {
		return nil
	}
	cluster, _ := v.Cluster() // if it cannot be read, the older format is the safe choice
	return &tenant{Scope: c.Scope, v: v, getsOthersMail: c.GetsOthersMail, recordsHolders: cluster.GetVersion() >= store.FormatGuards}
}

// Manages leaves out the addresses to which the site sends the mail of other domains.
func (t *tenant) Manages(address string) bool {
	return t.Scope.Manages(address) && (t.getsOthersMail == nil || !t.getsOthersMail(address))
}

// neighbour tells whether an address is of another domain of this site. In doubt it is.
func (t *tenant) neighbour(address string) bool {
	_, err := t.v.Domain(admin.DomainOf(address))
	return !t.Manages(address) && !errors.Is(err, store.ErrNotFound)
}

func (t *tenant) hasEntry(e *storepb.QueueEntry, m *storepb.QueueMessage) bool {
	switch {
	case t == nil:
		return true
	case e.Account != 0:
		return t.hasAccount(e.Account)
	case t.Manages(e.Address):
		return true
	case t.neighbour(e.Address) || t.neighbour(e.Original):
		return false
	}
	return t.Manages(e.Original) || t.hasAccount(m.Account)
}

// hasAccount counts a removed account too, whose mail can still be in the queue.
func (t *tenant) hasAccount(id uint64) bool {
	a, err := t.v.Account(store.AccountID(id))
	if errors.Is(err, store.ErrNotFound) && id != 0 {
		return t.Manages(t.removedAddress(id))
	}
	return err == nil && t.Manages(a.Address)
}

// removedAddress returns "" for an account of which nothing is kept.
func (t *tenant) removedAddress(id uint64) string {
	if t.removed == nil {
		t.removed = map[uint64]string{}
		list, _ := t.v.RemovedAccounts() // if they cannot be read, none is the caller's
		for _, r := range list {
			t.removed[r.Account.Id] = r.Account.Address
		}
	}
	return t.removed[id]
}

// counts are the figures of the queues as far as the caller sees them.
func (s *queueScan) counts() (counts admin.QueueCounts, err error) {
	if s.tenant == nil {
		counts, err = QueueCounts(s.v)
		for _, m := range s.outbox {
			counts.In += uint64(len(m.entries))
		}
		return counts, err
	}
	of := map[store.Queue]uint64{}
	all := &queueScan{v: s.v, now: s.now, tenant: s.tenant, outbox: s.outbox}
	_, err = all.each(admin.QueuePlace{}, 5*maxQueueScan, func(e *storepb.QueueEntry, _ *storepb.QueueMessage) (bool, error) {
		if of[store.Queue(e.Queue)]++; e.Held {
			counts.Held++
		}
		return true, nil
	})
	counts.In, counts.Local, counts.Remote = of[store.QueueIn], of[store.QueueLocal], of[store.QueueRemote]
	return counts, err
}

// traceFilter takes out of the events of one message, in their order, what is not a tenant's.
type traceFilter struct {
	*tenant
	written []string // to whom an account of his has addressed it
	whole   bool     // all whom it is addressed to are his to see, and so is where it is passed on to
}

func (f *traceFilter) sees(address string) bool {
	return f.Manages(address) || !f.neighbour(address) && (f.whole || slices.Contains(f.written, canonicalText(address)))
}

// keep tells whether anything is left of an event.
func (f *traceFilter) keep(e *admin.TraceEvent) bool {
	if f.tenant == nil {
		return true
	}
	sent := f.Manages(e.Account)
	if sent {
		for _, r := range e.Recipients {
			f.written = append(f.written, canonicalText(r))
		}
	} else if e.Account != "" {
		e.Account, e.Client, e.Helo = "", "", ""
	}
	hidden := func(address string) bool { return !f.sees(address) }
	if e.Sender != nil {
		f.whole = len(e.Recipients) > 0 && !slices.ContainsFunc(e.Recipients, hidden)
	}
	if !sent {
		e.Recipients = slices.DeleteFunc(e.Recipients, hidden)
	}
	e.Placed = slices.DeleteFunc(e.Placed, func(p admin.TracePlace) bool { return !f.Manages(p.Account) })
	e.Queued = slices.DeleteFunc(e.Queued, func(q string) bool { return hidden(queuedAddress(q)) })
	if e.Address != "" && f.sees(e.Address) || e.Address == "" && f.whole {
		return true
	}
	e.Address, e.Text, e.Related = "", "", ""
	return sent || len(e.Recipients)+len(e.Placed)+len(e.Queued) > 0
}

// mentions tells whether a trace shows an address or a Message-ID. A search that found it by a recipient who was taken out would give him away.
func mentions(t admin.Trace, what string) bool {
	same := func(s string) bool {
		return strings.EqualFold(canonicalText(strings.Trim(s, "<> ")), canonicalText(strings.Trim(what, "<> ")))
	}
	return slices.ContainsFunc(t.Events, func(e admin.TraceEvent) bool {
		return same(e.MessageID) || same(e.Address) || e.Sender != nil && same(*e.Sender) || slices.ContainsFunc(e.Recipients, same)
	})
}
