// Package addressee keeps waiting mail with the account that had its address when it was accepted.
//
// An entry of the queue "in" (unchecked, held or quarantined) has an address. Meanwhile its account may be removed, or a directory may drop that
// address or give it to somebody else. Since format 9 the entry names the account too. Memos do the same for older entries.
//
// Data flow: [Reassign], [Remove] ─► a memo, durable before the address changes hands ─► [Of], wherever such an entry is routed or shown. The memo's key is the
// address, a zero byte and the number of the last queued message; its value is the account's id.
//
// Goroutines: none.
package addressee
