// Package scripts keeps the Sieve scripts of accounts and of the site.
//
// An account has named scripts, of which at most one is active, and two settings that become scripts of their own: a vacation notice and forwarding.
// These work beside the active script, so no form ever writes into what somebody wrote by hand. The site ([Site]) has named scripts, too: [Before] and
// [After] run around everybody's own, and the others are there for "include :global".
//
// Data flow: [Keeper.Edit] reads behind a read barrier ─► a [Draft] checks each change ─► one command writes the index and the texts, if the index is
// still as it was read; otherwise the edit begins again. Where mail is to go to a new address, that command also delivers the letter that says so.
// [Keeper.EditAs] adds the guards for users: see [Editor].
// Delivery asks [Keeper.ToRun], which reads two indexes and finds the compiled scripts in memory.
//
// Format: memos. Kind "sieve", with an empty key, is an account's [Index] as JSON. Kind "sieve-text" has the text of each script under its id, the
// generated ones under "vacation" and "forward", and the [Vacation] as JSON under "vacation.json". Generated scripts are stored, so that nodes of
// different versions run the same.
//
// Goroutines: none. A Keeper may be used by many.
package scripts
