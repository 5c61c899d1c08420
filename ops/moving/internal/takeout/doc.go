// Package takeout interprets the X-Gmail-Labels header of Google Takeout's mbox files.
//
// Takeout writes Gmail's system labels in the account's interface language, and does not mark them
// in any way. [New] therefore determines the language from the labels of a whole file. Only that
// language and English name system labels, so a user's label "Wichtig" in an English account
// stays a folder. [Labels.Of] then returns the folders, flags and keywords of one message.
//
// The package does no I/O and has no goroutines.
package takeout
