package ui_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestTypeScriptUnits runs unit/*.test.ts with Node's test runner. They become one bundle, because
// Debian's Node cannot strip types, and so that they run in one process.
func TestTypeScriptUnits(t *testing.T) {
	if _, err := os.Stat("node_modules/@preact/signals"); err != nil {
		t.Skip(`needs Node.js and the packages that ".ci/page packages" installs`)
	}
	t.Parallel()
	var imports bytes.Buffer
	for _, root := range []string{"src", "unit"} {
		must(t, filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(path, ".test.ts") {
				fmt.Fprintf(&imports, "import './%s';\n", path)
			}
			os.Stat(path) // so that a change to the file invalidates Go's test cache
			return err
		}))
	}
	bundle := filepath.Join(t.TempDir(), "unit.mjs")
	esbuild := exec.Command("go", "tool", "esbuild", "--bundle", "--format=esm", "--platform=node", "--target=node18",
		"--inject:./unit/browser.ts", "--loader:.css=empty", "--sourcemap=inline", "--log-level=warning", "--outfile="+bundle)
	esbuild.Stdin = &imports
	output(t, esbuild)

	node := exec.Command("node", "--enable-source-maps", "--test-reporter=tap", bundle)
	node.Env = append(os.Environ(), "TZ=Asia/Ho_Chi_Minh")
	textMatches(t, string(output(t, node)), `(?m)^# pass [1-9]`, `(?m)^# fail 0$`)
}
