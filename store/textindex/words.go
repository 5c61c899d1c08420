package textindex

import (
	"bytes"
	"math/bits"
	"unicode/utf8"

	"github.com/quorumail/quorumail/protocol/mime"
)

const (
	// exactLetters is the longest text without a separator about which the index decides alone.
	exactLetters = 32
	// pieceLetters is how long a word may be. A longer one is cut into pieces that overlap, so that each text of exactLetters is whole in one.
	pieceLetters = 3 * exactLetters
	// maxPieceBytes bounds a piece. Only letters with very many marks are longer.
	maxPieceBytes = 1 << 10
)

// separators are what ends a word, of ASCII. What often stands within addresses, names of files and numbers does not.
var separators = func() (t [utf8.RuneSelf]bool) {
	for c := range t {
		letter := 'a' <= c|0x20 && c|0x20 <= 'z' || '0' <= c && c <= '9'
		t[c] = !letter && c != '.' && c != '@' && c != '-' && c != '_' && c != '\''
	}
	return t
}()

// isSeparator tells whether a character ends a word. Both the text and what is looked for are cut there, so any choice is right; it decides how large
// the index is, and for which searches messages have to be read.
func isSeparator(r rune) bool {
	switch {
	case r < utf8.RuneSelf:
		return separators[r]
	case r >= 0x2010 && r <= 0x205E, r >= 0x3000 && r <= 0x3020: // dashes, quotes, bullets; the same for East Asian scripts
		return true
	}
	return r == 0xAB || r == 0xBB || r == 0xB7 || r == 0x85 || r == 0x2028 || r == 0x2029
}

// splitter cuts a stream of text into its words, by mime.FoldCase. It is an io.Writer.
type splitter struct {
	mime.Folder
	word    func([]byte) // gets each word, or its pieces; valid until the call returns
	tooLong func()       // is told of a word that was left out
	// upcoming, unless nil, sees several words before word gets them.
	upcoming func([][]byte)
	batch    [][]byte
	rest     []byte // the beginning of a word
	letters  int    // of rest
	dropped  bool   // the present word has been given up
}

func newSplitter(word func([]byte), tooLong func()) *splitter {
	s := &splitter{word: word, tooLong: tooLong}
	s.To = s.split
	return s
}

// End ends the text. Another one may follow.
func (s *splitter) End() {
	s.Folder.End()
	s.endWord()
}

// split takes the next piece of folded text, which it changes.
func (s *splitter) split(text []byte) {
	blankSeparators(text)
	start := -1 // of the present word
	var inWord uint64
	if len(s.rest) > 0 {
		start, inWord = 0, 1
	}
	// Finding the ends of words in a bit mask saves a mispredicted branch for each word.
	for base := 0; base < len(text); base += 64 {
		mask := wordMask(text[base:])
		for edges := mask ^ (mask<<1 | inWord); edges != 0; edges &= edges - 1 {
			switch i := base + bits.TrailingZeros64(edges); {
			case start < 0:
				start = i
			case i == len(text): // the word may go on in the next piece
			case i-start <= pieceLetters && len(s.rest) == 0:
				s.batch = append(s.batch, text[start:i])
				start = -1
			default:
				s.flush()
				s.long(text[start:i])
				s.endWord()
				start = -1
			}
		}
		if inWord = mask >> 63; len(s.batch) >= batchWords {
			s.flush()
		}
	}
	s.flush()
	if start >= 0 {
		s.long(text[start:])
	}
}

// batchWords is about how many words upcoming sees at once.
const batchWords = 48

func (s *splitter) flush() {
	if s.upcoming != nil {
		s.upcoming(s.batch)
	}
	for _, w := range s.batch {
		s.word(w)
	}
	s.batch = s.batch[:0]
}

// blankSeparators overwrites the separators that are not ASCII with blanks.
func blankSeparators(text []byte) {
	for _, first := range [...]byte{0xC2, 0xE2, 0xE3} { // their first bytes in UTF-8
		for rest := text; ; {
			i := bytes.IndexByte(rest, first)
			if i < 0 {
				break
			}
			r, n := utf8.DecodeRune(rest[i:])
			if isSeparator(r) {
				copy(rest[i:i+n], "   ")
			}
			rest = rest[i+n:]
		}
	}
}

// wordByte is 1 for all bytes but the ASCII separators.
var wordByte = func() (t [256]uint8) {
	for c := range t {
		if c >= utf8.RuneSelf || !separators[c] {
			t[c] = 1
		}
	}
	return t
}()

// wordMask has a bit for each of the first 64 bytes of text that belongs to a word.
func wordMask(text []byte) (mask uint64) {
	text = text[:min(len(text), 64)]
	i := 0
	for ; i+8 <= len(text); i += 8 {
		b, t := text[i:i+8:i+8], &wordByte
		mask |= uint64(t[b[0]]|t[b[1]]<<1|t[b[2]]<<2|t[b[3]]<<3|t[b[4]]<<4|t[b[5]]<<5|t[b[6]]<<6|t[b[7]]<<7) << (i & 63)
	}
	for ; i < len(text); i++ {
		mask |= uint64(wordByte[text[i]]) << (i & 63)
	}
	return mask
}

// isLetter tells whether a character is left when accents are dropped.
func isLetter(r rune) bool { return !mime.IsDiacritic(r) }

// long takes more of a word that is not whole yet, or too long for one piece.
func (s *splitter) long(text []byte) {
	for len(text) > 0 && !s.dropped {
		r, n := utf8.DecodeRune(text)
		letter := isLetter(r)
		if letter && s.letters == pieceLetters {
			s.word(s.rest)
			s.rest = append(s.rest[:0], lastLetters(s.rest, exactLetters)...)
			s.letters = exactLetters
		}
		if s.rest = append(s.rest, text[:n]...); letter {
			s.letters++
		}
		text = text[n:]
		if len(s.rest) > maxPieceBytes {
			s.dropped = true
			s.tooLong()
		}
	}
}

// lastLetters is the end of a word with so many letters, and their marks.
func lastLetters(word []byte, letters int) []byte {
	i := len(word)
	for letters > 0 && i > 0 {
		r, n := utf8.DecodeLastRune(word[:i])
		if i -= n; isLetter(r) {
			letters--
		}
	}
	return word[i:]
}

func (s *splitter) endWord() {
	if len(s.rest) > 0 && !s.dropped {
		s.word(s.rest)
	}
	s.rest, s.letters, s.dropped = s.rest[:0], 0, false
}
