package cluster

import (
	"encoding/binary"
	"hash/crc32"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// commitMarkFile holds the last entry that was given to the Machine: term:64 index:64 crc:32. Raft
// forgets its commit index with the process, and so may the Machine its newest changes. The file is
// overwritten in place and never synced, so it costs little and survives anything but a power loss.
// It may be lost: it only lets protectCommitted know more.
const (
	commitMarkFile  = "committed"
	commitMarkBytes = 20
)

type commitMark struct{ file vfs.File } // nil if it could not be opened

// openCommitMark returns the file and what it held, which is zero if that is damaged.
func openCommitMark(fs vfs.FS, dataDir string) (commitMark, logMark, error) {
	f, err := fs.OpenReadWrite(filepath.Join(dataDir, commitMarkFile), vfs.WriteCategoryUnspecified)
	if err != nil {
		return commitMark{}, logMark{}, err
	}
	raw := make([]byte, commitMarkBytes)
	if n, _ := f.ReadAt(raw, 0); n < len(raw) || binary.BigEndian.Uint32(raw[16:]) != crc32.ChecksumIEEE(raw[:16]) {
		return commitMark{f}, logMark{}, nil
	}
	return commitMark{f}, logMark{binary.BigEndian.Uint64(raw), binary.BigEndian.Uint64(raw[8:])}, nil
}

func (c commitMark) write(m logMark) {
	if c.file == nil {
		return
	}
	raw := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(make([]byte, 0, commitMarkBytes), m.Term), m.Index)
	// The log and the state are on the same disk, and end the process if it fails.
	_, _ = c.file.WriteAt(binary.BigEndian.AppendUint32(raw, crc32.ChecksumIEEE(raw)), 0)
}

func (c commitMark) close() {
	if c.file != nil {
		_ = c.file.Close() // see write
	}
}
