package plaintext

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

func FuzzScans(f *testing.F) {
	for _, s := range []string{"", "\n", "\r\n", "ab\r\ncd\r\n\n.\r\n", "abcd\r\n\r\nab\r\n", "abcd\r\n\nabc\r\n.", ".a.\n.", strings.Repeat("x", 31) + "é", strings.Repeat("x", 40) + "é"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, want := BareLineFeeds(b), bytes.Count(b, []byte("\n"))-bytes.Count(b, []byte("\r\n")); got != want {
			t.Errorf("BareLineFeeds(%q) = %d, want %d", b, got, want)
		}
		want := bytes.Index(b, []byte("\n."))
		if want >= 0 {
			want++
		}
		if got := IndexLineStart(b, '.'); got != want {
			t.Errorf("IndexLineStart(%q) = %d, want %d", b, got, want)
		}
		if got := HasEightBit(b); got != slices.ContainsFunc(b, func(c byte) bool { return c > 127 }) {
			t.Errorf("HasEightBit(%q) = %v", b, got)
		}
	})
}
