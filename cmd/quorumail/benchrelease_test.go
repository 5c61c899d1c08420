package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

// baselineRelease is the commit that benchmarks compare with. The targets in docs/benchmarks.md
// are relative to it.
const baselineRelease = releaseOfFormat8

// startBaselineCluster is startClusterWith for baselineRelease. QUORUMAIL_BASELINE names a binary to
// use instead.
func startBaselineCluster(t testing.TB, nodes, accounts int, also string) *devCluster {
	t.Helper()
	return startReleaseCluster(t, baselineRelease, nodes, accounts, also)
}

// startReleaseCluster is startBaselineCluster for any release.
func startReleaseCluster(t testing.TB, release string, nodes, accounts int, also string) *devCluster {
	t.Helper()
	baseline := os.Getenv("QUORUMAIL_BASELINE")
	if baseline == "" {
		baseline = clustertest.OldRelease(t, release)
	}
	current, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	// Founded clusters are kept next to their binary, which must therefore be in the scratch directory.
	link := filepath.Join(filepath.Dir(current), release, "quorumail")
	if err := os.MkdirAll(filepath.Dir(link), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(baseline, link); err != nil && !errors.Is(err, fs.ErrExist) {
		t.Fatal(err)
	}
	return startClusterOf(t, link, nodes, accounts, also)
}
