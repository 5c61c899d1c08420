package textindex

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/bits"

	"github.com/quorumail/quorumail/protocol/mime"
)

// maxMessages is how many messages one block has at most: their places fit a byte.
const maxMessages = 256

// places is a set of places in a block.
type places [maxMessages / 64]uint64

func (p *places) add(i int)      { p[i>>6] |= 1 << (i & 63) }
func (p *places) has(i int) bool { return p[i>>6]&(1<<(i&63)) != 0 }

func (p *places) union(q places) {
	for i := range p {
		p[i] |= q[i]
	}
}

func (p *places) intersect(q places) {
	for i := range p {
		p[i] &= q[i]
	}
}

func (p *places) len() (n int) {
	for _, w := range p {
		n += bits.OnesCount64(w)
	}
	return n
}

// all yields the places in ascending order.
func (p *places) all(yield func(int) bool) {
	for i, w := range p {
		for ; w != 0; w &= w - 1 {
			if !yield(i*64 + bits.TrailingZeros64(w)) {
				return
			}
		}
	}
}

// maxListed is from where on a bit for each place is shorter; manyPlaces says that these follow.
const (
	maxListed  = maxMessages / 8
	manyPlaces = 255
)

func (p *places) append(b []byte) []byte {
	if n := p.len(); n <= maxListed {
		b = append(b, byte(n))
		for i := range p.all {
			b = append(b, byte(i))
		}
		return b
	}
	b = append(b, manyPlaces)
	for _, w := range p {
		b = binary.LittleEndian.AppendUint64(b, w)
	}
	return b
}

// errDamaged: what was stored is not what was written.
var errDamaged = errors.New("textindex: a damaged block")

// vocabulary is what appendVocabulary wrote.
type vocabulary struct {
	own    [][]byte
	shared []byte
	lists  []byte // the messages of each shared word
}

// cutVocabulary reads a vocabulary, and returns what follows it.
func cutVocabulary(b []byte) (v vocabulary, rest []byte, err error) {
	n, k := binary.Uvarint(b)
	if k <= 0 || n > maxMessages {
		return v, nil, errDamaged
	}
	b = b[k:]
	v.own = make([][]byte, n)
	for i := range v.own {
		if v.own[i], b, err = cutWords(b); err != nil {
			return v, nil, err
		}
	}
	if v.shared, b, err = cutWords(b); err != nil {
		return v, nil, err
	}
	v.lists = b
	for range max(bytes.Count(v.shared, []byte{0})-1, 0) {
		if _, b, err = cutPlaces(b); err != nil {
			return v, nil, err
		}
	}
	return v, b, nil
}

func cutWords(b []byte) (words, rest []byte, err error) {
	n, k := binary.Uvarint(b)
	if k <= 0 || n > uint64(len(b)-k) {
		return nil, nil, errDamaged
	}
	return b[k : k+int(n)], b[k+int(n):], nil
}

func cutPlaces(b []byte) (p places, rest []byte, err error) {
	if len(b) == 0 {
		return p, nil, errDamaged
	}
	n := int(b[0])
	if b = b[1:]; n != manyPlaces {
		if len(b) < n || n > maxListed {
			return p, nil, errDamaged
		}
		for _, i := range b[:n] {
			p.add(int(i))
		}
		return p, b[n:], nil
	}
	if len(b) < 8*len(p) {
		return p, nil, errDamaged
	}
	for i := range p {
		p[i] = binary.LittleEndian.Uint64(b[8*i:])
	}
	return p, b[8*len(p):], nil
}

// find returns the messages with a text in one of their words; a zero byte at an end of the text is that of the word.
func (v *vocabulary) find(text []byte, anchor mime.Anchor) (found places) {
	for i, words := range v.own {
		if indexAnchored(words, 0, text, anchor) >= 0 {
			found.add(i)
		}
	}
	at, zeros := 0, 0 // zero bytes before at: they say which word it is
	read, lists := 0, v.lists
	for {
		n := indexAnchored(v.shared, at, text, anchor)
		if n < 0 {
			return found
		}
		if text[0] == 0 {
			n++ // the word begins behind it
		}
		zeros += bytes.Count(v.shared[at:at+n], []byte{0})
		at += n
		var p places
		for ; read < zeros; read++ {
			p, lists, _ = cutPlaces(lists) // was read before: cannot fail
		}
		found.union(p)
		at += max(bytes.IndexByte(v.shared[at:], 0), 0)
	}
}

// indexAnchored returns how far after from a list of words has a text that the anchor allows, or -1.
// The pieces of a word of more than pieceLetters count as words.
func indexAnchored(words []byte, from int, text []byte, anchor mime.Anchor) int {
	for at := from; ; at++ {
		n := bytes.Index(words[at:], text)
		if n < 0 {
			return -1
		}
		if at += n; anchor.Allows(words, at, at+len(text)) {
			return at - from
		}
	}
}

// each calls f for each word and its messages.
func (v *vocabulary) each(f func(word []byte, in places)) {
	for i, words := range v.own {
		var p places
		p.add(i)
		eachWord(words, func(w []byte) { f(w, p) })
	}
	lists := v.lists
	eachWord(v.shared, func(w []byte) {
		p, rest, err := cutPlaces(lists)
		if err == nil {
			f(w, p)
			lists = rest
		}
	})
}

func eachWord(words []byte, f func([]byte)) {
	if len(words) < 2 {
		return
	}
	for w := range bytes.SplitSeq(words[1:len(words)-1], []byte{0}) {
		f(w)
	}
}
