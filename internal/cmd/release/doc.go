// Release packs a quorumail binary as a Debian package, an RPM package and a tarball, and writes its
// software bill of materials (SBOM) and third-party licences. The scripts in ops/packaging run it in
// the root of the source tree:
//
//	go run ./internal/cmd/release -native FILE -binary FILE -out DIRECTORY [-only-deb]
//
// The file given as -binary is packed. The one given as -native is the same source built for this
// machine, and supplies the version, the man page and the shell completion.
//
// The output depends only on the binaries, the source tree, and these variables:
//
//	SOURCE_DATE_EPOCH  the time of every file; required
//	DEB_VERSION        the version of both packages, instead of the release number and that time
//	DEB_MAINTAINER     the maintainer of both packages
package main
