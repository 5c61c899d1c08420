package config

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
)

const defaultBackupDirs = "/backup, /mnt/backup, /srv/backup, /var/backups/quorumail"

// BackupDirectories returns the directories within which the admin UI may set the backup target.
func (l Limits) BackupDirectories() []string {
	return pathList(cmp.Or(l.BackupDirs, defaultBackupDirs))
}

// pathList splits at commas only, because a path may contain spaces.
func pathList(s string) (paths []string) {
	for path := range strings.SplitSeq(s, ",") {
		if path = strings.TrimSpace(path); path != "" && path != "none" {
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
