// Package folders reads mail from files, and writes Maildir and mbox for other programs.
//
// Data flow: [Open] walks a directory or an archive once and recognizes each file by its contents:
// Maildirs, mbox and MMDF files, single messages, and the stores of Thunderbird, Apple Mail,
// readpst, Zimbra, MDaemon and Kerio. Every file becomes mail, is named as a problem, or is a known
// index or setting. The messages of a folder are then read once to list them with flags and dates,
// and again when they are imported. Lines end in CRLF, and the status fields that programs write
// into mbox files are removed.
//
// A message's import key is made of its folder's path, the digest of its content, and the number of
// identical messages before it. Files may therefore be renamed or copied, and flags may change.
// released.go reproduces the keys of the first release where they differ.
//
// [Maildir] and [Mbox] write an account's mail so that other programs can read it, and Open returns
// the same mail.
//
// Source files are never changed. There are no goroutines.
package folders
