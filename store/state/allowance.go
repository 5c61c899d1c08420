package state

import (
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// The quota that users see counts only their mail, calendars and vCards. Everything else that
// is stored for an account has a limit that follows from that quota, and this file derives all of
// them. The counters start at zero with format 9, so the upgrade takes no account over a limit.
// DESIGN.md has the reasons, docs/quotas.md the resulting bound.

const (
	// minEntryWeight is the least that a message in a mailbox is charged, however small it is.
	minEntryWeight = 1 << 10
	// minLimitBytes is the least of the limits that otherwise equal the quota.
	minLimitBytes = 1 << 20
	// These limits are multiples of the allowance.
	forwardAllowances  = 2 // of what rules send, including what waits for its only attempt
	uploadAllowances   = 2
	undeleteAllowances = 4
)

// hasGuards reports whether the command is applied with the limits of format 9.
func (b *batch) hasGuards() bool { return b.cmd.Version >= store.FormatGuards }

// scaled returns the account's quota, but at least least. It returns 0 without a quota.
func (l *limits) scaled(a *storepb.Account, least int64) int64 {
	quota, _ := l.quota(a)
	if quota == 0 {
		return 0
	}
	return min(max(quota, least), 1<<56) // multiples of it must not overflow
}

// capped is scaled with an upper bound, which also applies to an account without a quota.
func (l *limits) capped(a *storepb.Account, least int64) int64 {
	if n := l.scaled(a, least); n != 0 {
		return min(n, l.maxAllowanceBytes)
	}
	return l.maxAllowanceBytes
}

// allowance limits the account's outgoing mail, its forwards and its mail beyond the quota, each.
func (l *limits) allowance(a *storepb.Account) int64 { return l.capped(a, l.minAllowanceBytes) }

// backlogLimit limits the mail that waits for the account's mailbox, and its quarantine, each. These
// limits do not use the minimum allowance, because any external sender can reach them.
func (l *limits) backlogLimit(a *storepb.Account) int64 { return l.capped(a, minLimitBytes) }

// uploadLimit limits what the account uploads by JMAP within a day.
func (l *limits) uploadLimit(a *storepb.Account) int64 {
	if n := l.scaled(a, l.minAllowanceBytes); n != 0 {
		return min(uploadAllowances*n, MaxUploadedBytes)
	}
	return MaxUploadedBytes
}

// undeleteLimit limits the deleted mail that is kept beyond the most that the account's mailboxes
// held. A value that the administrator has set applies as it is.
func (l *limits) undeleteLimit(a *storepb.Account) int64 {
	if n := l.scaled(a, l.minAllowanceBytes); n != 0 && !l.undeleteExtraSet {
		return min(undeleteAllowances*n, l.undeleteExtraBytes)
	}
	return l.undeleteExtraBytes
}

// overheadFits reports whether the account has room for more overhead.
func (l *limits) overheadFits(a *storepb.Account, u *storepb.Usage, moreBytes int64) bool {
	limit := l.scaled(a, minLimitBytes)
	return moreBytes <= 0 || limit == 0 || u.OverheadBytes+moreBytes <= limit
}
