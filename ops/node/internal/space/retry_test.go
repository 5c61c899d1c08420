package space

import (
	"errors"
	"log/slog"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/durable"
)

// tricklingDisk takes one byte per write until a certain time, as a disk that is almost full.
type tricklingDisk struct {
	vfs.FS
	until time.Time
	room  int
}

func (d *tricklingDisk) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := d.FS.Create(name, c)
	return tricklingFile{f, d}, err
}

type tricklingFile struct {
	vfs.File
	disk *tricklingDisk
}

func (f tricklingFile) Write(p []byte) (int, error) {
	if time.Now().After(f.disk.until) {
		return f.File.Write(p)
	}
	n, _ := f.File.Write(p[:min(f.disk.room, 1)])
	f.disk.room -= n
	return n, syscall.ENOSPC
}

func TestWriteWaitsForSpace(t *testing.T) {
	for name, c := range map[string]struct {
		file        string
		full, waits time.Duration
		want        error
	}{
		"space comes back":  {"log", 10 * time.Second, 10*time.Second + spacePoll, nil},
		"no space for long": {"log", time.Hour, spaceWait, syscall.ENOSPC},
		"bodies":            {"seg-1", 10 * time.Second, 0, syscall.ENOSPC},
		"snapshot":          {"incoming", 10 * time.Second, 0, syscall.ENOSPC},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				r := OpenReserve(ReserveConfig{DataDir: t.TempDir(), Logger: slog.New(slog.DiscardHandler), FreeBytes: func() (int64, error) { return 0, nil }})
				r.running.Store(true)
				disk := durable.Disk{FS: r.Guard(&tricklingDisk{vfs.NewMem(), began.Add(c.full), 3})}
				f, _ := disk.FS.Create(c.file, vfs.WriteCategoryUnspecified)
				if _, err := f.Write([]byte("one entry")); !errors.Is(err, c.want) || time.Since(began) != c.waits {
					t.Fatalf("%v after %v", err, time.Since(began))
				}
				if got, _ := disk.ReadFile(c.file, 100); c.want == nil && string(got) != "one entry" {
					t.Errorf("the file has %q", got)
				}
			})
		})
	}
}
