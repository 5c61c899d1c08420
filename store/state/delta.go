package state

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// deltaMagic begins a delta: what turns one checkpoint into a later one. It is framed like a
// checkpoint. The position is followed by keyDeltaFrom, and then by the changed keys in order:
//
//	value:  field(until)  present:8  the key's value
//
// If until is not empty, all keys of the earlier state in [key, until) are deleted first.
const deltaMagic = "quorumail delta 1\n"

// keyDeltaFrom has the log index of the state to which a delta applies.
var keyDeltaFrom = []byte("Lf")

// WriteCheckpoint writes the stream of Machine.Checkpoint for the view's state.
func (v *View) WriteCheckpoint(out io.Writer) error {
	pos, err := v.Position()
	if err != nil {
		return err
	}
	return writeCheckpoint(out, v, pos)
}

// Encode writes the delta for MergeDeltas. It reads only the keys that have changed.
func (d *Delta) Encode(out io.Writer, o DeltaOptions) error {
	if err := d.sortKeys(o); err != nil {
		return fmt.Errorf("sort the changed keys: %w", err)
	}
	pos, err := d.v.Position()
	if err != nil {
		return err
	}
	w, err := beginStream(out, deltaMagic, pos)
	if err != nil {
		return err
	}
	w.pair(keyDeltaFrom, binary.BigEndian.AppendUint64(nil, d.since))
	live, err := d.v.Iter([]byte{'R'}, []byte{'R' + 1})
	if err != nil {
		return err
	}
	defer live.Close()
	var k, change []byte
	if err := each(o.Scratch, []byte{'R'}, func(rest, until []byte) (bool, error) {
		k, change = append(append(k[:0], 'R'), rest...), appendField(change[:0], until)
		if live.SeekGE(k) && bytes.Equal(live.Key(), k) {
			change = append(append(change, 1), live.Value()...)
		} else {
			change = append(change, 0)
		}
		w.pair(k, change)
		return true, errors.Join(live.Err(), w.err)
	}); err != nil {
		return err
	}
	return endStream(w)
}

func beginStream(out io.Writer, magic string, pos *storepb.LogPosition) (*bufferedHash, error) {
	w := &bufferedHash{out: out, h: sha256.New()}
	w.write([]byte(magic))
	raw, err := marshal.Marshal(pos)
	w.pair(keyPosition, raw)
	return w, err
}

func endStream(w *bufferedHash) error {
	w.write(make([]byte, 8)) // a pair without a key ends the pairs
	if w.flush(); w.err != nil {
		return w.err
	}
	_, err := w.out.Write(w.h.Sum(nil))
	return err
}

// deltaReader is at one key of a delta. Its slices are valid until next.
type deltaReader struct {
	in   *pairReader
	pos  *storepb.LogPosition
	from uint64

	key, value []byte // key is nil after the end, when the digest has been checked
	present    bool
	until      []byte // the end of the deleted range that begins at key
	previous   []byte // key
}

var errDelta = errors.New("the delta of the state is malformed")

func openDelta(r io.Reader) (*deltaReader, error) {
	d := &deltaReader{in: &pairReader{in: bufio.NewReaderSize(r, 32<<10), h: sha256.New()}, pos: &storepb.LogPosition{}}
	if magic, err := d.in.readBytes(len(deltaMagic)); err != nil || string(magic) != deltaMagic {
		return nil, errors.Join(errDelta, err)
	}
	if k, v, err := d.in.pair(); err != nil || !bytes.Equal(k, keyPosition) || proto.Unmarshal(v, d.pos) != nil {
		return nil, errors.Join(errDelta, err)
	}
	k, v, err := d.in.pair()
	if err != nil || !bytes.Equal(k, keyDeltaFrom) || len(v) != 8 {
		return nil, errors.Join(errDelta, err)
	}
	d.from = binary.BigEndian.Uint64(v)
	return d, d.next()
}

func (d *deltaReader) next() (err error) {
	d.previous = append(d.previous[:0], d.key...)
	var change fields
	if d.key, change.rest, err = d.in.pair(); err != nil {
		return err
	}
	if d.key == nil {
		return d.in.checkDigest()
	}
	if d.until = change.field(); !change.more() || d.key[0] != 'R' || bytes.Compare(d.key, d.previous) <= 0 {
		return errDelta
	}
	d.present, d.value = change.rest[0] == 1, change.rest[1:]
	return nil
}

// EmailFunc is told of an email and its body.
type EmailFunc func(store.EmailID, store.BodyID) error

// CheckpointEmails reads a checkpoint and calls f for each email, in order of arrival. What f was
// told counts only if no error is returned. It returns the record of the checkpoint's cluster.
func CheckpointEmails(r io.Reader, f EmailFunc) (*storepb.ClusterRecord, error) {
	cr, cluster, visit := &storepb.ClusterRecord{Version: firstVersion}, key(tabCluster), emailVisitor(f)
	_, err := eachPair(r, func(k, v []byte) error {
		if bytes.Equal(k, cluster) {
			return proto.Unmarshal(v, cr)
		}
		return visit(k, v)
	})
	return cr, err
}

// DeltaEmails is CheckpointEmails for the emails that a delta adds or changes.
func DeltaEmails(r io.Reader, f EmailFunc) error {
	visit := emailVisitor(f)
	d, err := openDelta(r)
	for ; err == nil && d.key != nil; err = d.next() {
		if !d.present {
			continue
		}
		if err := visit(d.key, d.value); err != nil {
			return err
		}
	}
	return err
}

// emailVisitor returns a function that calls f for those pairs that are emails.
func emailVisitor(f EmailFunc) func(k, v []byte) error {
	table := key(tabEmail)
	var d emailDecoder
	return func(k, v []byte) error {
		id, ok := bytes.CutPrefix(k, table)
		if !ok || len(id) != 8 {
			return nil
		}
		e, err := d.decode(v)
		if err != nil {
			return fmt.Errorf("decode the email %x: %w", id, err)
		}
		body, err := store.BodyIDFromBytes(e.BodyId)
		if err != nil {
			return err
		}
		return f(store.EmailID(binary.BigEndian.Uint64(id)), body)
	}
}
