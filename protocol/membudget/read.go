package membudget

import (
	"bytes"
	"io"
)

// ReadAll is io.ReadAll that grows the lease as the bytes arrive. On success the lease has grown
// by the length of the result.
func (l *Lease) ReadAll(r io.Reader) ([]byte, error) {
	const firstChunk, largestChunk = 2 << 10, 256 << 10
	var chunks [][]byte
	var reserved, length int64
	defer func() { l.Shrink(reserved) }()
	for size := int64(firstChunk); ; size = min(2*size, largestChunk) {
		if err := l.Grow(size); err != nil {
			return nil, err
		}
		reserved += size
		chunk, err := fill(r, make([]byte, size))
		chunks, length = append(chunks, chunk), length+int64(len(chunk))
		if err == io.EOF {
			break
		} else if err != nil {
			return nil, err
		}
	}
	if err := l.Grow(length); err != nil {
		return nil, err
	}
	return bytes.Join(chunks, nil), nil
}

// fill differs from io.ReadFull in that the end of r cannot be mistaken for r's own
// io.ErrUnexpectedEOF.
func fill(r io.Reader, b []byte) (_ []byte, err error) {
	var n int
	for n < len(b) && err == nil {
		var more int
		more, err = r.Read(b[n:])
		n += more
	}
	return b[:n], err
}

// JSON describes a JSON text by what decoding it costs.
type JSON struct {
	Bytes   int64
	Values  int64 // members of all arrays and objects; an empty one counts as if it had one
	Objects int64
}

// MeasureJSON scans a JSON text, which need not be valid.
func MeasureJSON(raw []byte) JSON {
	j, inString := JSON{Bytes: int64(len(raw))}, false
	for i := 0; i < len(raw); i++ {
		switch c := raw[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{':
			j.Objects++
			j.Values++
		case c == '[' || c == ',':
			j.Values++
		}
	}
	return j
}

// DecodedBytes estimates the memory of the text once it is decoded into maps and slices. The
// smallest map takes some 350 bytes, although its text may have only five.
func (j JSON) DecodedBytes() int64 { return j.Bytes + 80*j.Values + 300*j.Objects }
