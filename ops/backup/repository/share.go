package repository

import (
	"context"
	"maps"
	"slices"
	"strings"
)

// sharePacks takes in the packs that are there and worth it, also those of a backup that was cut off.
func (t *taker) sharePacks(ctx context.Context) error {
	for _, pack := range t.candidatePacks() {
		entries, err := t.entriesOf(ctx, pack)
		if err != nil {
			return err
		}
		if t.worthSharing(entries) {
			t.sharePack(pack, entries)
		} else if slices.ContainsFunc(entries, t.wanted.lacks) {
			t.dropped = append(t.dropped, pack)
		}
	}
	return nil
}

// shareDropped takes in all dropped packs that still have a wanted body. Trying the source for each
// of them could take a minute per pack. The next base drops them again.
func (t *taker) shareDropped(ctx context.Context) error {
	for _, pack := range t.dropped {
		entries, err := t.entriesOf(ctx, pack)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(entries, t.wanted.lacks) {
			t.sharePack(pack, entries)
		}
	}
	t.dropped = nil
	return nil
}

func (t *taker) sharePack(pack string, entries []entry) {
	t.Packs = append(t.Packs, pack)
	t.wanted.tick(entries...)
}

// entriesOf lists the bodies of a pack. If its index is damaged and it may have the last copy of a
// body, it reads the pack itself. It does so only for the pack of a backup: any other pack without
// an index may be in the middle of being pruned.
func (t *taker) entriesOf(ctx context.Context, pack string) ([]entry, error) {
	entries, err := t.repo.readIndex(ctx, pack)
	namesPack := func(s *Snapshot) bool { return s.brokenList == "" && slices.Contains(s.Packs, pack) }
	if err != nil || entries != nil || len(t.lost) == 0 || !slices.ContainsFunc(t.earlier, namesPack) {
		return entries, err
	}
	return t.repo.scanPack(ctx, pack)
}

// candidatePacks returns the packs that may have wanted bodies. A backup with a delta keeps the packs
// of the previous one without reading their indexes. The packs of older backups matter to it only if
// the previous one lacks a body.
func (t *taker) candidatePacks() []string {
	packs := maps.Clone(t.stored)
	maps.DeleteFunc(packs, func(name string, _ int64) bool {
		return !strings.HasPrefix(name, packsDir) || !objectName().MatchString(name) || t.broken[name]
	})
	var excluded []*Snapshot
	if len(t.Deltas) > 0 {
		if excluded = t.earlier; len(t.earlier[0].LostEmails) > 0 {
			excluded = t.earlier[:1]
		}
	}
	for _, s := range excluded {
		for _, pack := range s.Packs {
			delete(packs, pack)
		}
	}
	return slices.Sorted(maps.Keys(packs))
}

// worthSharing is false for a pack that is mostly deleted mail. The rest is copied anew, so that the pack goes with the last backup that names it.
func (t *taker) worthSharing(entries []entry) bool {
	var live, all int64
	for _, e := range entries {
		all += e.sizeBytes
		if !t.wanted.lacks(e) {
			continue
		}
		if t.lost[e.id] {
			return true // it has the last copy
		}
		live += e.sizeBytes
	}
	return 2*live > all
}
