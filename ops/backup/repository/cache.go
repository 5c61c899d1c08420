package repository

import (
	"context"
	"io"
	"path"
)

// cache holds what has been read from the store, so that the steps of a job do not read it again.
type cache struct {
	records   map[string]Snapshot         // by object name
	packLists map[string][]listedPack     // by object name
	listings  map[string]map[string]int64 // by directory
}

// cache returns the job's cache or, without Config.OneJob, an empty one for a single call.
func (r *Repository) cache() *cache {
	if r.jobCache != nil {
		return r.jobCache
	}
	c := &cache{map[string]Snapshot{}, map[string][]listedPack{}, map[string]map[string]int64{}}
	if r.cfg.OneJob {
		r.jobCache = c
	}
	return c
}

// list returns the sizes of the objects in dir. The caller must not change the map.
func (r *Repository) list(ctx context.Context, dir string) (map[string]int64, error) {
	listings := r.cache().listings
	if there, ok := listings[dir]; ok {
		return there, nil
	}
	there, err := r.objects.List(ctx, dir)
	if err == nil {
		listings[dir] = there
	}
	return there, err
}

// upload stores an object. It drops all listings, so that pruning never relies on one from before
// a backup, which may have taken hours.
func (r *Repository) upload(ctx context.Context, name string, content *io.SectionReader) error {
	c := r.cache()
	clear(c.listings)
	delete(c.records, name)
	return r.objects.Put(ctx, name, content)
}

// remove deletes an object, if this is still the only writer.
func (r *Repository) remove(ctx context.Context, name string) error {
	if err := r.cfg.Fence(ctx); err != nil {
		return err
	}
	if err := r.objects.Delete(ctx, name); err != nil {
		return err
	}
	delete(r.cache().listings[path.Dir(name)+"/"], name)
	return nil
}
