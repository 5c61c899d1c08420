package rtf

import (
	"io"
	"strconv"
)

type tokenKind int

const (
	endOfInput tokenKind = iota
	groupStart
	groupEnd
	character   // a byte in the current code page
	controlWord // also a control symbol
)

type token struct {
	kind     tokenKind
	char     byte
	word     string
	param    int
	hasParam bool
}

const maxWordBytes = 32

// tokenizer splits a document into tokens. A read error ends the input.
type tokenizer struct {
	in     io.ByteReader
	unread []byte
	ended  bool
}

func (t *tokenizer) byte() byte {
	if n := len(t.unread); n > 0 {
		c := t.unread[n-1]
		t.unread = t.unread[:n-1]
		return c
	}
	if t.ended {
		return 0
	}
	c, err := t.in.ReadByte()
	t.ended = err != nil
	return c
}

func (t *tokenizer) next() token {
	for !t.ended {
		switch c := t.byte(); c {
		case '{':
			return token{kind: groupStart}
		case '}':
			return token{kind: groupEnd}
		case '\\':
			return t.control()
		case '\r', '\n', 0:
		default:
			return token{kind: character, char: c}
		}
	}
	return token{}
}

// control reads what follows a backslash.
func (t *tokenizer) control() token {
	c := t.byte()
	switch {
	case c == '\\' || c == '{' || c == '}':
		return token{kind: character, char: c}
	case c == '\'':
		n, err := strconv.ParseUint(string([]byte{t.byte(), t.byte()}), 16, 8)
		if err != nil {
			n = '?'
		}
		return token{kind: character, char: byte(n)}
	case !isLetter(c):
		return token{kind: controlWord, word: string(rune(c))}
	}
	word := make([]byte, 0, maxWordBytes)
	for ; isLetter(c) && len(word) < maxWordBytes; c = t.byte() {
		word = append(word, c)
	}
	tok, sign := token{kind: controlWord, word: string(word)}, 1
	if c == '-' {
		sign, c = -1, t.byte()
	}
	for ; '0' <= c && c <= '9'; c = t.byte() {
		tok.param, tok.hasParam = min(tok.param, 1<<27)*10+int(c-'0'), true
	}
	if tok.param *= sign; c != ' ' {
		t.unread = append(t.unread, c)
	}
	return tok
}

func (t *tokenizer) skipBytes(n int) {
	for ; n > 0 && !t.ended; n-- {
		t.byte()
	}
}

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
