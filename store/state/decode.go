package state

import (
	"slices"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store/storepb"
)

// Whoever opens a folder reads thousands of entries and emails, and to decode them is most of the work. These decoders know the fields that programs
// write, and leave a record with anything else in it to the general one. They make many records at once, since each allocation costs as much as its
// decoding.

// slab makes records, each time twice as many at once, up to mostTogether: all of them stay in memory as long as one does.
type slab[T any] struct {
	free []T
	made int
}

const mostTogether = 32

func (s *slab[T]) next() *T {
	if len(s.free) == 0 {
		s.made = min(2*s.made+1, mostTogether)
		s.free = make([]T, s.made)
	}
	v := &s.free[0]
	s.free = s.free[1:]
	return v
}

// entryDecoder decodes entries.
type entryDecoder struct {
	slab slab[storepb.Entry]
	// scratch, if set, receives every entry: for a caller that keeps nothing of it but the keywords.
	scratch *storepb.Entry
}

func (d *entryDecoder) decode(raw []byte) (*storepb.Entry, error) {
	e := d.scratch
	if e == nil {
		e = d.slab.next()
	} else {
		*e = storepb.Entry{}
	}
	if readEntry(raw, e) {
		return e, nil
	}
	e = &storepb.Entry{}
	return e, proto.Unmarshal(raw, e)
}

// readEntry reads a record into an empty one; false: it is not one of those that programs write.
func readEntry(raw []byte, e *storepb.Entry) bool {
	for len(raw) > 0 {
		tag := raw[0]
		if tag == tagKeywords {
			s, n := protowire.ConsumeBytes(raw[1:])
			if n < 0 || !utf8.Valid(s) {
				return false
			}
			e.Keywords = append(e.Keywords, string(s))
			raw = raw[1+n:]
			continue
		}
		v, n := protowire.ConsumeVarint(raw[1:])
		if n < 0 {
			return false
		}
		switch tag {
		case tagEmail:
			e.Email = v
		case tagModSeq:
			e.Modseq = v
		case tagFlags:
			e.Flags = uint32(v)
		case 5 << 3:
			e.InternalDateUnix = int64(v)
		case 6 << 3:
			e.InternalDateZone = int32(v)
		case 7 << 3:
			e.RawBytes = int64(v)
		case 8 << 3:
			e.SaveDateUnixMs = int64(v)
		default:
			return false
		}
		raw = raw[1+n:]
	}
	return true
}

// decodeKeywords decodes the keywords of an encoded entry.
func decodeKeywords(raw []byte) (keywords []string, ok bool) {
	if len(raw) == 0 {
		return nil, true
	}
	var e storepb.Entry
	if _, rest := cutKeywords(raw); len(rest) > 0 || !readEntry(raw, &e) {
		return nil, false
	}
	return slices.Clip(e.Keywords), true
}

func encodeKeywords(keywords []string) (raw []byte) {
	for _, k := range keywords {
		raw = protowire.AppendString(append(raw, tagKeywords), k)
	}
	return raw
}

// emailDecoder decodes emails.
type emailDecoder struct {
	slab slab[storepb.Email]
	free []byte // for what they hold
	made int
}

// mostText is how much room for bytes of emails is made at once.
const mostText = 32 << 10

func (d *emailDecoder) decode(raw []byte) (*storepb.Email, error) {
	if len(d.free) < len(raw) {
		d.made = max(min(2*d.made, mostText), len(raw))
		d.free = make([]byte, d.made)
	}
	own := d.free[:copy(d.free, raw)]
	d.free = d.free[len(own):]
	e := d.slab.next()
	if readEmail(own, e) {
		return e, nil
	}
	e = &storepb.Email{}
	return e, proto.Unmarshal(raw, e)
}

// readEmail is readEntry for emails, which keep parts of raw.
func readEmail(raw []byte, e *storepb.Email) bool {
	for len(raw) > 0 {
		tag := raw[0]
		if tag&7 == byte(protowire.BytesType) {
			b, n := protowire.ConsumeBytes(raw[1:])
			if n < 0 {
				return false
			}
			switch tag >> 3 {
			case 1:
				e.BodyId = b[:len(b):len(b)]
			case 5:
				e.Summary = b[:len(b):len(b)]
			case 6:
				e.QueueId = string(b)
			case 8:
				e.EnvelopeFrom = string(b)
			case 10:
				e.Pop3Uidl = string(b)
			default:
				return false
			}
			if tag >= 6<<3 && !utf8.Valid(b) {
				return false
			}
			raw = raw[1+n:]
			continue
		}
		v, n := protowire.ConsumeVarint(raw[1:])
		if n < 0 {
			return false
		}
		switch tag {
		case 2 << 3:
			e.RawBytes = int64(v)
		case 3 << 3:
			e.EncodedBytes = int64(v)
		case 4 << 3:
			e.Inline = v != 0
		case 7 << 3:
			e.ReceivedUnixMs = int64(v)
		default:
			return false
		}
		raw = raw[1+n:]
	}
	return true
}
