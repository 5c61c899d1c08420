package state

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

func tierKey() []byte                  { return key(tabTier, "h") }
func packsKey() []byte                 { return key(tabTier, "p") }
func packKey(pack uint64) []byte       { return key(tabTier, "p", pack) }
func packEmailsKey(pack uint64) []byte { return key(tabTier, "m", pack) }

// BodyPlace says whose a body is, and where it is stored.
type BodyPlace struct {
	Email store.EmailID
	// Pack is the number of the object that holds the body, or 0 if the nodes hold it.
	Pack uint64
	// Offset and Length are the encrypted body's bytes in that object.
	Offset, Length int64
}

// Tiered reports whether the body is in the object store.
func (p BodyPlace) Tiered() bool { return p.Pack != 0 }

// encode returns the value in the table of bodies: the email id, and for a tiered body three uvarints.
func (p BodyPlace) encode() []byte {
	raw := binary.BigEndian.AppendUint64(nil, uint64(p.Email))
	if p.Tiered() {
		for _, n := range []uint64{p.Pack, uint64(p.Offset), uint64(p.Length)} {
			raw = binary.AppendUvarint(raw, n)
		}
	}
	return raw
}

func decodePlace(raw []byte) (BodyPlace, error) {
	malformed := func() error { return store.Errorf(store.ErrInvalid, "malformed location of a body: %x", raw) }
	if len(raw) < 8 {
		return BodyPlace{}, malformed()
	}
	var fields [3]uint64
	if rest := raw[8:]; len(rest) > 0 {
		for i := range fields {
			var n int
			if fields[i], n = binary.Uvarint(rest); n <= 0 {
				return BodyPlace{}, malformed()
			}
			rest = rest[n:]
		}
	}
	return BodyPlace{store.EmailID(binary.BigEndian.Uint64(raw)), fields[0], int64(fields[1]), int64(fields[2])}, nil
}

func readPlace(r kv.Reader, body []byte) (place BodyPlace, found bool, err error) {
	raw, err := r.Get(key(tabBody, body))
	if errors.Is(err, kv.ErrNotFound) {
		return place, false, nil
	}
	if err == nil {
		place, err = decodePlace(raw)
	}
	return place, err == nil, err
}

// BodyPlace returns where a body is. The error is store.ErrNotFound as for BodyEmail.
func (v *View) BodyPlace(id store.BodyID) (BodyPlace, error) {
	place, found, err := readPlace(v, id[:])
	if err == nil && !found {
		err = store.ErrNotFound
	}
	return place, err
}

// IsTiered reports whether a body is live and in the object store.
func (v *View) IsTiered(id store.BodyID) (bool, error) {
	place, _, err := readPlace(v, id[:])
	return place.Tiered(), err
}

// LocalBodyEmail is BodyEmail for the bodies that nodes hold: a tiered body is store.ErrNotFound.
func (v *View) LocalBodyEmail(id store.BodyID) (store.EmailID, error) {
	place, err := v.BodyPlace(id)
	if place.Tiered() {
		return 0, store.ErrNotFound
	}
	return place.Email, err
}

// EachLocalBody is EachBodyFrom without the tiered bodies.
func (v *View) EachLocalBody(from store.BodyID, f func(store.BodyID, store.EmailID) error) error {
	return v.eachPlace(from, func(id store.BodyID, place BodyPlace) error {
		if place.Tiered() {
			return nil
		}
		return f(id, place.Email)
	})
}

func (v *View) eachPlace(from store.BodyID, f func(store.BodyID, BodyPlace) error) error {
	table := key(tabBody)
	it, err := v.Iter(key(tabBody, from[:]), after(table))
	if err != nil {
		return err
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		id, err := store.BodyIDFromBytes(it.Key()[len(table):])
		if err != nil {
			return err
		}
		place, err := decodePlace(it.Value())
		if err != nil {
			return fmt.Errorf("body %v: %w", id, err)
		}
		if err := f(id, place); err != nil {
			return err
		}
	}
	return it.Err()
}

// Tier returns the state of the object-store tier. Its Target is nil if there is no tier.
func (v *View) Tier() (*storepb.Tier, error) { return readTier(v) }

func readTier(r kv.Reader) (*storepb.Tier, error) {
	t := &storepb.Tier{}
	_, err := load(r, tierKey(), t)
	if t.Totals == nil {
		t.Totals = &storepb.TierTotals{}
	}
	return t, err
}

// Pack returns the record of a pack, or store.ErrNotFound.
func (v *View) Pack(number uint64) (*storepb.Pack, error) {
	p := &storepb.Pack{}
	found, err := load(v, packKey(number), p)
	if err == nil && !found {
		err = store.Errorf(store.ErrNotFound, "there is no pack %d", number)
	}
	return p, err
}

// EachPack calls f for the packs from a number on, oldest first, until f returns false.
func (v *View) EachPack(from uint64, f func(*storepb.Pack) bool) error {
	return eachNumbered(v, packsKey(), from, func(_ uint64, p *storepb.Pack) (bool, error) { return f(p), nil })
}

// PackedBody is a live body in a pack.
type PackedBody struct {
	ID store.BodyID
	BodyPlace
}

// PackBodies returns the live bodies of a pack, in the order of their offsets.
func (v *View) PackBodies(pack uint64) ([]PackedBody, error) { return packBodies(v, pack) }

func packBodies(r kv.Reader, pack uint64) (bodies []PackedBody, err error) {
	list := &storepb.PackEmails{}
	if _, err := load(r, packEmailsKey(pack), list); err != nil {
		return nil, err
	}
	e := &storepb.Email{}
	for _, email := range list.Emails {
		found, err := load(r, key(tabEmail, email), e)
		if err != nil {
			return nil, err
		}
		if !found {
			continue // swept
		}
		place, _, err := readPlace(r, e.BodyId)
		if err != nil {
			return nil, err
		}
		if place.Pack == pack {
			bodies = append(bodies, PackedBody{store.BodyID(e.BodyId), place})
		}
	}
	return bodies, nil
}

// UnreadableTiered lists up to limit tiered bodies that a repair has failed to read.
func (v *View) UnreadableTiered(limit int) (bodies []PackedBody, err error) {
	if t, err := v.Tier(); err != nil || t.Totals.DamagedPacks == 0 {
		return nil, err
	}
	err = eachNumbered(v, packsKey(), 0, func(number uint64, p *storepb.Pack) (bool, error) {
		if !p.Salvaged {
			return true, nil
		}
		more, err := v.PackBodies(number)
		bodies = append(bodies, more...)
		return len(bodies) < limit, err
	})
	return bodies[:min(len(bodies), limit)], err
}

// TieredBody is what it takes to read a body from the object store.
type TieredBody struct {
	PackedBody
	Target *storepb.TierTarget
	Object *storepb.Pack
}

// TieredBody locates a body in the object store. It returns nil for a body that the nodes hold, and
// store.ErrNotFound as BodyEmail does.
func (v *View) TieredBody(id store.BodyID) (*TieredBody, error) {
	place, err := v.BodyPlace(id)
	if err != nil || !place.Tiered() {
		return nil, err
	}
	t, err := v.Tier()
	if err != nil {
		return nil, err
	}
	pack := &storepb.Pack{}
	if err := must(v, packKey(place.Pack), pack); err != nil {
		return nil, err
	}
	return &TieredBody{PackedBody{id, place}, t.Target, pack}, nil
}
