package durable_test

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/durable"
)

func TestBufferedFileIsFlushedByEverySyncAndByClose(t *testing.T) {
	for name, flush := range map[string]func(vfs.File) error{
		"Sync": vfs.File.Sync, "SyncData": vfs.File.SyncData, "Close": vfs.File.Close,
		"SyncTo": func(f vfs.File) error { _, err := f.SyncTo(1); return err },
	} {
		fs := vfs.NewMem()
		file, err := fs.Create("table", vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		size := func() int64 { info, _ := fs.Stat("table"); return info.Size() }
		f := durable.Buffered(file, 1024)
		if _, err := f.Write([]byte("block")); err != nil || size() != 0 {
			t.Fatalf("%d bytes were written at once: %v", size(), err)
		}
		if err := flush(f); err != nil || size() != 5 {
			t.Errorf("%d bytes are in the file after %s: %v", size(), name, err)
		}
	}
}
