package kv

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestNoSpareLogs(t *testing.T) {
	for _, noSpare := range []bool{false, true} {
		dir := t.TempDir()
		s, err := OpenPebble(PebbleConfig{Dir: dir, MemTableBytes: 64 << 10, NoSpareLogs: noSpare})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		for i := range 1000 {
			b := s.NewBatch()
			if err := b.Set(fmt.Append(nil, i), make([]byte, 1000)); err != nil {
				t.Fatal(err)
			}
			if err := b.Commit(false); err != nil {
				t.Fatal(err)
			}
			b.Close()
		}
		if err := s.Flush(); err != nil {
			t.Fatal(err)
		}
		logs := func() int {
			names, _ := filepath.Glob(filepath.Join(dir, "*.log"))
			return len(names)
		}
		for deadline := time.Now().Add(10 * time.Second); noSpare && logs() > 1 && time.Now().Before(deadline); {
			time.Sleep(10 * time.Millisecond) // files are deleted in the background
		}
		if (logs() == 1) != noSpare {
			t.Errorf("NoSpareLogs is %v, and there are %d logs", noSpare, logs())
		}
		if _, err := os.Stat(filepath.Join(dir, "archive")); err == nil {
			t.Error("used files were archived")
		}
	}
}
