// Package impact lists the changes of behaviour that an upgrade brings to one site.
//
// Each release has a table of changes. A change has a predicate on the site's data and settings,
// which names what is affected. The predicates read the site only through the admin API, so the new
// binary can examine a cluster that still runs an older release.
//
// A test fails unless every entry under "Incompatible changes" in CHANGELOG.md is quoted by a change.
//
// Goroutines: none.
package impact
