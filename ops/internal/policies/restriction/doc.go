// Package restriction limits what accounts may do: external mail, and the protocols and networks of
// logins. It also serves the admin methods for restrictions and for approval requests.
//
// A Rule belongs to a scope (package scope). Every rule that covers an account applies, so a rule
// can only take rights away, and a domain administrator cannot lift a rule of the site. PolicyOf
// combines them.
//
// # Data flow
//
//	RCPT, JMAP submission ─► FilterRecipients ─► an immediate refusal, where that is possible
//	Sieve action          ─► MayWriteTo ─► the action is withheld
//	queue, routing        ─► Refuses
//	queue, each remote attempt ─► Screen ─► sent, bounced, or held for approval (queue/approval)
//	login, HTTP request   ─► CheckLogin
//	open sessions         ◄─ WatchSessions
//
// Screen is what guarantees the rules for outgoing mail, because all of it passes there. The earlier
// checks only tell the user sooner.
//
// # Stored records
//
// Both belong to the site, so that a rule survives the removal and restoration of its account.
//
//	restriction        a Rule in JSON; the key is its scope
//	restriction-count  the number of rules; every change writes it
//
// A site that never had a rule lacks the second record, and each check ends after reading it.
//
// # Goroutines
//
// The caller's of WatchSessions. A Service may be used concurrently.
package restriction
