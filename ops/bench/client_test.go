package bench

import (
	"bufio"
	"bytes"
	"net/textproto"
	"strings"
	"testing"
)

func FuzzAppendDataStuffsLikeTextproto(f *testing.F) {
	for _, seed := range []string{"a", ".", "..a\n.\n.b.\nc.", "a.b\n\n."} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, lines string) {
		msg := []byte(strings.NewReplacer("\r", "", "\n", "\r\n").Replace(lines) + "\r\n")
		var want bytes.Buffer
		w := textproto.NewWriter(bufio.NewWriter(&want)).DotWriter()
		if _, err := w.Write(msg); err != nil || w.Close() != nil {
			t.Fatal(err)
		}
		if got := appendData(nil, msg); !bytes.Equal(got, want.Bytes()) {
			t.Errorf("appendData(%q) = %q, want %q", msg, got, want.Bytes())
		}
	})
}

func TestLiteralIn(t *testing.T) {
	for line, want := range map[string]int{"* 1 FETCH (BODY[] {42}": 42, ")": 0, "* OK {x}": 0, "* OK {-1}": 0, "}": 0} {
		if got := literalIn(line); got != want {
			t.Errorf("literalIn(%q) = %d, want %d", line, got, want)
		}
	}
}
