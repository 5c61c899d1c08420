package kv

import (
	"bytes"
	"errors"
	"slices"
	"strings"
)

// What a combined batch remembers is bounded, in keys and in bytes: one that changes a whole mailbox must not be kept twice in memory, and one that
// reads thousands of large values not at all.
const (
	maxRemembered      = 8192
	maxRememberedBytes = 4 << 20
)

// Combine makes a batch that remembers what it read and what was written to it: a key that is read again costs no search, and one that is
// written again reaches the store once. It is for batches of many small changes to the same few keys. The result is as if every call
// had gone to b, which the new batch owns.
func Combine(b Batch) Batch { return (&Memory{}).Combine(b) }

// combined is the Batch of Combine.
type combined struct {
	b      Batch
	memory *Memory // does not change before the commit
	forgot bool    // of lacks keys that were changed: the memory may be wrong about them
	of     map[string]*pending
	dirty  []*pending // the changes that b has not been told of; each key once
	n      int        // bytes of pending changes
	held   int        // bytes of of
}

// pending is what a combined batch knows of a key.
type pending struct {
	key     string
	value   []byte // never changed in place
	present bool
	dirty   bool // b has not been told
	read    bool // by Get
}

func (c *combined) Get(key []byte) ([]byte, error) {
	p := c.known(key)
	if p == nil {
		var err error
		if p, err = c.fetch(key); err != nil {
			return nil, err
		}
	}
	p.read = true
	if !p.present {
		return nil, ErrNotFound
	}
	return bytes.Clone(p.value), nil
}

// fetch reads a key that is not known, and remembers it.
func (c *combined) fetch(key []byte) (*pending, error) {
	if err := c.bound(); err != nil {
		return nil, err
	}
	value, err := c.b.Get(key)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return nil, err
	}
	p := &pending{key: string(key), value: value, present: err == nil}
	c.of[p.key] = p
	c.held += len(key) + len(value)
	return p, nil
}

func (c *combined) Has(key []byte) (bool, error) {
	if p := c.known(key); p != nil {
		return p.present, nil
	}
	return c.b.Has(key)
}

func (c *combined) Set(key, value []byte) error {
	if err := checkSet(key, value, c.Len()); err != nil {
		return err
	}
	return c.put(key, pending{value: append([]byte{}, value...), present: true, dirty: true})
}

func (c *combined) Delete(key []byte) error {
	if err := checkSet(key, nil, c.Len()); err != nil {
		return err
	}
	return c.put(key, pending{dirty: true})
}

func (c *combined) put(key []byte, next pending) error {
	if err := c.bound(); err != nil {
		return err
	}
	old := c.of[string(key)]
	if old == nil {
		old = &pending{key: string(key)}
		c.of[old.key] = old
		c.held += len(key)
	}
	c.held += len(next.value) - len(old.value)
	if old.dirty {
		c.n -= len(key) + len(old.value)
	} else {
		c.dirty = append(c.dirty, old)
	}
	next.key, next.read = old.key, old.read
	*old = next
	c.n += len(key) + len(next.value)
	return nil
}

// bound forgets everything when too much is remembered; b knows it then.
func (c *combined) bound() error {
	if len(c.of) < maxRemembered && c.held < maxRememberedBytes {
		return nil
	}
	if err := c.handOver(); err != nil {
		return err
	}
	clear(c.of)
	c.held, c.forgot = 0, true
	return nil
}

// fewKeys are deleted one by one instead of as a range. Pebble sorts all deleted ranges of a batch or
// a memtable again when it is read after each new one, so their cost is quadratic.
const fewKeys = 1024

// deleteFew deletes the keys of a range if they are few, and reports whether it did.
func (c *combined) deleteFew(lower, upper []byte) (deleted bool, err error) {
	if err := checkRange(lower, upper); err != nil {
		return false, err
	}
	it, err := c.Iter(lower, upper)
	if err != nil {
		return false, err
	}
	var keys [][]byte
	for ok := it.First(); ok && len(keys) <= fewKeys; ok = it.Next() {
		keys = append(keys, bytes.Clone(it.Key()))
	}
	if err := errors.Join(it.Err(), it.Close()); err != nil || len(keys) > fewKeys {
		return false, err
	}
	for _, k := range keys {
		if err := c.Delete(k); err != nil {
			return false, err
		}
	}
	return true, nil
}

// DeleteRange forgets what it removes. The look at the range hands over what was changed before.
func (c *combined) DeleteRange(lower, upper []byte) error {
	if deleted, err := c.deleteFew(lower, upper); deleted || err != nil {
		return err
	}
	if err := c.b.DeleteRange(lower, upper); err != nil {
		return err
	}
	c.forget(lower, upper)
	return nil
}

// forget drops what is known of the keys of a range, which b knows better from then on.
func (c *combined) forget(lower, upper []byte) {
	c.forgot = true
	for k, p := range c.of {
		if k >= string(lower) && k < string(upper) {
			c.held -= len(k) + len(p.value)
			delete(c.of, k)
		}
	}
}

// Bulk is the way for thousands of changes to keys of [lower, upper) that will hardly be looked at again in the same batch: what it returns
// keeps no memory of them, which costs more than the changes. It is b itself if that is not combined, and is to be used for these keys alone, until b is
// used again.
func Bulk(b Batch, lower, upper []byte) (Batch, error) {
	c, ok := b.(*combined)
	if !ok {
		return b, nil
	}
	if err := c.handOver(); err != nil {
		return nil, err
	}
	c.forget(lower, upper)
	return c.b, nil
}

// Iter walks b, which must know all changes for that.
func (c *combined) Iter(lower, upper []byte) (Iterator, error) {
	if err := c.handOver(); err != nil {
		return nil, err
	}
	return c.b.Iter(lower, upper)
}

// handOver passes the changes to b in key order. Pebble then inserts a run of adjacent keys, such as
// those of consecutive messages, with one search of its memtable. Each key occurs once, so the order
// does not change the result.
func (c *combined) handOver() error {
	slices.SortFunc(c.dirty, func(a, b *pending) int { return strings.Compare(a.key, b.key) })
	var key []byte
	for i, p := range c.dirty {
		key = append(key[:0], p.key...)
		var err error
		if p.present {
			err = c.b.Set(key, p.value)
		} else {
			err = c.b.Delete(key)
		}
		if err != nil {
			c.dirty = c.dirty[i:]
			return err
		}
		p.dirty = false
	}
	clear(c.dirty) // or it would keep values that bound has dropped
	c.dirty, c.n = c.dirty[:0], 0
	return nil
}

func (c *combined) Len() int     { return c.b.Len() + c.n }
func (c *combined) Close() error { return c.b.Close() }

func (c *combined) Commit(sync bool) error {
	if err := c.handOver(); err != nil {
		return err
	}
	if err := c.b.Commit(sync); err != nil {
		clear(c.memory.of) // who knows
		return err
	}
	c.memory.learn(c)
	return nil
}
