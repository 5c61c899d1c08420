package bigstore

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// Disk is the bytes that the parts of a data directory take. It leaves out write-ahead logs and the
// Raft log, which do not grow with the mail.
type Disk struct{ State, BodyIndex, Bodies, Search int64 }

// Total returns the sum of all parts.
func (d Disk) Total() int64 { return d.State + d.BodyIndex + d.Bodies + d.Search }

// MeasureDisk measures a data directory. The node may be running, but what is only in its memtables
// is not counted.
func MeasureDisk(dataDir string) (d Disk, err error) {
	for _, part := range []struct {
		sum     *int64
		dir     string
		pattern string
	}{{&d.State, "state", "*.sst"}, {&d.BodyIndex, "blobs", "*.sst"}, {&d.Bodies, "blobs", "seg-*"}, {&d.Search, "search", "*.sst"}} {
		if *part.sum, err = FileBytes(filepath.Join(dataDir, part.dir), part.pattern); err != nil {
			return d, err
		}
	}
	return d, nil
}

// FileBytes adds up the sizes of the files below dir whose names match a pattern. It skips files
// that are deleted meanwhile.
func FileBytes(dir, pattern string) (sum int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			var size int64
			size, err = sizeIfMatches(entry, pattern)
			sum += size
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	return sum, err
}

func sizeIfMatches(entry fs.DirEntry, pattern string) (int64, error) {
	if matches, err := filepath.Match(pattern, entry.Name()); err != nil || !matches {
		return 0, err
	}
	info, err := entry.Info()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}
