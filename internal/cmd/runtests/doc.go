// Runtests runs "go test" for the Makefile. It ends with the most expensive tests, and with the
// number of skipped tests and the reasons.
//
// Usage:
//
//	runtests [-quick] [-full regexp] [-since commit] [-strict] [-tmpfs=false] [-costs file] PATTERN... [-- go test flags]
//
// With -quick it leaves out the tests that .ci/long-tests lists, except in the packages that match
// -full. With -since it tests only the packages that the changes since that commit can affect, and
// includes the long tests of the changed packages. With -strict it fails if a test is skipped for a
// reason that .ci/expected-skips does not allow. It must run in the root of the repository.
//
// Runtests passes itself to "go test" as the -exec wrapper. The wrapper selects the tests of each
// package, because the -skip flag applies to all packages alike. It also measures the test binary
// with its child processes, and appends the CPU and wall time of each top-level test to the file
// of -costs. A package whose result comes from Go's cache is not run, and so not measured. Unless
// -tmpfs=false is given, the wrapper keeps the temporary files of most packages in memory.
package main
