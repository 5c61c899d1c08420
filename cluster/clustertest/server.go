package clustertest

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// serverSources are the files and directories, below the module's root, that the server is built from.
var serverSources = []string{"go.mod", "cluster", "cmd", "internal", "ops", "protocol", "queue", "store"}

// BuildServer compiles cmd/quorumail into the file bin, with further flags for "go build".
//
// Call it from a test, not from TestMain. It makes the server's sources part of that test's key in
// the test cache. Otherwise "go test" would report a cached result for a server that has changed.
func BuildServer(ctx context.Context, bin string, flags ...string) error {
	goMod, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return fmt.Errorf("find go.mod: %w", err)
	}
	root := filepath.Dir(strings.TrimSpace(string(goMod)))
	if err := listSources(root); err != nil {
		return fmt.Errorf("list the server's sources: %w", err)
	}
	args := slices.Concat([]string{"build", "-ldflags=-w", "-o", bin}, flags, []string{"./cmd/quorumail"})
	build := exec.CommandContext(ctx, "go", args...)
	build.Dir, build.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the server: %w\n%s", err, out)
	}
	return nil
}

// listSources reads the source directories. "go test" records the size and modification time of
// the files that the test process lists, but does not see what a child process reads.
func listSources(root string) error {
	for _, top := range serverSources {
		err := filepath.WalkDir(filepath.Join(root, top), func(path string, _ fs.DirEntry, err error) error {
			if filepath.Base(path) == "node_modules" {
				return fs.SkipDir
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
