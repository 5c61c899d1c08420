package state

import (
	"bytes"
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store/storepb"
)

// MergeDeltas writes the checkpoint that results from a checkpoint and at least one delta, oldest
// first. It ends the stream with its digest only after it has checked those of all inputs.
func MergeDeltas(out io.Writer, base io.Reader, deltas []io.Reader) error {
	m := &merger{layers: make([]mergeLayer, len(deltas))}
	var err error
	for i, r := range deltas {
		if m.layers[i].deltaReader, err = openDelta(r); err != nil {
			return err
		}
	}
	if m.out, err = beginStream(out, checkpointMagic, m.layers[len(deltas)-1].pos); err != nil {
		return err
	}
	m.findNext()
	if _, err := eachPair(base, m.basePair); err != nil {
		return err
	}
	for m.next != nil {
		if err := m.writeNext(); err != nil {
			return err
		}
	}
	return endStream(m.out)
}

// merger walks the deltas beside the base.
type merger struct {
	out    *bufferedHash
	layers []mergeLayer
	next   []byte // the lowest key at which a delta is; nil: all have ended
	// deletedUntil is the highest of those of the layers.
	deletedUntil []byte
}

type mergeLayer struct {
	*deltaReader
	// deletedUntil is the end of the deleted ranges that have begun. Up to there, the layer hides the
	// keys of older layers.
	deletedUntil []byte
}

func (m *merger) basePair(k, v []byte) error {
	if bytes.Equal(k, keyPosition) {
		return m.checkChain(v)
	}
	replaced := false
	for m.next != nil && bytes.Compare(m.next, k) <= 0 {
		replaced = bytes.Equal(m.next, k)
		if err := m.writeNext(); err != nil {
			return err
		}
	}
	if !replaced && bytes.Compare(k, m.deletedUntil) >= 0 {
		m.out.pair(k, v)
	}
	return m.out.err
}

// checkChain fails unless each delta begins where the state before it ends.
func (m *merger) checkChain(basePosition []byte) error {
	pos := &storepb.LogPosition{}
	if err := proto.Unmarshal(basePosition, pos); err != nil {
		return err
	}
	for _, l := range m.layers {
		if l.from != pos.Index {
			return fmt.Errorf("a delta from log index %d follows the state at index %d", l.from, pos.Index)
		}
		pos = l.pos
	}
	return nil
}

// writeNext writes the key next as the newest layer that knows of it has it, and moves past it.
func (m *merger) writeNext() error {
	decided := false
	for i := len(m.layers) - 1; i >= 0; i-- {
		l := &m.layers[i]
		if !bytes.Equal(l.key, m.next) {
			decided = decided || bytes.Compare(m.next, l.deletedUntil) < 0
			continue
		}
		if !decided && l.present {
			m.out.pair(l.key, l.value)
		}
		decided = true
		l.deletedUntil, m.deletedUntil = raiseKey(l.deletedUntil, l.until), raiseKey(m.deletedUntil, l.until)
		if err := l.next(); err != nil {
			return err
		}
	}
	m.findNext()
	return m.out.err
}

func (m *merger) findNext() {
	var lowest []byte
	for _, l := range m.layers {
		if l.key != nil && (lowest == nil || bytes.Compare(l.key, lowest) < 0) {
			lowest = l.key
		}
	}
	m.next = bytes.Clone(lowest)
}

// raiseKey returns the higher of two keys, in the memory of the first.
func raiseKey(k, other []byte) []byte {
	if bytes.Compare(other, k) > 0 {
		return append(k[:0], other...)
	}
	return k
}
