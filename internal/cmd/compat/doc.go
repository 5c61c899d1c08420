// Compat compares the working tree with a release, and fails if a released interface was removed
// or changed incompatibly.
//
// Usage, in the root of the repository:
//
//	compat COMMIT
//
// It extracts the release from the git history and builds both trees. It compares:
//
//   - commands and flags: each old name must resolve, with the same type, shorthand and default
//   - settings and node.toml keys: each must be accepted, with the same type and default, unless the
//     default is listed as a correction
//   - the OpenAPI description: methods, fields and their types, and no newly required request field
//   - metric names and labels; every metric must also be in docs/metrics.md
//   - the exported Go API, with apidiff, except for test support and the entries of exemptions.txt
//   - public packages: a new one must be in the table of libraries in docs/development.md
//
// Commands, settings and metrics are only known to the running binary. The files in testdata are
// therefore compiled into both binaries with "go build -overlay"; neither tree is modified.
//
// The release is built only once. Its description is kept in ~/.cache/quorumail, under its commit
// and a hash of this program's sources and the Go version.
package main
