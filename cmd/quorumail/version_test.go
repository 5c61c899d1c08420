package main

import (
	"os/exec"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

func TestVersionIsThatOfTheBuild(t *testing.T) {
	of := func(version string) *debug.BuildInfo { return &debug.BuildInfo{Main: debug.Module{Version: version}} }
	for name, tt := range map[string]struct {
		given string
		info  *debug.BuildInfo
		want  string
	}{
		"make build":           {"19a1badc-dirty", of("v1.2.0"), release + "+19a1badc-dirty"},
		"make without git":     {"devel", of("(devel)"), release},
		"release tag":          {"v" + release, nil, release},
		"go install of a tag":  {"", of("v" + release), release},
		"go install of commit": {"", of("v0.0.0-20261226161000-19a1badc0123"), release + "+19a1badc0123"},
		"go build with edits":  {"", of("v0.2.1-0.20261226161000-19a1badc0123+dirty"), release + "+19a1badc0123-dirty"},
		"go run":               {"", of("(devel)"), release},
		"without modules":      {"", of(""), release},
		"without build info":   {"", nil, release},
	} {
		if got := versionOf(tt.given, tt.info); got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

// linkedVersion is the version of the program that the tests build.
const linkedVersion = clustertest.ServerBuild

// The Makefile gives the version to main.version.
func TestVersionFromTheLinker(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the program; run without -short")
	}
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(bin, "--version").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "version "+release+"+"+linkedVersion+"\n") {
		t.Errorf("--version says %q (%v)", out, err)
	}
}
