package offline

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/state"
)

// skippedDir has a file for each command that Apply must skip, named by the command's id. The file
// is empty until Apply has met the command, and then holds it.
const skippedDir = "skipped"

// SkipCommand makes the node skip a command from its next start on. It returns the file in which the
// node will save the command.
func SkipCommand(dataDir string, id state.CommandID) (path string, err error) {
	if !identity.Exists(dataDir) {
		return "", fmt.Errorf("%s holds no node", dataDir)
	}
	path = filepath.Join(dataDir, skippedDir, string(id))
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	if err := durable.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}
	return path, durable.WriteFile(path, nil, 0o600)
}

// Skipper returns the state.Config.Skip of a data directory, which is nil if nothing is to be
// skipped. It calls skipped after it has saved a command.
func Skipper(dataDir string, log *slog.Logger, skipped func()) (func(state.CommandID, []byte) (bool, error), error) {
	files, err := os.ReadDir(filepath.Join(dataDir, skippedDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list the commands to skip: %w", err)
	}
	paths := map[state.CommandID]string{}
	for _, f := range files {
		paths[state.CommandID(f.Name())] = filepath.Join(dataDir, skippedDir, f.Name())
	}
	return func(id state.CommandID, command []byte) (bool, error) {
		path, listed := paths[id]
		if !listed {
			return false, nil
		}
		if err := durable.WriteFile(path, command, 0o600); err != nil {
			return false, fmt.Errorf("save the command to skip: %w", err)
		}
		log.Warn("skipped a command that failed in Apply, as an administrator asked", "pkg", "node", "file", path)
		skipped()
		return true, nil
	}, nil
}
