package pack

import (
	"context"
	"slices"
	"sync"
)

const (
	maxRanges     = 256
	maxRangeBytes = 64 << 20 // of all cached ranges

	// A read within sequentialGap of a cached range counts as sequential. The gap spans deleted
	// messages, and a few that the client skips.
	sequentialGap = 256 << 10
	// Read-ahead is readAheadFactor times the previous range, within these bounds.
	readAheadFactor = 4
	minReadAhead    = 256 << 10
	maxReadAhead    = 4 << 20
)

// byteRange is an encrypted part of a pack.
type byteRange struct {
	object     string
	start, end int64

	done chan struct{} // closed when the download has ended; nil for the trace of a large body
	data []byte        // set before done is closed; nil if the download failed
}

func (r *byteRange) covers(b Body) bool {
	return r.done != nil && r.start <= b.Offset && b.end() <= r.end
}

// rangeCache holds the ranges that were downloaded last. They also show which reads are sequential.
type rangeCache struct {
	mu     sync.Mutex
	ranges []*byteRange // least recently used first; guarded by mu
}

// get returns the encrypted bytes of a body. If no range has them, it calls download for a new one.
func (c *rangeCache) get(ctx context.Context, o Object, b Body, download func(offset int64, into []byte) error) ([]byte, error) {
	for {
		r, isNew := c.find(o, b)
		if isNew {
			if err := c.fill(r, download); err != nil {
				return nil, err
			}
		}
		select {
		case <-r.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if r.data != nil { // otherwise another reader's download failed, perhaps because that reader left
			return r.data[b.Offset-r.start : b.end()-r.start], nil
		}
	}
}

func (c *rangeCache) fill(r *byteRange, download func(int64, []byte) error) error {
	defer close(r.done)
	data := make([]byte, r.end-r.start)
	if err := download(r.start, data); err != nil {
		c.remove(func(other *byteRange) bool { return other == r })
		return err
	}
	r.data = data
	return nil
}

// find returns the range that has a body, or a new one that the caller must fill.
func (c *rangeCache) find(o Object, b Body) (r *byteRange, isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var neighbour *byteRange
	for i, r := range slices.Backward(c.ranges) {
		switch {
		case r.object != o.Name:
		case r.covers(b):
			c.ranges = append(slices.Delete(c.ranges, i, i+1), r)
			return r, false
		case neighbour == nil && b.Offset <= r.end+sequentialGap && b.end() >= r.start-sequentialGap:
			neighbour = r
		}
	}
	r = &byteRange{object: o.Name, start: b.Offset, end: b.end(), done: make(chan struct{})}
	if neighbour != nil {
		ahead := min(max(readAheadFactor*(neighbour.end-neighbour.start), minReadAhead), maxReadAhead)
		if b.Offset < neighbour.start { // the client reads the newest message first
			r.start = max(0, min(r.start, r.end-ahead))
		} else {
			r.end = max(r.end, min(r.start+ahead, o.SizeBytes))
		}
	}
	c.add(r)
	return r, true
}

// add inserts a range and evicts the oldest ones. c.mu is held.
func (c *rangeCache) add(r *byteRange) {
	c.ranges = append(c.ranges, r)
	kept, bytes := 0, int64(0)
	for _, r := range slices.Backward(c.ranges) {
		if r.done != nil {
			bytes += r.end - r.start
		}
		if kept == maxRanges || bytes > maxRangeBytes {
			break
		}
		kept++
	}
	c.ranges = slices.Delete(c.ranges, 0, len(c.ranges)-kept)
}

// passed notes that a large body was read, so that read-ahead continues behind it.
func (c *rangeCache) passed(object string, b Body) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.add(&byteRange{object: object, start: b.Offset, end: b.end()})
}

func (c *rangeCache) forget(object string) {
	c.remove(func(r *byteRange) bool { return r.object == object })
}

func (c *rangeCache) remove(match func(*byteRange) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ranges = slices.DeleteFunc(c.ranges, match)
}
