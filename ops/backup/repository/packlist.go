package repository

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/store"
)

// listedPack is an element of a pack list, which is an object with the packs that one backup adds
// to its chain.
type listedPack struct {
	Name      string `json:"name"`
	SizeBytes int64  `json:"size"`
}

// writePackList stores the packs that are in none of the chain's lists yet.
func (t *taker) writePackList(ctx context.Context) error {
	added := t.Packs
	if len(t.PackLists) > 0 {
		added = added[len(t.earlier[0].Packs):]
	}
	if t.Version < store.FormatBackupDeltas || len(t.PackLists) > 0 && len(added) == 0 {
		return nil
	}
	list := make([]listedPack, len(added))
	for i, pack := range added {
		list[i] = listedPack{pack, t.stored[pack]}
	}
	name, err := t.write(ctx, listsDir, func(w io.Writer) error { return json.NewEncoder(w).Encode(list) })
	t.PackLists = append(t.PackLists, name)
	return err
}

// resolvePacks fills in Packs and their Sizes from the pack lists. If a list is damaged, any pack
// may belong to the backup. It then names all of them, so that it can still be restored and pruning
// deletes none.
func (s *Snapshot) resolvePacks(ctx context.Context, c *cache) (err error) {
	var packs []listedPack
	for _, name := range s.PackLists {
		list, ok := c.packLists[name]
		if !ok {
			list, err = s.repo.readPackList(ctx, name)
		}
		if errors.Is(err, backup.ErrDamaged) {
			s.Damaged, s.brokenList = true, name
			packs, err = s.repo.allPacks(ctx)
			break
		}
		if err != nil {
			return err
		}
		c.packLists[name], packs = list, append(packs, list...)
	}
	sizes := make([]int64, len(packs))
	s.Packs = make([]string, len(packs))
	for i, pack := range packs {
		s.Packs[i], sizes[i] = pack.Name, pack.SizeBytes
	}
	s.Sizes = append(sizes, s.Sizes...)
	return err
}

// readPackList needs no scratch directory, which those who only list backups do not have.
func (r *Repository) readPackList(ctx context.Context, name string) (list []listedPack, err error) {
	var stored bytes.Buffer
	if err := r.reread(ctx, func() error { stored.Reset(); return r.download(ctx, name, &stored) }); err != nil {
		return nil, err
	}
	in, err := r.decode(ctx, io.NopCloser(&stored))
	if err != nil {
		return nil, err
	}
	defer in.Close()
	err = json.NewDecoder(in).Decode(&list)
	return list, err
}

func (r *Repository) allPacks(ctx context.Context) (packs []listedPack, err error) {
	there, err := r.list(ctx, packsDir)
	for _, name := range slices.Sorted(maps.Keys(there)) {
		if objectName().MatchString(name) {
			packs = append(packs, listedPack{name, there[name]})
		}
	}
	return packs, err
}
