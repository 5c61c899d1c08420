package main

import (
	"strings"
	"testing"
)

func TestSafeTerminalEscapesWhateverTheWriteSize(t *testing.T) {
	for text, want := range map[string]string{
		"Hóa đơn\tđã trả\r\n":     "Hóa đơn\tđã trả\n",
		"a\x1b[2K\b\a\rb":         `a\x1b[2K\x08\x07\x0db`,
		"\u009b2K\x7f\u202egpj.a": `\u009b2K\u007f\u202egpj.a`,
		"\x9b2K\xe1\xba":          `\x9b2K\xe1\xba`,
		"end\r":                   `end\x0d`,
	} {
		for size := 1; size <= len(text); size++ {
			var shown strings.Builder
			w := &safeTerminal{raw: &shown}
			for rest := text; rest != ""; rest = rest[min(size, len(rest)):] {
				if _, err := w.Write([]byte(rest[:min(size, len(rest))])); err != nil {
					t.Fatal(err)
				}
			}
			if w.flush(); shown.String() != want {
				t.Errorf("%q in writes of %d bytes is shown as %q, want %q", text, size, shown.String(), want)
			}
		}
	}
}

func TestCellCannotForgeARow(t *testing.T) {
	var shown strings.Builder
	if err := printTable(&safeTerminal{raw: &shown}, [][]string{{"a\nb", "c"}}); err != nil || shown.String() != `a\x0ab  c`+"\n" {
		t.Errorf("got %q, %v", shown.String(), err)
	}
}
