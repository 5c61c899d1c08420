package sortkey

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/quorumail/quorumail/store"
)

const (
	// A builder remembers the keys of so many header values of up to this size. Senders,
	// recipients and subjects repeat, and decoding one costs more than looking it up.
	maxRemembered      = 1 << 13
	maxRememberedBytes = 512
)

// builder collects the keys of emails, by ascending id, for a new column.
type builder struct {
	field           *Field
	rows            column           // its texts are not sorted, and may repeat
	remembered      map[string]int64 // indexes in rows.texts, by header value
	rememberedBytes int64
}

func (b *builder) add(id store.EmailID, header string) {
	b.rows.ids, b.rows.values = append(b.rows.ids, id), append(b.rows.values, b.valueOf(header))
}

func (b *builder) valueOf(header string) int64 {
	if b.field.Text == nil {
		if n, ok := b.field.Number(header); ok {
			return n
		}
		return NoNumber
	}
	if index, ok := b.remembered[header]; ok {
		return index
	}
	index := b.rows.texts.add([]byte(b.field.Text(header)))
	if len(header) <= maxRememberedBytes {
		if b.remembered == nil || len(b.remembered) == maxRemembered {
			b.remembered, b.rememberedBytes = make(map[string]int64, len(b.remembered)), 0
		}
		const entryBytes = 64
		b.remembered[header] = index
		b.rememberedBytes += entryBytes + int64(len(header))
	}
	return index
}

// sizeBytes is the memory of the builder and of finishing its column.
func (b *builder) sizeBytes() int64 {
	const sortBytes = 24 // a sortedText and a rank
	return 2*b.rows.sizeBytes() + sortBytes*int64(b.rows.texts.len()) + b.rememberedBytes
}

// finish sorts the texts and returns the column.
func (b *builder) finish() *column {
	unsorted := &b.rows.texts
	list := make([]sortedText, unsorted.len())
	for i := range list {
		list[i].index = uint32(i)
	}
	sortTexts(unsorted, list, 0)
	c := &column{ids: slices.Clone(b.rows.ids), values: slices.Clone(b.rows.values), texts: newTexts(len(list), len(unsorted.data))}
	ranks, rank := make([]int64, len(list)), int64(-1)
	for _, s := range list {
		if text := unsorted.at(int(s.index)); rank < 0 || !bytes.Equal(text, c.texts.at(int(rank))) {
			rank = c.texts.add(text)
		}
		ranks[s.index] = rank
	}
	if len(ranks) > 0 {
		for row, index := range c.values {
			c.values[row] = ranks[index]
		}
	}
	return c
}

// sortedText is a text while it is being sorted.
type sortedText struct {
	// word has wordBytes bytes of the text, padded with zeros, and then how many of them exist.
	word  uint64
	index uint32
}

const wordBytes = 7

// sortTexts sorts texts whose first offset bytes are equal. It compares a word at a time, so a
// common prefix is read once for each text, not once for each comparison.
func sortTexts(t *texts, list []sortedText, offset int) {
	for i := range list {
		var word [8]byte
		word[wordBytes] = byte(copy(word[:wordBytes], t.at(int(list[i].index))[offset:]))
		list[i].word = binary.BigEndian.Uint64(word[:])
	}
	slices.SortFunc(list, func(a, b sortedText) int { return cmp.Compare(a.word, b.word) })
	for len(list) > 0 {
		equal := 1
		for equal < len(list) && list[equal].word == list[0].word {
			equal++
		}
		if equal > 1 && byte(list[0].word) == wordBytes {
			sortTexts(t, list[:equal], offset+wordBytes)
		}
		list = list[equal:]
	}
}
