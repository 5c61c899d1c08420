// Package filters gives JMAP clients an account's rules: SieveScript (RFC 9661) and VacationResponse (RFC 8621 §8).
//
// Data flow: a /set ─► one edit of package scripts, within which ifInState is compared ─► one command. States are digests of the records. The vacation
// notice is not among the scripts: it works beside the active one.
//
// Goroutines: none.
package filters
