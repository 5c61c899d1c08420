// Package adminscope applies the limits of domain administrators to the scope of a policy.
//
// Data flow: the name in a request becomes a scope.Scope, if the caller may set policies for all
// accounts in it. Goroutines: none.
package adminscope
