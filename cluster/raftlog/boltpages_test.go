package raftlog

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

func boltPath(cfg Config) string { return filepath.Join(cfg.Dir, "bolt", "log.db") }

func hasBadMetaPage(cfg Config) bool {
	whole, _ := os.ReadFile(boltPath(cfg)) // a file that is missing has two bad ones
	_, first := readBoltMeta(bytes.NewReader(whole), 0)
	_, second := readBoltMeta(bytes.NewReader(whole), uint64(os.Getpagesize()))
	return !first || !second
}

// Bits at random seldom hit what holds the tree together, so each byte of it is aimed at: in the pages that lead to the oldest entry.
func TestFlippedBitsInBoltsTreeAreFound(t *testing.T) {
	cfg := Config{Dir: filepath.Join(t.TempDir(), "raft"), Kind: "bolt", CacheEntries: 1}
	written(t, cfg)
	whole, err := os.ReadFile(boltPath(cfg))
	if err != nil {
		t.Fatal(err)
	}
	meta, _ := newestBoltMeta(bytes.NewReader(whole))
	page := func(id uint64) []byte { return whole[id*meta.pageSize:] }
	const second = boltHeaderBytes + boltElementBytes // the bucket "logs" stands after "conf"
	logs := readBoltElement(page(meta.root)[second:], boltLeaf)
	branch := native.Uint64(page(meta.root)[second+logs.place+logs.keyBytes:])
	leaf := readBoltElement(page(branch)[boltHeaderBytes:], boltBranch).child
	oldestKey := boltHeaderBytes + readBoltElement(page(leaf)[boltHeaderBytes:], boltLeaf).place

	places := []uint64{leaf*meta.pageSize + oldestKey + 7, boltHeaderBytes, meta.pageSize + boltHeaderBytes}
	for _, id := range []uint64{meta.freeList, meta.root, branch, leaf} {
		for at := range uint64(second) {
			places = append(places, id*meta.pageSize+at)
		}
	}
	for _, at := range places {
		for bit := range 8 {
			flip(t, boltPath(cfg), int64(at), bit)
			if _, err := readAll(t, cfg); err != nil {
				t.Fatalf("bit %d of byte %d of page %d: %v", bit, at%meta.pageSize, at/meta.pageSize, err)
			}
			if err := os.WriteFile(boltPath(cfg), whole, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestSalvageReadsPastOldDamage(t *testing.T) {
	cfg := Config{Dir: filepath.Join(t.TempDir(), "raft"), Kind: "bolt"}
	written(t, cfg)
	corrupt(t, cfg, 11)
	if _, err := Open(t.Context(), cfg); !errors.Is(err, ErrRot) {
		t.Fatalf("a log whose oldest entry is damaged opens: %v", err)
	}
	cfg.Salvage = true
	var e raft.Log
	if err := open(t, cfg).GetLog(damageEntries, &e); err != nil || !same(&e, entry(damageEntries)) {
		t.Errorf("the newest entry: %v, %v", e, err)
	}
}

func TestWhatBoltWritesIsNoDamage(t *testing.T) {
	cfg := Config{Dir: filepath.Join(t.TempDir(), "raft"), Kind: "bolt"}
	l, rng := open(t, cfg), seeded(t)
	for step := range 200 {
		first, last, err := l.bounds()
		switch choice := rng.IntN(10); {
		case last == 0 || choice < 6:
			batch := make([]*raft.Log, 1+rng.IntN(1<<rng.IntN(11)))
			for i := range batch {
				batch[i] = &raft.Log{Index: last + 1 + uint64(i), Term: 1, Data: make([]byte, rng.IntN(1<<rng.IntN(15)))}
			}
			err = errors.Join(err, l.StoreLogs(batch))
		case choice < 8:
			err = errors.Join(err, l.DeleteRange(first, first+rng.Uint64N(last-first+1)))
		case choice < 9:
			err = errors.Join(err, l.DeleteRange(first+rng.Uint64N(last-first+1), last))
		default:
			err = errors.Join(err, l.Reset())
		}
		if err := errors.Join(err, checkBoltPages(boltPath(cfg))); err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
	}
}
