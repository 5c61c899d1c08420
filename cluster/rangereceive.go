package cluster

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"time"
)

// What has arrived is made durable after commitBytes or commitInterval. A crash loses no more.
const (
	commitBytes    = 4 << 20
	commitInterval = time.Second
)

// cursor says how far an IncomingState is. It is committed together with the keys.
//
// Invariant: the keys before Next are exactly those of the view. The others are from earlier views.
type cursor struct {
	Source string `json:"source"`
	View   string `json:"view"`
	ViewInfo
	Next       []byte `json:"next"`
	Complete   bool   `json:"complete"`    // all keys are those of the view
	HeldBytes  int64  `json:"held_bytes"`  // of all keys and values
	TotalBytes int64  `json:"total_bytes"` // of the first view that was measured; 0: none was
}

// rangeReceiver makes an IncomingState equal to a view. After an error of its own, as opposed to one
// of the connection, it must not be used again.
type rangeReceiver struct {
	cursor
	state IncomingState
	// committed is called after each commit. Its error interrupts the transfer.
	committed func() error

	steps      uint64 // how often Next has advanced
	logStart   uint64 // of the source, when it sent the last key
	pending    int    // bytes that are not committed
	commitAt   time.Time
	key, value []byte
}

// localError is a failure of the receiver, with which another source would not help.
type localError struct{ error }

func (e localError) Unwrap() error { return e.error }

func local(err error) error {
	if err == nil {
		return nil
	}
	return localError{err}
}

func newRangeReceiver(state IncomingState, committed func() error) (*rangeReceiver, error) {
	r := &rangeReceiver{state: state, committed: committed}
	raw, err := state.Cursor()
	if err != nil {
		return nil, err
	}
	if raw != nil {
		err = json.Unmarshal(raw, &r.cursor)
		if r.Complete { // it may be the state of another cluster, which only a source can tell
			r.needNewView()
		}
		return r, err
	}
	// There are keys without a cursor if the process died during Activate.
	return r, state.Scan(nil, nil, func(key, value []byte) error {
		r.HeldBytes += int64(len(key) + len(value))
		return nil
	})
}

// needNewView makes the next source compare all keys with its current state.
func (r *rangeReceiver) needNewView() { r.Source, r.View, r.Complete = "", "", false }

// receive continues with the view that a source has named, until the state is complete.
func (r *rangeReceiver) receive(source string, view viewAnswer, in *bufio.Reader, out io.Writer) error {
	if view.View != r.View {
		r.Source, r.View, r.ViewInfo, r.Next, r.Complete = source, view.View, view.ViewInfo, nil, false
	}
	for !r.Complete {
		req, err := describe(r.state, bytes.Clone(r.Next))
		if err != nil {
			return local(err)
		}
		if _, err = out.Write(req.encode()); err == nil {
			err = r.readAnswer(req, in)
		}
		if errors.As(err, new(localError)) {
			return err
		}
		if err := errors.Join(err, r.commit()); err != nil {
			return err
		}
	}
	_, _ = out.Write(rangeRequest{}.encode()) // without it, the source's view expires a little later
	return nil
}

func (r *rangeReceiver) readAnswer(req rangeRequest, in *bufio.Reader) error {
	r.commitAt = time.Now().Add(commitInterval)
	for _, kr := range req.ranges {
		if err := r.readRange(kr.end, in); err != nil {
			return err
		}
		r.Next = append(r.Next[:0], kr.end...)
		if err := r.step(); err != nil {
			return err
		}
	}
	if !req.rest {
		return nil
	}
	err := r.readPairs(nil, recordLast, in)
	if err == nil {
		r.logStart, err = readNumber(in, math.MaxUint64)
	}
	r.Complete = err == nil
	return err
}

func (r *rangeReceiver) readRange(end []byte, in *bufio.Reader) error {
	switch kind, err := r.readKind(in); {
	case err != nil || kind == recordSame:
		return err
	case kind != recordDiffers:
		return fmt.Errorf("unexpected record %q in a snapshot", kind)
	}
	if err := r.state.Scan(r.Next, end, func(key, value []byte) error {
		r.HeldBytes -= int64(len(key) + len(value))
		r.pending += len(key)
		return r.state.Delete(key)
	}); err != nil {
		return local(err)
	}
	return r.readPairs(end, recordEnd, in)
}

// readPairs stores pairs, whose keys must be before end unless that is nil, up to the record last.
func (r *rangeReceiver) readPairs(end []byte, last byte, in *bufio.Reader) error {
	for {
		kind, err := r.readKind(in)
		if err != nil || kind == last {
			return err
		}
		if kind != recordPair {
			return fmt.Errorf("unexpected record %q in a snapshot", kind)
		}
		if r.key, err = readField(in, r.key, maxKeyBytes); err != nil {
			return err
		}
		if r.value, err = readField(in, r.value, maxValueBytes); err != nil {
			return err
		}
		if bytes.Compare(r.key, r.Next) < 0 || end != nil && bytes.Compare(r.key, end) >= 0 {
			return fmt.Errorf("the snapshot key %.100q is out of order", r.key)
		}
		if err := r.state.Put(r.key, r.value); err != nil {
			return local(err)
		}
		r.Next = keyAfter(r.Next[:0], r.key)
		r.HeldBytes += int64(len(r.key) + len(r.value))
		r.pending += len(r.key) + len(r.value)
		if err := r.step(); err != nil {
			return err
		}
	}
}

// readKind returns the kind of the next record that is not recordSize.
func (r *rangeReceiver) readKind(in *bufio.Reader) (byte, error) {
	for {
		kind, err := in.ReadByte()
		if err != nil || kind != recordSize {
			return kind, err
		}
		size, err := readNumber(in, math.MaxInt64)
		if err != nil {
			return 0, err
		}
		r.TotalBytes = int64(size)
	}
}

// step is called when Next has advanced.
func (r *rangeReceiver) step() error {
	if r.steps++; r.pending < commitBytes && time.Now().Before(r.commitAt) {
		return nil
	}
	return r.commit()
}

func (r *rangeReceiver) commit() error {
	raw, err := json.Marshal(r.cursor)
	if err == nil {
		err = r.state.Commit(raw)
	}
	if err == nil {
		r.pending, r.commitAt = 0, time.Now().Add(commitInterval)
		err = r.committed()
	}
	return local(err)
}
