package sieve

import (
	"io"
	"strings"

	"github.com/migadu/go-sieve/lexer"
	"github.com/migadu/go-sieve/parser"
)

// Limits.
const (
	MaxScriptBytes      = 256 << 10
	DefaultMaxRedirects = 10
)

// Script is a checked script.
type Script struct{ name string }

// Name is the name under which it was compiled.
func (s *Script) Name() string { return s.name }

// Extensions are the names that a script may require.
func Extensions() []string { return nil }

// Compile checks a script, so far its grammar alone. Its error is an *Error.
func Compile(name, source string) (*Script, error) {
	tokens, err := lexer.Lex(strings.NewReader(source), nil)
	if err == nil {
		_, err = parser.Parse(lexer.NewStream(tokens), &parser.Options{MaxBlockNesting: 32, MaxTestNesting: 32})
	}
	if err != nil {
		return nil, &Error{Script: name, Line: 1, Reason: err.Error()}
	}
	return &Script{name}, nil
}

// Message is a message as scripts see it.
type Message struct {
	raw       io.ReaderAt
	sizeBytes int64
	header    []byte
}

// NewMessage reads nothing before a script asks.
func NewMessage(raw io.ReaderAt, sizeBytes int64) *Message {
	return &Message{raw: raw, sizeBytes: sizeBytes}
}

// Run does not run commands yet: it keeps the message.
func Run(in Input, scripts ...*Script) (*Result, error) {
	return &Result{Actions: []Action{{Kind: Keep}}}, nil
}

// Destinations are the arguments of all redirect and notify commands as written, with their variables. So far there are none.
func (s *Script) Destinations() []string { return nil }
