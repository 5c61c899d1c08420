package main

import (
	"runtime/debug"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/store/broken"
)

// release is the release number of this source tree. Between releases it ends in "-dev".
const release = "0.4.0-dev"

// version identifies the build, normally by its commit. The Makefile sets it with
// -ldflags "-X main.version=...".
var version string

// programVersion returns the version that this binary prints and reports to other nodes.
func programVersion() string {
	info, _ := debug.ReadBuildInfo()
	return versionOf(version, info)
}

// pseudoVersionPrefix matches the part of a Go pseudo-version that precedes the commit.
var pseudoVersionPrefix = lazy.Regexp(`^v.*[-.]\d{14}-`)

// versionOf returns the release number, followed by "+" and the build if that is known. The build
// comes from the linker or, failing that, from the module version that the Go toolchain recorded.
func versionOf(build string, info *debug.BuildInfo) string {
	if build == "" && info != nil {
		build = strings.ReplaceAll(pseudoVersionPrefix().ReplaceAllString(info.Main.Version, ""), "+", "-")
	}
	switch build {
	case "", "devel", "(devel)", "v" + release:
		return release
	}
	return release + "+" + build
}

// versionText is the version, with what a deliberately broken build has to say.
func versionText() string {
	notice, err := broken.Notice()
	switch {
	case err != nil:
		return programVersion() + "\n" + err.Error()
	case notice != "":
		return programVersion() + "\n" + notice
	}
	return programVersion()
}
