// Package reach declares the ways in which an account's data or rights reach somebody else.
//
// A feature declares each Way once, and lists it in ops/node/features.go. Features below ops cannot
// import this package, so their ways are declared here.
//
// # Data flow
//
//	Way.All, Way.From ─► edges ─► ops/authority: may this administrator have all that leads to an address?
//	Way.Find, Way.End ─► paths ─► ops/node/internal/accesspath: "account secure" and the security page
//
// Edges and paths are read from a view of the state. The package stores nothing, and has no goroutines.
package reach
