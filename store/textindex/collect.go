package textindex

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"math/rand/v2"
	"slices"
	"unicode/utf8"

	"github.com/quorumail/quorumail/protocol/mime"
)

// collected holds the distinct words of a block while it is built. Every word of every message is
// looked up here, so it is a hash table of its own: it has no pointers, allocates nothing per word,
// and is reused for the next block.
type collected struct {
	slots []uint32 // open addressing; 0, or bits of the hash above an index into words plus one
	words []word
	text  []byte   // the words, each followed by a zero byte
	sets  []places // of the words that are in several messages
	bytes int      // charged for the words: see wordBytes

	// While recording, add appends each word to recorded once for a message, with a zero byte.
	recording bool
	recorded  []byte

	// Senders choose the words, so the hash has random keys.
	seed maphash.Seed
	keys [2]uint64

	prefetched uint32 // keeps the compiler from removing the loads of prefetch
}

// word is an entry of collected.
type word struct {
	head   uint64 // the first eight bytes
	offset uint32 // in text
	set    uint32 // index into sets plus one; 0: the word is only in the message at place
	plain  uint32 // index plus one of the word without its accents; 0: there is no such other word
	size   uint16
	place  uint8 // of the message in which the word was last seen
	accent bool  // folding away the accents changes the word
}

const (
	// wordBytes is charged for a word besides its letters. It covers the word's entry, slot and set.
	wordBytes = 96
	// indexMask selects the index in a slot. maxBlockBytes keeps the words far below it.
	indexMask     = 1<<22 - 1
	minSlots      = 1 << 10
	prefetchSlots = 1 << 17
)

// reset empties c. It keeps room for as many words as c had.
func (c *collected) reset() {
	n := min(len(c.slots), max(minSlots, 2<<bits.Len(uint(len(c.words)))))
	c.slots, c.words, c.text, c.sets, c.bytes = c.slots[:n], c.words[:0], c.text[:0], c.sets[:0], 0
	clear(c.slots)
}

// add notes that a word is in the message at a place. It returns the bytes that were charged.
func (c *collected) add(text []byte, place int) int {
	i, isNew := c.intern(text, uint8(place))
	if !isNew && c.words[i].place == uint8(place) {
		return 0
	}
	if c.recording {
		c.recorded = append(append(c.recorded, text...), 0)
	}
	if !isNew {
		c.mark(i, uint8(place))
		return 0
	}
	if len(text) > 8 && !isASCII(text[8:]) || c.words[i].head&highBits != 0 {
		c.addPlain(i, text, uint8(place))
	}
	c.bytes += len(text) + wordBytes
	return len(text) + wordBytes
}

// prefetch loads the slots of words into the CPU's cache. In a large table most lookups miss the
// cache; here the CPU waits for many slots at once.
func (c *collected) prefetch(words [][]byte) {
	if len(c.slots) < prefetchSlots {
		return
	}
	var hashes [2 * batchWords]uint32
	words = words[:min(len(words), len(hashes))]
	for i, w := range words {
		_, hashes[i] = c.hash(w)
	}
	sum, mask := uint32(0), uint32(len(c.slots)-1)
	for _, hash := range hashes[:len(words)] {
		sum += c.slots[hash&mask]
	}
	c.prefetched = sum
}

// addPlain links a new word to its form without accents.
func (c *collected) addPlain(i uint32, text []byte, place uint8) {
	folded := mime.FoldText(string(text))
	if folded == string(text) {
		return
	}
	c.words[i].accent = true
	if folded == "" { // marks without a letter
		return
	}
	plain, _ := c.intern([]byte(folded), place)
	c.words[i].plain = plain + 1
	c.markOne(plain, place)
}

// mark notes that a known word, and with it the word without accents, is in one more message.
func (c *collected) mark(i uint32, place uint8) {
	c.markOne(i, place)
	if plain := c.words[i].plain; plain != 0 {
		c.markOne(plain-1, place)
	}
}

func (c *collected) markOne(i uint32, place uint8) {
	w := &c.words[i]
	if w.place == place {
		return
	}
	if w.set == 0 {
		c.sets = append(c.sets, places{})
		w.set = uint32(len(c.sets))
		c.sets[w.set-1].add(int(w.place))
	}
	c.sets[w.set-1].add(int(place))
	w.place = place
}

// intern returns the index of a word. It adds an unknown word, as being in the message at place.
func (c *collected) intern(text []byte, place uint8) (index uint32, isNew bool) {
	if 2*len(c.words) >= len(c.slots) {
		c.grow()
	}
	head, hash := c.hash(text)
	tag, mask := hash&^indexMask, uint32(len(c.slots)-1)
	at := hash & mask
	for ; c.slots[at] != 0; at = (at + 1) & mask {
		if slot := c.slots[at]; slot&^indexMask == tag {
			i := slot&indexMask - 1
			if w := &c.words[i]; w.head == head && int(w.size) == len(text) && (len(text) <= 8 || bytes.Equal(c.textOf(w), text)) {
				return i, false
			}
		}
	}
	c.words = append(c.words, word{head: head, offset: uint32(len(c.text)), size: uint16(len(text)), place: place})
	c.text = append(append(c.text, text...), 0)
	c.slots[at] = tag | uint32(len(c.words))
	return uint32(len(c.words) - 1), true
}

