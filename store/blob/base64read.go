package blob

import (
	"encoding/binary"
	"errors"

	"github.com/segmentio/asm/base64"
)

var errBase64Frame = errors.New("the table of a base64 frame does not match its content")

// expandBase64Frame undoes appendBase64Frame. It fills raw, which has the frame's raw length.
func expandBase64Frame(raw, stored []byte) error {
	runs, plain, compressed, err := parseBase64Frame(stored, len(raw))
	if err != nil {
		return err
	}
	size := restBytes(runs, len(raw))
	scratch := takeBuffer(size)
	defer returnBuffer(scratch)
	rest, err := expandZstd(*scratch, compressed)
	if err != nil {
		return err
	}
	if len(rest) != size {
		return errBase64Frame
	}
	done := 0
	for _, r := range runs {
		rest = rest[copy(raw[done:r.offset], rest):]
		from := &rest
		if r.plain {
			from = &plain
		}
		encodeLines(raw[r.offset:r.end()], (*from)[:r.decodedBytes()], r)
		*from, done = (*from)[r.decodedBytes():], r.end()
	}
	copy(raw[done:], rest)
	return nil
}

// parseBase64Frame splits a stored frame into its three sections. The runs that it returns lie
// within rawBytes, in order, and plain has exactly the bytes that they need.
func parseBase64Frame(stored []byte, rawBytes int) (runs []run, plain, compressed []byte, err error) {
	if len(stored) < 2 {
		return nil, nil, nil, errBase64Frame
	}
	count := int(binary.LittleEndian.Uint16(stored[len(stored)-2:]))
	table := len(stored) - 2 - count*runEntryBytes
	if table < 0 {
		return nil, nil, nil, errBase64Frame
	}
	runs = make([]run, count)
	done, plainBytes := 0, 0
	for i := range runs {
		entry := stored[table+i*runEntryBytes:]
		lines := binary.LittleEndian.Uint16(entry[6:])
		r := run{offset: int(min(binary.LittleEndian.Uint32(entry), FrameBytes)), width: int(binary.LittleEndian.Uint16(entry[4:])),
			lines: int(lines &^ runPlain), plain: lines&runPlain != 0}
		if r.offset < done || r.chars() > maxRunChars || r.chars()%4 != 0 || r.end() > rawBytes {
			return nil, nil, nil, errBase64Frame
		}
		if r.plain {
			plainBytes += r.decodedBytes()
		}
		runs[i], done = r, r.end()
	}
	if plainBytes > table {
		return nil, nil, nil, errBase64Frame
	}
	return runs, stored[:plainBytes], stored[plainBytes:table], nil
}

// restBytes returns how long the compressed section of a frame must be once it is decompressed.
func restBytes(runs []run, rawBytes int) int {
	for _, r := range runs {
		rawBytes -= r.end() - r.offset
		if !r.plain {
			rawBytes += r.decodedBytes()
		}
	}
	return rawBytes
}

// encodeLines fills text with the lines of a run. Encoding is fastest in one piece, so it encodes
// into the end of text, and then moves each line forward to its place.
func encodeLines(text, decoded []byte, r run) {
	chars := text[2*r.lines:]
	base64.StdEncoding.Encode(chars, decoded)
	for range r.lines {
		copy(text, chars[:r.width])
		text[r.width], text[r.width+1] = '\r', '\n'
		text, chars = text[r.width+2:], chars[r.width:]
	}
}
