package admin

import (
	"bytes"
	"io"

	"github.com/quorumail/quorumail/protocol/membudget"
)

// freeBytes is up to which size a request is decoded without the memory budget, so that
// administrators can work on a node that is short of memory.
const freeBytes = 2 << 10

// readWithin reads a request, and reserves the memory for decoding it and for working on it. The
// bulk of a large request is a list or a message in base64, which its method decodes and parses.
func readWithin(lease *membudget.Lease, body io.Reader) ([]byte, error) {
	head, err := io.ReadAll(io.LimitReader(body, freeBytes))
	if err != nil || len(head) < freeBytes {
		return head, err
	}
	raw, err := lease.ReadAll(io.MultiReader(bytes.NewReader(head), body))
	if err != nil {
		return nil, err
	}
	scratch, size := lease.Scratch(), membudget.MeasureJSON(raw)
	if err := scratch.Need(4 * size.Bytes); err != nil {
		return nil, err
	}
	return raw, lease.Grow(size.DecodedBytes() - size.Bytes)
}
