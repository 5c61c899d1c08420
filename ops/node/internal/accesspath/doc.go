// Package accesspath lists and ends the ways into an account or to its mail: the account's credentials
// (kinds.go), and every reach.Way of the features that a user can create.
//
// # Data flow
//
// Each kind finds its paths in a view of the state, ends one by proposing a command, and names the
// events that end it. "account secure" ends every kind. Suspension, removal and a restore end the
// kinds that must not return afterwards. The security page of the webmail lists and ends the kinds
// that have no section of their own there.
//
// Each path ends in a command of its own, and nothing else is stored, so an interrupted run is
// completed by running it again.
//
// Three things have no row because they cannot outlast a credential: open connections, which every
// node closes when it applies a credential's removal or a suspension; front ends' IMAP bookmarks,
// which name the credential generation; and phone set-up links, which need their app password.
//
// # Goroutines
//
// Ending the paths of one kind starts a few, and waits for them.
package accesspath
