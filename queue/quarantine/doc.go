// Package quarantine looks after the messages that checks keep from their recipients.
//
// Such a message is a held entry of the queues for each recipient, marked as quarantined. An administrator releases or deletes it ("quorumail
// quarantine"); this package does what nobody has to ask for, and what users may do with their own ([Keeper.KeptOf]).
// [ReadPreview] shows the text of such a message, but never its attachments.
//
// Data flow: at the node that leads, quarantined entries ─► a user whose own message is among them is told within seconds ─► once a day, from Config.Hour
// on, each account gets a digest of what was kept from it, and the postmaster of what has no recipient here ─► those that are old enough are deleted.
// A memo of the account, changed by the command that delivers a list, says up to which message it was told: nothing is told twice or left out, whoever led
// meanwhile.
//
// Goroutines: Run has one for senders and one for digests and expiry; both end with its context.
package quarantine
