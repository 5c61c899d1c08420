package clustertest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// missingHistory is the exit status of .ci/old-release if the repository lacks the commit.
const missingHistory = 77

// OldRelease returns the binary of a release number or a commit, or of the latest release for "".
// The binary is built once and shared, so the test must not change it or its directory. OldRelease
// skips the test if the Git history lacks the commit.
func OldRelease(t testing.TB, release string) (bin string) {
	t.Helper()
	root, err := moduleRoot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	// The changelog names the commits. This makes it part of the test's key in the test cache.
	if _, err := os.Stat(filepath.Join(root, "CHANGELOG.md")); err != nil {
		t.Fatal(err)
	}
	var messages bytes.Buffer
	cmd := exec.CommandContext(t.Context(), filepath.Join(root, ".ci/old-release"), "binary", release)
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() == missingHistory {
		t.Skip(strings.TrimSpace(messages.String()))
	}
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, &messages)
	}
	return strings.TrimSpace(string(out))
}
