// Package scoped stores and serves a resource that has one value for each domain or other scope, so
// that its feature needs no handlers. CONTRIBUTING.md has an example.
//
// Data flow: a request is merged into the stored value, validated, and committed as one record whose
// key is the scope. The record ends with its scope.
//
// Goroutines: none.
package scoped
