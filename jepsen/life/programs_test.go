package life

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

// What today's program and its successor call themselves. Both are of one length.
const thisVersion, nextVersion = "life-test-1", "life-test-2"

const repository = "../.."

// buildFlags are the flags of "go build" for a binary that reports the given version.
func buildFlags(version string) []string {
	return []string{"-buildvcs=false", "-ldflags=-w -X main.version=" + version}
}

// buildToday builds the working tree.
func buildToday(t *testing.T) string {
	t.Helper()
	bin := filepath.Join(t.TempDir(), "quorumail")
	must(t, clustertest.BuildServer(t.Context(), bin, buildFlags(thisVersion)...))
	return bin
}

// successorOf is today's program under the next version's name. To link it once more would take seconds.
func successorOf(t *testing.T, bin string) string {
	t.Helper()
	raw, err := os.ReadFile(bin)
	must(t, err)
	must(t, os.WriteFile(bin+"-next", bytes.ReplaceAll(raw, []byte(thisVersion), []byte(nextVersion)), 0o700))
	return bin + "-next"
}

// buildCommit builds the program as it was, and leaves the working tree alone.
func buildCommit(t *testing.T, commit string) string {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "git", "cat-file", "-e", commit+"^{commit}").CombinedOutput(); err != nil {
		t.Skipf("the upgrade is NOT tested: this copy of the sources lacks the history with %s; \"git fetch --unshallow\" gets it (%v: %s)", commit, err, out)
	}
	dir := t.TempDir()
	runIn(t, repository, "git", "archive", "--output", filepath.Join(dir, "sources.tar"), commit)
	runIn(t, dir, "tar", "xf", "sources.tar")
	bin := filepath.Join(t.TempDir(), "quorumail")
	runIn(t, dir, "go", slices.Concat([]string{"build", "-o", bin}, buildFlags(commit), []string{"./cmd/quorumail"})...)
	return bin
}

func runIn(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
}
