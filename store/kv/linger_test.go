package kv

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestOneClosedSnapshotLingersBriefly(t *testing.T) {
	db, err := pebble.Open("store", &pebble.Options{FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	synctest.Test(t, func(t *testing.T) {
		var l lingerer
		for range 3 {
			if err := l.close(db.NewSnapshot()); err != nil || db.Metrics().Snapshots.Count != 1 {
				t.Fatalf("%d snapshots are open: %v", db.Metrics().Snapshots.Count, err)
			}
		}
		time.Sleep(2 * lingerFor) // the bubble's clock
		if open := db.Metrics().Snapshots.Count; open != 0 {
			t.Errorf("%d snapshots stay open", open)
		}
	})
}
