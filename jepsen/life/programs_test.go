package life

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

// The build names of the working tree's binary and of its successor. They have the same length.
const thisVersion, nextVersion = clustertest.ServerBuild, "test-build-2"

// buildToday builds the working tree.
func buildToday(t *testing.T) string {
	t.Helper()
	bin := filepath.Join(t.TempDir(), "quorumail")
	must(t, clustertest.BuildServer(t.Context(), bin))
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
