// Package remote reads the mail of an account on another IMAP server.
//
// Data flow: [Open] logs in as the account, as a master user, or with an OAuth 2.0 token.
// [Source.Folders] lists the account's own mail folders and names everything that it leaves out.
// A message is identified by server, user, folder, UIDVALIDITY and UID, so a later run does not
// download it again. Folders are opened with EXAMINE and messages are read with BODY.PEEK, so
// nothing changes on the server. The server's POP3 port provides the unique-ids of INBOX.
//
// Failures: retry.go classifies every error. Throttling pauses all connections of the account for
// as long as the server asks. Other failures are retried a few times, with one message at a time.
// Then that message or folder is reported, and the import continues. It ends only if the server is
// unreachable, rejects the login, or throttles for longer than [Config.MaxWait].
//
// Goroutines: none of its own. The goroutines that read folders share a pool of connections.
package remote
