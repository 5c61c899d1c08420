package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
)

// bbolt has a checksum for its two meta pages only, and follows whatever the others say: one wrong bit there has it run in a circle, overflow its stack,
// leave out entries, or write over a page that is in use. Its own check does the same, so the pages are gone through here before it sees them.

// The layout of bbolt's file, version 2. Numbers are in the machine's order.
const (
	boltHeaderBytes  = 16 // of a page: id (8), kind (2), elements (2), further pages (4)
	boltElementBytes = 16 // of a branch: place (4), key's size (4), page (8); of a leaf: flags (4), place (4), key's size (4), value's size (4)
	boltBucketBytes  = 16 // root page (8), sequence (8); without a root page, a leaf follows
	boltMetaBytes    = 64 // magic (4), version (4), page size (4), flags (4), root bucket (16), free list (8), pages (8), transaction (8), checksum (8)

	boltBranch, boltLeaf, boltFreeList = 0x01, 0x02, 0x10
	boltIsBucket                       = 0x01
	boltManyFree                       = 0xffff // as the number of elements: the first one has it
)

var native = binary.NativeEndian

type boltMeta struct{ pageSize, root, freeList, pages, transaction uint64 }

// boltFile is a file that is being checked.
type boltFile struct {
	io.ReaderAt
	boltMeta
	taken []bool // for each page: something has led to it
}

// checkBoltPages says ErrRot where the pages of a file are not a tree as bbolt writes one. A file without a meta page is left to bbolt.
func checkBoltPages(path string) error {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close()
	meta, ok := newestBoltMeta(file)
	if !ok {
		return nil
	}
	f := &boltFile{file, meta, make([]bool, meta.pages)}
	if err := f.checkFreeList(); err != nil {
		return err
	}
	return f.checkTree(meta.root, true)
}

func newestBoltMeta(file io.ReaderAt) (boltMeta, bool) {
	first, ok := readBoltMeta(file, 0)
	if !ok {
		return readBoltMeta(file, uint64(os.Getpagesize()))
	}
	if second, ok := readBoltMeta(file, first.pageSize); ok && second.transaction > first.transaction {
		return second, true
	}
	return first, true
}

func readBoltMeta(file io.ReaderAt, at uint64) (boltMeta, bool) {
	raw := make([]byte, boltMetaBytes)
	_, err := file.ReadAt(raw, int64(at+boltHeaderBytes))
	sum := fnv.New64a()
	sum.Write(raw[:56])
	meta := boltMeta{uint64(native.Uint32(raw[8:])), native.Uint64(raw[16:]), native.Uint64(raw[32:]), native.Uint64(raw[40:]), native.Uint64(raw[48:])}
	return meta, err == nil && sum.Sum64() == native.Uint64(raw[56:])
}

func badPage(id uint64, what string) error {
	return fmt.Errorf("page %d of the log's file %s: %w", id, what, ErrRot)
}

// take sees to it that no page serves two ends. The first two are the meta pages.
func (f *boltFile) take(id uint64) error {
	if id < 2 || id >= f.pages || f.taken[id] {
		return badPage(id, "is missing or used twice")
	}
	f.taken[id] = true
	return nil
}

// page takes and reads a page with its further pages.
func (f *boltFile) page(id uint64) ([]byte, error) {
	var raw []byte
	for next, last := id, id; next <= last; next++ {
		if err := f.take(next); err != nil {
			return nil, err
		}
		raw = append(raw, make([]byte, f.pageSize)...)
		if _, err := f.ReadAt(raw[(next-id)*f.pageSize:], int64(next*f.pageSize)); err == io.EOF {
			return nil, badPage(next, "is cut off")
		} else if err != nil {
			return nil, fmt.Errorf("read the log's file: %w", err)
		}
		if native.Uint64(raw) != id {
			return nil, badPage(id, "has the wrong page number in its header")
		}
		last = id + uint64(native.Uint32(raw[12:]))
	}
	return raw, nil
}

func (f *boltFile) checkFreeList() error {
	raw, err := f.page(f.freeList)
	if err != nil {
		return err
	}
	count, ids := uint64(native.Uint16(raw[10:])), raw[boltHeaderBytes:]
	if count == boltManyFree {
		count, ids = native.Uint64(ids), ids[8:]
	}
	if native.Uint16(raw[8:]) != boltFreeList || count > uint64(len(ids)/8) {
		return badPage(f.freeList, "is not a free list")
	}
	for i := range count {
		if err := f.take(native.Uint64(ids[8*i:])); err != nil {
			return err
		}
	}
	return nil
}

func (f *boltFile) checkTree(id uint64, isRoot bool) error {
	raw, err := f.page(id)
	if err != nil {
		return err
	}
	return f.checkNode(id, raw, isRoot)
}

// checkNode goes through a branch or a leaf. Its keys rise, and follow its elements with their values, without a gap.
func (f *boltFile) checkNode(id uint64, raw []byte, isRoot bool) error {
	kind, count := native.Uint16(raw[8:]), uint64(native.Uint16(raw[10:]))
	next := boltHeaderBytes + count*boltElementBytes
	if kind != boltBranch && kind != boltLeaf || count == 0 && (kind == boltBranch || !isRoot) || next > uint64(len(raw)) {
		return badPage(id, "is neither a branch nor a leaf")
	}
	var before []byte
	for i := range count {
		at := boltHeaderBytes + i*boltElementBytes
		e := readBoltElement(raw[at:], kind)
		if at+e.place != next || next+e.keyBytes+e.valueBytes > uint64(len(raw)) {
			return badPage(id, "has an element outside its bounds")
		}
		key, value := raw[next:][:e.keyBytes], raw[next+e.keyBytes:][:e.valueBytes]
		if bytes.Compare(before, key) >= 0 {
			return badPage(id, "has keys out of order")
		}
		before, next = key, next+e.keyBytes+e.valueBytes
		if err := f.checkBelow(id, kind, e, value); err != nil {
			return err
		}
	}
	return nil
}

type boltElement struct{ flags, place, keyBytes, valueBytes, child uint64 }

func readBoltElement(raw []byte, kind uint16) boltElement {
	word := func(i int) uint64 { return uint64(native.Uint32(raw[4*i:])) }
	if kind == boltBranch {
		return boltElement{place: word(0), keyBytes: word(1), child: native.Uint64(raw[8:])}
	}
	return boltElement{flags: word(0), place: word(1), keyBytes: word(2), valueBytes: word(3)}
}

// checkBelow follows an element that leads to a page or holds a bucket.
func (f *boltFile) checkBelow(id uint64, kind uint16, e boltElement, value []byte) error {
	switch {
	case kind == boltBranch:
		return f.checkTree(e.child, false)
	case e.flags&boltIsBucket == 0:
		return nil
	case len(value) == boltBucketBytes:
		return f.checkTree(native.Uint64(value), true)
	case len(value) >= boltBucketBytes+boltHeaderBytes && native.Uint64(value) == 0:
		return f.checkNode(id, value[boltBucketBytes:], true)
	}
	return badPage(id, "has an invalid bucket")
}
