package repository

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"io"
	"math"
	"os"
	"slices"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// wanted is a list of bodies that are ticked off as they are found. The list is in a scratch file,
// so that a body takes about 8 bytes of memory.
type wanted struct {
	list        *os.File // wantedBytes for each body, in the order in which they were given
	seed        maphash.Seed
	index       []uint64 // sorted; for each body, 32 bits of its hash and then its position in list
	found       []uint64 // a bit for each position
	total, left int64
	err         error // the first failure to read list, after which bodies seem to be absent
}

// wantedBytes is the size of an email id and a body id.
const wantedBytes = 8 + store.BodyIDBytes

// want makes a list of the bodies that each yields. The caller closes it.
func want(scratch string, each func(state.EmailFunc) error) (*wanted, error) {
	list, err := backup.Scratch(scratch)
	if err != nil {
		return nil, err
	}
	w := &wanted{list: list, seed: maphash.MakeSeed()}
	if err = w.fill(scratch, each); err == nil {
		err = w.buildIndex()
	}
	if err != nil {
		return nil, errors.Join(err, list.Close())
	}
	return w, nil
}

func (w *wanted) fill(scratch string, each func(state.EmailFunc) error) error {
	out := bufio.NewWriterSize(io.MultiWriter(roomCheck(scratch), w.list), 256<<10)
	err := each(func(email store.EmailID, body store.BodyID) error {
		if w.total++; w.total > math.MaxUint32 {
			return store.Errorf(store.ErrTooLarge, "a backup cannot hold more than %d messages", uint32(math.MaxUint32))
		}
		_, err := out.Write(append(binary.BigEndian.AppendUint64(out.AvailableBuffer(), uint64(email)), body[:]...))
		return err
	})
	return cmp.Or(err, out.Flush())
}

func (w *wanted) buildIndex() error {
	w.index, w.found, w.left = make([]uint64, 0, w.total), make([]uint64, (w.total+63)/64), w.total
	c := w.missing()
	for ; c.more(); c.skip() {
		w.index = append(w.index, w.hash(c.body)|uint64(c.position))
	}
	slices.Sort(w.index)
	return w.err
}

// close also returns the error of any earlier read of the list.
func (w *wanted) close() error { return errors.Join(w.err, w.list.Close()) }

func (w *wanted) hash(id store.BodyID) uint64 { return maphash.Bytes(w.seed, id[:]) << 32 }

func (w *wanted) isFound(position uint32) bool { return w.found[position/64]&(1<<(position%64)) != 0 }

// findMissing returns the position of a body that is in the list and has not been found yet.
func (w *wanted) findMissing(id store.BodyID) (position uint32, ok bool) {
	hash := w.hash(id)
	i, _ := slices.BinarySearch(w.index, hash)
	for ; i < len(w.index) && w.index[i]>>32 == hash>>32 && w.err == nil; i++ {
		if position = uint32(w.index[i]); w.isFound(position) {
			continue
		}
		var listed store.BodyID
		if _, w.err = w.list.ReadAt(listed[:], int64(position)*wantedBytes+8); listed == id {
			return position, true
		}
	}
	return 0, false
}

func (w *wanted) lacks(e entry) bool {
	_, ok := w.findMissing(e.id)
	return ok
}

func (w *wanted) tick(entries ...entry) {
	for _, e := range entries {
		if position, ok := w.findMissing(e.id); ok {
			w.found[position/64] |= 1 << (position % 64)
			w.left--
		}
	}
}

// eachMissing is the bodies that have not been found, as an iter.Seq.
func (w *wanted) eachMissing(yield func(store.BodyID) bool) {
	for c := w.missing(); c.more() && yield(c.body); {
		c.skip()
	}
}

// missingCursor walks the bodies that have not been found, in the order of the list.
type missingCursor struct {
	w        *wanted
	in       *bufio.Reader
	read     int64 // bodies
	valid    bool  // the following fields are set
	position uint32
	email    store.EmailID
	body     store.BodyID
}

func (w *wanted) missing() *missingCursor {
	return &missingCursor{w: w, in: bufio.NewReaderSize(io.NewSectionReader(w.list, 0, math.MaxInt64), 64<<10)}
}

// more reports whether there is a body that was neither found nor skipped, and moves to it.
func (c *missingCursor) more() bool {
	var raw [wantedBytes]byte
	for !c.valid || c.w.isFound(c.position) {
		if c.read == c.w.total || c.w.err != nil {
			return false
		}
		_, c.w.err = io.ReadFull(c.in, raw[:])
		c.valid, c.position = c.w.err == nil, uint32(c.read)
		c.email, c.body = store.EmailID(binary.BigEndian.Uint64(raw[:])), store.BodyID(raw[8:])
		c.read++
	}
	return true
}

func (c *missingCursor) skip() { c.valid = false }
