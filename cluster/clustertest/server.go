package clustertest

import (
	"context"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// serverSources are the files and directories, below the module's root, that the server is built from.
var serverSources = []string{"go.mod", "cluster", "cmd", "internal", "ops", "protocol", "queue", "store"}

// ServerBuild is what a binary from BuildServer prints after the "+" of its version.
const ServerBuild = "test-build-1"

// BuildServer puts a build of cmd/quorumail into the file bin, with further flags for "go build".
// All tests of a working tree share one build for each set of flags, which is kept in bin/test.
//
// Call it from a test, not from TestMain. It makes the server's sources part of that test's key in
// the test cache. Otherwise "go test" would report a cached result for a server that has changed.
func BuildServer(ctx context.Context, bin string, flags ...string) error {
	root, err := moduleRoot(ctx)
	if err != nil {
		return err
	}
	if err := listSources(root); err != nil {
		return fmt.Errorf("list the server's sources: %w", err)
	}
	if bin, err = filepath.Abs(bin); err != nil {
		return err
	}
	shared := fmt.Sprintf("bin/test/quorumail-%08x", crc32.ChecksumIEEE([]byte(strings.Join(flags, " "))))
	build := exec.CommandContext(ctx, "sh", slices.Concat([]string{"-ec", buildAndCopy, "sh", shared, bin,
		"-buildvcs=false", "-ldflags=-w -X main.version=" + ServerBuild}, flags)...)
	build.Dir, build.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the server: %w\n%s", err, out)
	}
	return nil
}

func moduleRoot(ctx context.Context) (string, error) {
	goMod, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("find go.mod: %w", err)
	}
	return filepath.Dir(strings.TrimSpace(string(goMod))), nil
}

// buildAndCopy builds $1 under a lock and copies it to $2. "go build" does not link a binary again
// that is up to date. This runs in a shell, because the files that the test process itself opens
// become part of its key in the test cache. A file that the test process writes could also be
// "busy" when it is executed, if another test forks meanwhile.
const buildAndCopy = `shared=$1 copy=$2; shift 2
mkdir -p bin/test
exec 9>"$shared.lock"
flock 9
go build -o "$shared" "$@" ./cmd/quorumail
cp "$shared" "$copy"`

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
