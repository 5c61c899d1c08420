// Package specialuse recognises the standard folders (RFC 6154) by their names in many languages.
//
// An import uses it to choose the destination of a folder, and Sieve delivery uses it to find that
// destination when a script still has the old name.
//
// Goroutines: none.
package specialuse
