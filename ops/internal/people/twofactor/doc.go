// Package twofactor makes two-factor authentication mandatory for domains, groups and roles.
//
// # Data flow
//
//	admin API ─► the policy, one site record ─► Sweep ─► an access.Obligation for each account
//
// Logins read only an account's obligation, so they need neither the groups nor a clock. A sweep
// creates the obligation when a requirement first covers the account, which starts its grace
// period, and marks it overdue at the deadline. That command also makes every node recheck the
// account's connections.
//
// Each command of a sweep rewrites the policy on condition that it is unchanged, so a sweep cannot
// apply an old policy. An interrupted sweep is completed by the next one.
//
// Goroutines: none. The leader calls Sweep every SweepInterval, and any node after a change.
package twofactor