func (c *collected) textOf(w *word) []byte { return c.text[w.offset:][:w.size] }

// hash returns the first eight bytes of a word, padded with zeros, and the word's hash.
func (c *collected) hash(text []byte) (head uint64, hash uint32) {
	var tail uint64
	switch n := len(text); {
	case n > 16:
		return binary.LittleEndian.Uint64(text), uint32(maphash.Bytes(c.seed, text))
	case cap(text) >= 16: // reads beyond the word, to spare the CPU a branch on its length
		head = binary.LittleEndian.Uint64(text[:8]) & firstBytes[min(n, 8)]
		tail = binary.LittleEndian.Uint64(text[8:16]) & firstBytes[max(n, 8)-8]
	default:
		var padded [16]byte
		copy(padded[:], text)
		head, tail = binary.LittleEndian.Uint64(padded[:]), binary.LittleEndian.Uint64(padded[8:])
	}
	hi, lo := bits.Mul64(head^c.keys[0], tail^c.keys[1])
	return head, uint32((hi ^ lo) * 0x9E3779B97F4A7C15 >> 32)
}

// firstBytes[n] selects the first n bytes of a little-endian number.
var firstBytes = [9]uint64{0, 1<<8 - 1, 1<<16 - 1, 1<<24 - 1, 1<<32 - 1, 1<<40 - 1, 1<<48 - 1, 1<<56 - 1, 1<<64 - 1}

func (c *collected) grow() {
	if c.slots == nil {
		c.seed, c.keys = maphash.MakeSeed(), [2]uint64{rand.Uint64(), rand.Uint64()}
	}
	n := max(minSlots, 4*len(c.slots))
	c.slots = slices.Grow(c.slots[:0], n)[:n]
	clear(c.slots)
	mask := uint32(n - 1)
	for i := range c.words {
		_, hash := c.hash(c.textOf(&c.words[i]))
		at := hash & mask
		for c.slots[at] != 0 {
			at = (at + 1) & mask
		}
		c.slots[at] = hash&^indexMask | uint32(i+1)
	}
}

const highBits = 0x8080808080808080

func isASCII(b []byte) bool {
	var all byte
	for _, c := range b {
		all |= c
	}
	return all < utf8.RuneSelf
}

// encode appends two vocabularies: all words without their accents, and the words that have
// accents. It leaves out the words that are only in one of the omitted messages.
func (c *collected) encode(b []byte, omitted places) []byte {
	return c.appendVocabulary(c.appendVocabulary(b, false, omitted), true, omitted)
}

// appendVocabulary writes words with the messages that they are in:
//
//	number of messages
//	for each: length, and its words that are in no other
//	length, and the words that are in several
//	for each of these: how many messages, up to maxListed, and their places; or manyPlaces and a bit for each place
//
// with lengths and numbers as unsigned varints, and a zero byte before the first word and behind
// each. The words are in no particular order.
func (c *collected) appendVocabulary(b []byte, accent bool, omitted places) []byte {
	const shared = maxMessages
	listOf := func(w *word) int {
		switch {
		case w.accent != accent:
			return -1
		case w.set != 0:
			return shared
		case omitted.has(int(w.place)):
			return -1
		}
		return int(w.place)
	}
	var sizes, next [maxMessages + 1]int
	for i := range c.words {
		if list := listOf(&c.words[i]); list >= 0 {
			sizes[list] += int(c.words[i].size) + 1
		}
	}
	messages := maxMessages
	for messages > 0 && sizes[messages-1] == 0 {
		messages--
	}
	b = binary.AppendUvarint(b, uint64(messages))
	for list := range messages {
		b, next[list] = reserveWords(b, sizes[list])
	}
	b, next[shared] = reserveWords(b, sizes[shared])
	for i := range c.words {
		w := &c.words[i]
		list := listOf(w)
		if list < 0 {
			continue
		}
		next[list] += copy(b[next[list]:], c.textOf(w)) + 1
		if list == shared {
			b = c.sets[w.set-1].append(b)
		}
	}
	return b
}

// reserveWords appends a list with room for size bytes of words, and returns where these begin.
func reserveWords(b []byte, size int) (_ []byte, start int) {
	if size == 0 {
		return append(b, 0), 0
	}
	b = append(binary.AppendUvarint(b, uint64(size+1)), make([]byte, size+1)...)
	return b, len(b) - size
}
