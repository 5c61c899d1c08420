package state

import (
	"cmp"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// DomainHoldReason begins the reason of a hold that a domain administrator places before the
// cluster has store.FormatGuards, when entries cannot yet record who placed it.
const DomainHoldReason = "held by a domain administrator"

// HeldByDomainAdmin reports whether an entry is held, and only a domain administrator wants that.
func HeldByDomainAdmin(e *storepb.QueueEntry) bool {
	return e.Held && (e.HeldByDomainAdmin || e.HeldBy == "" && !e.Quarantined && strings.HasPrefix(e.Reason, DomainHoldReason))
}

// DomainAdminMay reports whether a domain administrator may apply an action to an entry of their
// domain. They can always delete it, but they cannot lift or take over a hold of the site.
func DomainAdminMay(action store.QueueAction, e *storepb.QueueEntry, m *storepb.QueueMessage) bool {
	if !e.Held || HeldByDomainAdmin(e) {
		return true
	}
	switch action {
	case store.ActionDelete:
		return true
	case store.ActionRelease:
		return filteredIncoming(e, m)
	case store.ActionBounce: // the DSN carries the message to its sender
		return filteredIncoming(e, m) || e.HeldBy == "" && m.Account != 0
	}
	return false
}

// filteredIncoming reports whether a held entry is mail from an external sender that a filter
// stopped on its way in.
func filteredIncoming(e *storepb.QueueEntry, m *storepb.QueueMessage) bool {
	return e.HeldBy == "" && m.Account == 0 && store.Queue(e.Queue) == store.QueueIn
}

func (b *batch) byDomainAdmin(op *storepb.QueueAdmin) bool {
	return b.cmd.Version >= store.FormatGuards && op.ByDomainAdmin
}

// recordHolder notes who placed an entry's hold, or forgets it when the hold has ended.
func (b *batch) recordHolder(op *storepb.QueueAdmin, e *storepb.QueueEntry) {
	switch {
	case b.cmd.Version < store.FormatGuards:
	case !e.Held:
		e.HeldBy, e.HeldByDomainAdmin = "", false
	case store.QueueAction(op.Action) == store.ActionHold:
		e.HeldBy, e.HeldByDomainAdmin = cmp.Or(op.Who, "an administrator"), op.ByDomainAdmin
	}
}
