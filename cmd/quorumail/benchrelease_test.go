package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// baselineRelease is the commit that benchmarks compare with.
const baselineRelease = releaseOfFormat8

var errNoHistory = errors.New(`this copy of the sources lacks commit ` + baselineRelease +
	`: run "git fetch --unshallow", or set QUORUMAIL_BASELINE to a binary of it`)

// baselineBinary builds baselineRelease once, next to the binary under test, and leaves the working
// tree alone. QUORUMAIL_BASELINE names a binary to use instead.
var baselineBinary = sync.OnceValues(func() (string, error) {
	current, err := binary()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(filepath.Dir(current), baselineRelease)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return "", err
	}
	bin := filepath.Join(dir, "quorumail")
	if given := os.Getenv("QUORUMAIL_BASELINE"); given != "" {
		return bin, os.Symlink(given, bin)
	}
	if exec.Command("git", "cat-file", "-e", baselineRelease+"^{commit}").Run() != nil {
		return "", errNoHistory
	}
	sources := filepath.Join(dir, "sources.tar")
	for _, step := range [][]string{
		{"git", "-C", "../..", "archive", "--output", sources, baselineRelease},
		{"tar", "-C", dir, "-xf", sources},
		{"go", "-C", dir, "build", "-buildvcs=false", "-ldflags=-w -X main.version=" + baselineRelease, "-o", bin, "./cmd/quorumail"},
	} {
		cmd := exec.Command(step[0], step[1:]...)
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("%v: %w\n%s", cmd, err, out)
		}
	}
	return bin, nil
})

// startBaselineCluster is startClusterWith for baselineRelease. It skips if that cannot be built.
func startBaselineCluster(t testing.TB, nodes, accounts int, also string) *devCluster {
	t.Helper()
	bin, err := baselineBinary()
	if errors.Is(err, errNoHistory) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	return startClusterOf(t, bin, nodes, accounts, also)
}
