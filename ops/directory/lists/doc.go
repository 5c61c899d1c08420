// Package lists brings the site in line with a list of accounts or aliases, and writes such lists (ADR 0117).
//
// # Data flow
//
// Package listfile reads the file. Each entry is compared with one view of the state, taken behind the read barrier, and becomes a step: what the
// report says of it, and what is to be done. A preview ends there. An import takes the steps through package directory, one command each, durable
// on a majority. It keeps no record of its own: run again, it finds done what was done. It removes nothing, and sets no password of an account
// that exists. The additional addresses in a list of accounts become aliases in a second round.
//
// Random passwords are made by the preview and come back with the import, so their file is with the administrator before any of them counts.
// Those of a long list are stored under a quick hash. Passwords that people chose then wait in this node's memory for the full one
// (strengthen.go); if the node stops first, the next login or the next run of the import does it, and a finding asks for that (overdue.go).
//
// # Goroutines
//
// An import has a bounded number, and waits for them. The node runs Run.
package lists
