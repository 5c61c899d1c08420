// Package directory answers who may log in and who gets an address's mail, and changes domains, accounts, aliases, groups, settings, rules
// and routes for administrators.
//
// # Data flow
//
// Reads for a login: read barrier (so that a password changed at another node counts here), then this node's copy. A password that was
// right is remembered in memory as a keyed digest for minutes, under the account's credential generation: any change of credentials
// anywhere raises the generation, and the entry is never found again. What was not remembered costs an Argon2, of which a bounded number
// run at once (ConcurrentHashes, HashMemoryBytes), unless another node has verified it (Config.Shared). Resolve reads this node's copy, and asks behind
// a barrier only before it refuses.
//
// A login by SCRAM takes two reads behind a barrier, one for the salt and one for the keys, and no Argon2 (scram.go).
// A login that shows the password adds the SCRAM verifiers that its credential lacks (verifiers.go,
// rehash.go). SCRAM is advertised only while every password works with it (scramoffer.go).
//
// A hash that came with a list is replaced by ours at the first login that shows the password. That ends no session (imported.go).
//
// The password of an account that comes from LDAP is checked by Config.Sources, and what its directory decides cannot be changed here (sourced.go).
//
// With a second factor (package access), every protocol but the mail page takes app passwords alone. That is decided after the password was checked, so
// it holds for SCRAM and for remembered passwords alike.
//
// Changes are one command each, durable on a majority and applied on this node when the method returns. Everything that a command says is
// checked here first, for clear errors, and once more, with the truth of that moment, when it is applied. Quotas and the cluster's
// default for them are decided there alone; Room only foretells it.
//
// A suspended account cannot log in, and its mail waits in the queue "local" until it can again, so that nothing is lost while a question is
// settled; the sessions that it has open are ended, as they are when its password is changed (replica.OnRevoked). A suspended domain puts its
// mail off with a temporary error.
//
// Aliases, groups and catch-alls may lead to addresses of other systems, if no route refuses their domains (Config.Elsewhere). Such a target
// gives nobody the right to send as the alias. Which systems these are is a question of the moment: the domain may be added here later.
//
// Rules and routes are kept as package queue/filter and queue/route read them, and are checked by these before anything is proposed. The
// password of a smarthost is sealed (Config.Seal) before it leaves this node, and never shown.
//
// Failed logins are counted in memory only, shared between nodes by FailedLogins and Receive: a stranger must not be able to write to
// the log. They count for the pair of account and address they came from, so that a stranger cannot lock the owner out.
//
// Why a login was refused is said to administrators alone: in the error's text, for the log, and with the account, whose last refused logins each node remembers in
// memory and asks the others for (refused.go).
//
// A successful login is noted in memory. RecordLogins writes it to the store, at most once an hour
// for each account and protocol, so a crash loses only the last seconds (lastlogin.go).
//
// Alias domains and domain quotas are enforced where commands are applied (package state, ADR 0154).
//
// Addresses are compared in one form: lower case, NFC, the domain in Unicode (package smtp).
//
// # Goroutines
//
// None of its own. The node runs RecordLogins.
package directory
