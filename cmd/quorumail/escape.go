package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"
)

// safeTerminal is standard output or standard error when that is a terminal. Scripts, subjects,
// names and remote replies are written by users and senders, so it shows control characters as
// escapes such as \x1b. In JSON output the escapes are valid and mean the same characters.
type safeTerminal struct {
	raw io.Writer

	mu      sync.Mutex
	pending []byte // a CR or the start of a character, whose meaning depends on the next write
}

// protectTerminal returns f itself unless it is a terminal: files and pipes get the exact bytes.
// flush writes what is still pending.
func protectTerminal(f *os.File) (w io.Writer, flush func()) {
	if !term.IsTerminal(int(f.Fd())) {
		return f, func() {}
	}
	t := &safeTerminal{raw: f}
	return t, t.flush
}

// unescaped returns the writer beneath a safeTerminal, for the CLI's own control sequences.
func unescaped(w io.Writer) io.Writer {
	if t, ok := w.(*safeTerminal); ok {
		return t.raw
	}
	return w
}

// Write implements io.Writer.
func (t *safeTerminal) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := append(t.pending, p...)
	end := completeLength(text)
	t.pending = bytes.Clone(text[end:])
	if _, err := io.WriteString(t.raw, escapeControls(strings.ReplaceAll(string(text[:end]), "\r\n", "\n"), "\n\t")); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (t *safeTerminal) flush() {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, _ = io.WriteString(t.raw, escapeControls(string(t.pending), "")) // The program is about to exit.
	t.pending = nil
}

// completeLength returns the length of text without a final CR or a final incomplete character.
func completeLength(text []byte) int {
	for i := len(text) - 1; i >= max(0, len(text)-utf8.UTFMax); i-- {
		if utf8.RuneStart(text[i]) && !utf8.FullRune(text[i:]) {
			return i
		}
	}
	return len(bytes.TrimSuffix(text, []byte("\r")))
}

// escapeControls escapes invalid UTF-8, characters that reorder text, and all control characters
// except those in allowed.
func escapeControls(s, allowed string) string {
	var b strings.Builder
	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case size == 1 && (r == utf8.RuneError || r < ' ' && !strings.ContainsRune(allowed, r)):
			fmt.Fprintf(&b, `\x%02x`, s[0])
		case r > '~' && unicode.In(r, unicode.Cc, unicode.Bidi_Control):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteString(s[:size])
		}
		s = s[size:]
	}
	return b.String()
}

// escapeCells returns the rows as out should show them. On a terminal a line break in a cell is
// escaped too, because it could forge a row.
func escapeCells(out io.Writer, rows [][]string) [][]string {
	if _, ok := out.(*safeTerminal); !ok {
		return rows
	}
	escaped := make([][]string, len(rows))
	for i, row := range rows {
		for _, cell := range row {
			escaped[i] = append(escaped[i], escapeControls(cell, ""))
		}
	}
	return escaped
}
