// Package lists runs mailing lists. A list is a group that has Settings; its members are the group's.
//
// # Data flow
//
// Address resolution stops at a list (state.Recipient.List). So every way to it, such as an alias, a
// catch-all or a Sieve redirect, ends in a queue entry, and the queue hands that to Service.Process.
//
//	post ─► loop and sender checks ─┬ refused: the entry fails, with a DSN only for a proven sender
//	                                ├ moderated: package approval holds it until an owner decides
//	                                └ accepted: one command replaces it by the list's copy, and archives that
//	the list's copy ─► fan-out: one command for each 100 members, which also moves the entry's cursor
//	a remote member's entry ─► MemberCopy adds that member's unsubscribe link and bounce address
//
//	LIST+owner ─► the owners      LIST+leave, the link ─► the member has left      LIST+bounce ─► counted
//
// The SMTP server asks the same checks first, so that most refusals need no DSN. All members share
// one stored body. They are served in the order of a stable key, and the state refuses a command
// that does not start at the cursor, so each gets one copy whichever node continues.
//
// # Stored records
//
//	mailing-list         Settings in JSON, by the group's address
//	mailing-list-member  a Subscription in JSON, by the group's address and the member's id
//	mailing-list-added   the owner who added an external member, by the group's address and the member's id
//	mailing-list-post    empty and expiring, by a hash of a post's queue id and the list that took it, or
//	                     whose refusal was reported
//
// All belong to the site. The first three are deleted with the group.
// Only a member who has left or bounced has
// a Subscription, and those of former members are deleted when another one is written. Leaving does
// not change the group, which may also carry rights and policies.
//
// # Goroutines
//
// None. A Service may be used concurrently.
package lists
