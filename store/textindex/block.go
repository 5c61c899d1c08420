package textindex

import (
	"encoding/binary"
	"slices"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// section is a part of a block that is read by itself.
type section byte

const (
	sectionMessages    section = 'm' // which messages the block is about
	sectionHeader      section = 'h' // words of what TEXT looks at and BODY does not
	sectionBody        section = 'b' // words of what BODY looks at
	sectionAttachments section = 'a' // words of attached documents
	sectionFields      section = '0' // and the next: the values of indexedFields and attachmentField, one section each
)

// indexedFields are the header fields in which clients search. Their texts are kept as they are.
var indexedFields = [...]string{"subject", "from", "to", "cc", "bcc"}

const (
	// attachmentField has the texts of attached documents as its values. Extracting them again for
	// each search for a phrase would take too long.
	attachmentField = len(indexedFields)
	numFields       = attachmentField + 1
)

var allSections = func() []section {
	all := []section{sectionMessages, sectionHeader, sectionBody, sectionAttachments}
	for i := range numFields {
		all = append(all, sectionFields+section(i))
	}
	return all
}()

const (
	// maxBlockBytes is from where on a block takes no more messages, in memory while it is made.
	maxBlockBytes = 8 << 20
	// maxMessageBytes is what the words of one message may take. One with more, such as a list of random numbers, is read by each search.
	maxMessageBytes = 2 << 20
	// maxFieldBytes is the same for the values of a header field.
	maxFieldBytes = 4 << 10
)

// block is what the index knows of up to maxMessages successive messages of a mailbox, while it is made.
type block struct {
	uids        []store.UID
	bytes       []int64 // raw, of each message
	open        places  // the messages that each search must read
	deferred    places  // those of them whose bodies were unavailable: see deferred.go
	header      collected
	body        collected
	attachments collected
	fields      [][]string // numFields for each message: its values; nil: not known
	textBytes   int        // of the values of attachmentField
}

func (b *block) full() bool {
	return len(b.uids) == maxMessages || b.wordBytes() >= maxBlockBytes
}

// vocabularies returns the block's words in the order in which a message adds to them.
func (b *block) vocabularies() [3]*collected {
	return [...]*collected{&b.attachments, &b.header, &b.body}
}

func (b *block) wordBytes() int {
	return b.header.bytes + b.body.bytes + b.attachments.bytes + b.textBytes
}

func (b *block) setValues(place, field int, values []string) {
	if b.fields[place*numFields+field] = values; field == attachmentField {
		b.textBytes += textBytes(values)
	}
}

// reset empties the block, and keeps its memory.
func (b *block) reset() {
	clear(b.fields)
	b.uids, b.bytes, b.open, b.fields = b.uids[:0], b.bytes[:0], places{}, b.fields[:0]
	b.deferred, b.textBytes = places{}, 0
	b.header.reset()
	b.body.reset()
	b.attachments.reset()
}

// addMessage appends a message without words, and returns its place.
func (b *block) addMessage(uid store.UID, bytes int64) int {
	b.uids, b.bytes = append(b.uids, uid), append(b.bytes, bytes)
	b.fields = append(b.fields, make([][]string, numFields)...)
	return len(b.uids) - 1
}

// appendSection appends a section as it is stored, before compression.
func (b *block) appendSection(raw []byte, sec section) []byte {
	switch sec {
	case sectionMessages:
		return b.appendMessages(raw)
	case sectionHeader:
		return b.header.encode(raw, b.open)
	case sectionBody:
		return b.body.encode(raw, b.open)
	case sectionAttachments:
		return b.attachments.encode(raw, places{})
	}
	for place := range b.uids {
		raw = appendValues(raw, b.fields[place*numFields+int(sec-sectionFields)])
	}
	return raw
}

func (b *block) appendMessages(raw []byte) []byte {
	raw = binary.AppendUvarint(raw, uint64(len(b.uids)))
	before := store.UID(0)
	for i, uid := range b.uids {
		raw = binary.AppendUvarint(raw, uint64(uid-before))
		raw = binary.AppendUvarint(raw, uint64(max(b.bytes[i], 0)))
		before = uid
	}
	raw = binary.AppendUvarint(b.open.append(raw), uint64(b.wordBytes()))
	if b.deferred != (places{}) {
		raw = b.deferred.append(raw)
	}
	return raw
}

// listed are the messages of a stored block.
type listed struct {
	uids  []store.UID
	bytes []int64
	open  places
	// wordBytes was charged for the words. Older versions neither write nor read it; their blocks
	// count as full.
	wordBytes int
	// deferred is not written if it is empty. Older versions ignore it, and so leave these messages
	// to each search for good.
	deferred places
}

// below returns the UID after that of the last message.
func (l listed) below() store.UID { return l.uids[len(l.uids)-1] + 1 }

func readMessages(raw []byte) (l listed, err error) {
	n, k := binary.Uvarint(raw)
	if k <= 0 || n == 0 || n > maxMessages {
		return l, errDamaged
	}
	raw = raw[k:]
	uid := uint64(0)
	for range n {
		step, k := binary.Uvarint(raw)
		if k <= 0 {
			return l, errDamaged
		}
		size, m := binary.Uvarint(raw[k:])
		if uid += step; m <= 0 || step == 0 || uid > 1<<32-1 {
			return l, errDamaged
		}
		l.uids, l.bytes, raw = append(l.uids, store.UID(uid)), append(l.bytes, int64(size)), raw[k+m:]
	}
	l.open, raw, err = cutPlaces(raw)
	l.wordBytes = maxBlockBytes
	if n, k := binary.Uvarint(raw); k > 0 {
		l.wordBytes = int(min(n, maxBlockBytes))
		if len(raw) > k && err == nil {
			l.deferred, _, err = cutPlaces(raw[k:])
		}
	}
	return l, err
}

// appendValues writes the values of a field: their number and one more, and each with its length; 0: they are not known.
func appendValues(b []byte, values []string) []byte {
	if values == nil {
		return append(b, 0)
	}
	b = binary.AppendUvarint(b, uint64(len(values)+1))
	for _, v := range values {
		b = binary.AppendUvarint(b, uint64(len(v)))
		b = append(b, v...)
	}
	return b
}

// cutValues reads what appendValues wrote.
func cutValues(b []byte) (values []string, known bool, rest []byte, err error) {
	n, k := binary.Uvarint(b)
	if k <= 0 || n > uint64(len(b)) {
		return nil, false, nil, errDamaged
	}
	b = b[k:]
	for range int(n) - 1 {
		length, k := binary.Uvarint(b)
		if k <= 0 || length > uint64(len(b)-k) {
			return nil, false, nil, errDamaged
		}
		values = append(values, string(b[k:k+int(length)]))
		b = b[k+int(length):]
	}
	return values, n > 0, b, nil
}

// fieldValues are the texts that a search in a header field looks at, by FoldCase; nil: too many.
func fieldValues(name string, raw []string) []string {
	out, n := []string{}, 0
	for _, r := range raw {
		for _, v := range mime.SearchedValues(name, r) {
			if n += len(v); n > maxFieldBytes {
				return nil
			}
			out = append(out, mime.FoldCase(v))
		}
	}
	return slices.Clip(out)
}
