package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/store/durable"
)

var (
	bodyDirLine = lazy.Regexp(`(?m)^[ \t]*body_dir[ \t]*=[^\r\n]*`)
	bodyDirHint = lazy.Regexp(`(?m)^# ?body_dir =[^\r\n]*`)
	dataDirLine = lazy.Regexp(`(?m)^[ \t]*data_dir[ \t]*=[^\r\n]*`)
)

// SetBodyDir changes body_dir in the file at path, and keeps the rest of the file, its owner and its
// mode. dir is absolute. If it is "", the key is commented out, so that 0.2.0 can read the file.
func SetBodyDir(path, dir string) error {
	before, err := Load(path)
	if err != nil || before.BodyDir == dir {
		return err
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	edited := withBodyDir(raw, dir)
	if after, _, err := parse(path, edited); err != nil || after.BodyDir != dir || after.DataDir != before.DataDir {
		return fmt.Errorf("%s has a layout or an encoding that cannot be edited automatically", path)
	}
	return replaceFile(path, edited)
}

func withBodyDir(raw []byte, dir string) []byte {
	line := "body_dir = " + literal(dir)
	if dir == "" {
		line = "# " + line
	}
	for _, old := range []*regexp.Regexp{bodyDirLine(), bodyDirHint()} {
		if at := old.FindIndex(raw); at != nil {
			return slices.Concat(raw[:at[0]], []byte(line), raw[at[1]:])
		}
	}
	if at := dataDirLine().FindIndex(raw); at != nil {
		return slices.Concat(raw[:at[1]], []byte("\n"+line), raw[at[1]:])
	}
	return raw
}

// replaceFile sets the owner before the rename, so that the node can read the file after any crash.
func replaceFile(path string, content []byte) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	next, owner := path+".new", info.Sys().(*syscall.Stat_t)
	if err := durable.WriteFile(next, content, info.Mode().Perm()); err != nil {
		return err
	}
	if err := os.Lchown(next, int(owner.Uid), int(owner.Gid)); err != nil {
		return errors.Join(err, os.Remove(next))
	}
	return durable.Rename(next, path)
}
