package kv

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/atomicfs"
)

// ErrNewer: the files have a format that this program does not know yet.
var ErrNewer = errors.New("written by a newer version of Quorumail; run that version")

// versionFormat says in which format Pebble may write once every program of the cluster knows a version of commands.
type versionFormat struct {
	version uint32
	format  pebble.FormatMajorVersion
}

// formats are in the order of both numbers. A newer Pebble has newer formats, which older programs cannot open: one is added here together
// with the version of commands that came with the first program which has that Pebble. Until the cluster is at that version, any node can go
// back to the program before.
var formats = []versionFormat{
	{0, pebble.FormatValueSeparation},
}

// formatOf is the newest format that all programs know which know a version of commands.
func formatOf(formats []versionFormat, version uint32) pebble.FormatMajorVersion {
	format := formats[0].format
	for _, f := range formats {
		if f.version <= version {
			format = f.format
		}
	}
	return format
}

// RaiseFormat implements Store.
func (s *pebbleStore) RaiseFormat(clusterVersion uint32) error {
	want := formatOf(s.formats, clusterVersion)
	if s.readOnly || want <= s.db.FormatMajorVersion() {
		return nil
	}
	if err := s.db.RatchetFormatMajorVersion(want); err != nil {
		return fmt.Errorf("raise the format of the key-value store: %w", err)
	}
	return s.fs.Err()
}

// checkFormat finds a store that a newer Pebble wrote. Pebble keeps the number of the format in the name of an empty file.
func checkFormat(fs vfs.FS, dir string) error {
	name, err := atomicfs.ReadMarker(fs, dir, "format-version")
	if err != nil {
		return fmt.Errorf("read the format: %w", err)
	}
	format, err := strconv.ParseUint(name, 10, 32)
	if err == nil && pebble.FormatMajorVersion(format) > pebble.FormatNewest { // else Pebble says what is wrong
		return fmt.Errorf("format %d, but this version supports only %d: %w", format, pebble.FormatNewest, ErrNewer)
	}
	return nil
}
