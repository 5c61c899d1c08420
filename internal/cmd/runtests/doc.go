// Runtests runs "go test" for the Makefile, and ends with the number of skipped tests and the
// reasons.
//
// Usage:
//
//	runtests [-quick] [-full regexp] [-strict] [-budget duration] PATTERN... [-- go test flags]
//
// With -quick it leaves out the tests that .ci/long-tests lists, except in the packages that match
// -full. With -strict it fails if a test is skipped for a reason that .ci/expected-skips does not
// allow. With -budget it tests the packages that match -full, and then the others in the given
// order while time remains. It must run in the root of the repository.
//
// The -skip flag of "go test" applies to all packages alike. To select tests per package, runtests
// passes itself as the -exec wrapper and adds the flag there.
package main
