// Package siteconfig keeps a site's configuration in a YAML file, for "quorumail apply" and
// "quorumail export-config".
//
// # Data flow
//
//	file ──► Parse ─────► File ─┐
//	                            ├─► NewPlan ─► Plan ─► Plan.Run ─► admin API
//	admin API ─► Read ──► Site ─┴─► Site.Export ─► file
//
// The file and the site are converted to the same normalized objects (schema.go), so that spelling
// never counts as a difference. NewPlan validates the file against the site as it will be afterwards,
// and orders the API calls by their dependencies.
//
// Each resource that ops/node lists gets a section from its description (resourcekinds.go).
//
// The package is only a client of the admin API, which authorizes, validates and audits each call.
// Each call is durable when it returns. There is no transaction and no state file: after a failure,
// the next plan contains the changes that remain.
//
// # Goroutines
//
// Plan.Run creates a few accounts at a time, and waits for these goroutines.
package siteconfig
