package adminapi

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// mayAct reports whether the caller may apply an action to one of their entries. The state machine
// checks the entry's hold again, because it can change before the command is applied.
func (t *tenant) mayAct(action store.QueueAction, e *storepb.QueueEntry, m *storepb.QueueMessage) bool {
	switch {
	case t == nil:
		return true
	case !state.DomainAdminMay(action, e, m):
		return false
	case !e.Held || action == store.ActionDelete:
		return true
	case action == store.ActionHold:
		return false // it is held already
	case action != store.ActionRelease:
		return true
	case state.HeldByDomainAdmin(e):
		// Before store.FormatGuards every release also skips the filters that have not run yet.
		return t.recordsHolders || e.Judged || store.Queue(e.Queue) != store.QueueIn
	}
	return t.deliversWithin(e.Address)
}

// deliversWithin reports whether mail for an address ends in mailboxes of the caller's domains only.
func (t *tenant) deliversWithin(address string) bool {
	recipients, err := t.v.Resolve(canonicalText(address))
	return err == nil && !slices.ContainsFunc(recipients, func(r state.Recipient) bool { return r.Remote || !t.Manages(r.Address) })
}

// sign marks a command as that of a domain administrator, in the way that the cluster's format allows.
func (t *tenant) sign(op *storepb.QueueAdmin) {
	switch {
	case t == nil:
	case t.recordsHolders:
		op.ByDomainAdmin = true
	case store.QueueAction(op.Action) == store.ActionHold:
		op.Reason = strings.TrimSuffix(state.DomainHoldReason+": "+op.Reason, ": ")
	}
}
