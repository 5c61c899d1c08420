package cluster

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
)

// A snapshot is transferred as key ranges (ADR 0144). The receiver describes the ranges that it has
// by their hashes. The source sends those that differ in its view of the state, and then the keys
// after them. So whatever has arrived stays useful with any source, at any later log index.
//
// The stream methodRanges carries:
//
//	receiver: viewRequest, as a line of JSON
//	source:   viewAnswer, as a line of JSON
//	receiver: rangeRequest          \ repeated until a request has asked for the rest,
//	source:   records, compressed   / and then the receiver sends an empty request
const methodRanges = "snapshot.ranges"

// RangeMachine is a Machine whose state is an ordered set of keys. Its snapshot transfers can be
// resumed. Other Machines get their snapshots as one stream from the leader.
type RangeMachine interface {
	// OpenView freezes the current state without copying it.
	OpenView() (StateView, ViewInfo, error)
	// OpenIncoming returns the state that is being received, as of its last Commit, or an empty
	// one. Machine.Restore is not called while it is open, and may delete it.
	OpenIncoming() (IncomingState, error)
	// DiscardIncoming deletes the state that is being received, if there is one.
	DiscardIncoming() error
}

// Scanner reads an ordered set of keys.
type Scanner interface {
	// Scan calls f for the keys in [from, to), in order, until f fails. An empty bound is no bound.
	// Key and value are valid until f returns.
	Scan(from, to []byte, f func(key, value []byte) error) error
}

// StateView is the state at one log index. Scans may run concurrently.
type StateView interface {
	Scanner
	Close()
}

// ViewInfo describes a StateView.
type ViewInfo struct {
	Position  Position `json:"position"`
	DiskBytes int64    `json:"disk_bytes"` // about how much the state takes on the source's disk
}

// IncomingState is a state that is being received. Changes take effect at Commit.
type IncomingState interface {
	Scanner
	Put(key, value []byte) error
	Delete(key []byte) error
	// Commit makes the changes durable, atomically with the cursor.
	Commit(cursor []byte) error
	// Cursor returns the argument of the last Commit, or nil.
	Cursor() ([]byte, error)
	// Activate is Machine.Restore with this state. Only Close follows it.
	Activate(Position) error
	Close() error
}

type viewRequest struct {
	View     string `json:"view"`      // to continue with, if the source still has it
	MinIndex uint64 `json:"min_index"` // of a new view
	Measure  bool   `json:"measure"`   // the receiver does not know the size of the state yet
}

type viewAnswer struct {
	View string `json:"view"`
	ViewInfo
	Error string `json:"error,omitempty"`
}

// The records with which a source answers a rangeRequest. Each range gets recordSame, or
// recordDiffers, its pairs and recordEnd. The rest gets its pairs and recordLast.
const (
	recordSame    = 'S'
	recordDiffers = 'D'
	recordPair    = 'P' // key, value
	recordEnd     = 'E'
	recordLast    = 'L' // the index at which the source's log begins
	recordSize    = 'T' // the bytes of all keys and values; it may come before any record
)

const (
	// rangeBytes is the size of a range. One changed key costs that much again, and describing a
	// range costs about 60 bytes.
	rangeBytes = 8 << 10
	// maxRanges bounds the ranges of one request.
	maxRanges = 2048
	// These bound what a peer can make this node allocate.
	maxLineBytes  = 64 << 10
	maxKeyBytes   = 32 << 10
	maxValueBytes = 64 << 20
)

// keyRange begins where the previous one ends.
type keyRange struct {
	end []byte // exclusive
	sum [sha256.Size]byte
}

type rangeRequest struct {
	from   []byte
	ranges []keyRange
	rest   bool // the receiver has no keys after the ranges, and wants them all
}

var errRequestFull = errors.New("the request is full")

// describe returns the request for the keys from a key on.
func describe(have Scanner, from []byte) (rangeRequest, error) {
	req, h := rangeRequest{from: from}, newRangeHash()
	var last []byte
	endRange := func() { req.ranges = append(req.ranges, keyRange{keyAfter(nil, last), h.take()}) }
	err := have.Scan(from, nil, func(key, value []byte) error {
		if len(req.ranges) == maxRanges {
			return errRequestFull
		}
		last = append(last[:0], key...)
		if h.add(key, value); h.bytes >= rangeBytes {
			endRange()
		}
		return nil
	})
	if errors.Is(err, errRequestFull) {
		return req, nil
	}
	if h.bytes > 0 {
		endRange()
	}
	req.rest = true
	return req, err
}

// keyAfter appends the smallest key that is greater than key to buf.
func keyAfter(buf, key []byte) []byte { return append(append(buf, key...), 0) }

// rangeHash hashes the pairs of one range after the other.
type rangeHash struct {
	h       hash.Hash
	bytes   int
	lengths [8]byte
}

func newRangeHash() *rangeHash { return &rangeHash{h: sha256.New()} }

func (r *rangeHash) add(key, value []byte) {
	binary.BigEndian.PutUint32(r.lengths[:], uint32(len(key)))
	binary.BigEndian.PutUint32(r.lengths[4:], uint32(len(value)))
	r.h.Write(r.lengths[:])
	r.h.Write(key)
	r.h.Write(value)
	r.bytes += len(key) + len(value)
}

// take returns the hash, and begins the next range.
func (r *rangeHash) take() (sum [sha256.Size]byte) {
	r.h.Sum(sum[:0])
	r.h.Reset()
	r.bytes = 0
	return sum
}

func (r rangeRequest) encode() []byte {
	out := binary.AppendUvarint(appendField(nil, r.from), uint64(len(r.ranges)))
	for _, kr := range r.ranges {
		out = append(appendField(out, kr.end), kr.sum[:]...)
	}
	if r.rest {
		return append(out, 1)
	}
	return append(out, 0)
}

func readRangeRequest(in *bufio.Reader) (r rangeRequest, err error) {
	if r.from, err = readField(in, nil, maxKeyBytes); err != nil {
		return r, err
	}
	count, err := readNumber(in, maxRanges)
	if err != nil {
		return r, err
	}
	r.ranges = make([]keyRange, count)
	for i, from := 0, r.from; i < len(r.ranges); i++ {
		kr := &r.ranges[i]
		if kr.end, err = readField(in, nil, maxKeyBytes); err != nil {
			return r, err
		}
		if bytes.Compare(kr.end, from) <= 0 {
			return r, errors.New("the key ranges are out of order")
		}
		if _, err := io.ReadFull(in, kr.sum[:]); err != nil {
			return r, err
		}
		from = kr.end
	}
	rest, err := in.ReadByte()
	r.rest = rest == 1
	return r, err
}

func appendField(out, field []byte) []byte {
	return append(binary.AppendUvarint(out, uint64(len(field))), field...)
}

// readField reuses buf if it is large enough.
func readField(in *bufio.Reader, buf []byte, limit uint64) ([]byte, error) {
	size, err := readNumber(in, limit)
	if err != nil {
		return nil, err
	}
	if uint64(cap(buf)) < size {
		buf = make([]byte, size)
	}
	_, err = io.ReadFull(in, buf[:size])
	return buf[:size], err
}

func readNumber(in *bufio.Reader, limit uint64) (uint64, error) {
	n, err := binary.ReadUvarint(in)
	if err == nil && n > limit {
		return 0, fmt.Errorf("a length or count of %d exceeds the limit of %d", n, limit)
	}
	return n, err
}
