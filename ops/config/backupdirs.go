package config

import (
	"fmt"
	"path/filepath"
	"strings"
)

// BackupDirectories returns the directories within which the admin UI may set the backup target.
func (c *Config) BackupDirectories() []string { return pathList(c.BackupDirs) }

// pathList splits at commas only, because a path may contain spaces.
func pathList(s string) (paths []string) {
	for path := range strings.SplitSeq(s, ",") {
		if path = strings.TrimSpace(path); path != "" {
			paths = append(paths, filepath.Clean(path))
		}
	}
	return paths
}

func absolutePaths(s string) error {
	for _, path := range pathList(s) {
		if !filepath.IsAbs(path) {
			return fmt.Errorf("%q is not an absolute path", path)
		}
	}
	return nil
}
