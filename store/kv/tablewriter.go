package kv

import (
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/durable"
)

// tableBufferBytes is the size of the writes to a table. Pebble makes a system call for each block of
// 4 KiB, and on a file system with slow calls its compactions then do little but wait.
const tableBufferBytes = 128 << 10

// bufferingFS buffers the writes to new tables. Nothing reads a table before it is synced.
type bufferingFS struct{ vfs.FS }

// Unwrap implements vfs.FS.
func (fs bufferingFS) Unwrap() vfs.FS { return fs.FS }

// Create implements vfs.FS.
func (fs bufferingFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return f, err
	}
	return durable.Buffered(f, tableBufferBytes), nil
}
