package jmaptest

import (
	"sync"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
)

// hidingBlobs is a body store that pretends not to have some bodies.
type hidingBlobs struct {
	blob.Store
	hidden sync.Map // by store.BodyID
}

// Open implements blob.Store.
func (b *hidingBlobs) Open(id store.BodyID) (blob.Reader, error) {
	if _, hidden := b.hidden.Load(id); hidden {
		return nil, blob.ErrNotFound
	}
	return b.Store.Open(id)
}

// HideBody makes the body of an email unavailable until EndOutage, as if it were in an object store
// that is down.
func (r *Rig) HideBody(email store.EmailID) {
	r.t.Helper()
	v := r.Store.View()
	defer v.Close()
	e, err := v.Email(email)
	r.must(err)
	r.blobs.hidden.Store(store.BodyID(e.BodyId), true)
}

// EndOutage makes all bodies available again.
func (r *Rig) EndOutage() { r.blobs.hidden.Clear() }
