// Package orphans deletes the records whose domain, group or account was permanently removed.
//
// Data flow: the directory deletes the records of a domain or group when it removes one. This
// package finds the rest by the tables' declarations: those of accounts that can no longer be
// undeleted, of interrupted removals, and of releases before format 10. It deletes nothing until
// that format is in force, so that "upgrade check" can list them first. It stores nothing.
//
// Goroutines: none.
package orphans
