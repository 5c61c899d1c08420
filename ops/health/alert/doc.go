// Package alert reports findings by mail and webhook: once when a finding has lasted, and once when
// it is resolved.
//
// Data flow: a health.Report ─► a damper, which passes what has been present or absent for long
// enough ─► the difference from the ledger of what was reported ─► a mail or a POST ─► the new ledger.
// Mail and webhook have separate ledgers, so that a failure of one does not delay the other.
//
// Mail takes the first of three paths that works:
//
//  1. The store. The ledger changes in the command that delivers the mail, so the mail is sent exactly
//     once, whichever node sends it.
//  2. The store's reserve, if the disk is too full for other mail.
//  3. The outbox, from which the mail is sent by SMTP directly to the external recipients. The ledger
//     is updated, and the remaining recipients get the mail, as soon as the store works again.
//
// The webhook's ledger changes after the receiver has answered. If the node dies in between, the next
// node posts again under the same ids.
//
// Without a quorum, nothing can be replicated. The first of the nodes that reach each other then
// reports the outage, by the outbox and by webhook.
//
// Files in the data directory: "alerts.json" is the webhook's ledger of outages. "alerts-outbox.json"
// holds the outbox and what it has reported, and "alerts-stopped" the time of the last
// [Alerter.SendLast]. Those two are overwritten in place, which works on a full disk.
//
// Goroutines: the caller's of [Alerter.Run].
package alert
