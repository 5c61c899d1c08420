package textindex

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/mime"
)

// words is what a splitter makes of a text that is written in pieces.
func words(text string, step int) (all []string, tooLong int) {
	s := newSplitter(func(w []byte) { all = append(all, string(w)) }, func() { tooLong++ })
	for len(text) > 0 {
		n := min(step, len(text))
		_, _ = s.Write([]byte(text[:n])) // never fails
		text = text[n:]
	}
	s.End()
	return all, tooLong
}

func TestWords(t *testing.T) {
	for _, tt := range [][2]string{
		{"Xin chào, Nguyễn Văn An!", "xin chào nguyễn văn an"},
		{"an@example.test (office) report-3.pdf", "an@example.test office report-3.pdf"},
		{"a\u00a0b\r\n\tc\x00d", "a b c d"},
		{"東京、大阪 “quoted”", "東京 大阪 quoted"},
		{"  ", ""},
	} {
		for _, step := range []int{1, 3, 100} {
			if got, _ := words(tt[0], step); strings.Join(got, " ") != tt[1] {
				t.Errorf("%q by %d: %q, want %q", tt[0], step, got, tt[1])
			}
		}
	}
	if _, tooLong := words("a"+strings.Repeat("\u0301", maxPieceBytes), 100); tooLong != 1 {
		t.Error("endless marks are no word")
	}
}

// simpleWords splits folded text one character at a time.
func simpleWords(text string) (all []string) {
	s := newSplitter(func(w []byte) { all = append(all, string(w)) }, func() {})
	for _, r := range mime.FoldCase(text) {
		if isSeparator(r) {
			s.endWord()
		} else {
			s.long([]byte(string(r)))
		}
	}
	s.endWord()
	return all
}

func TestSplitterAgreesWithSimpleOne(t *testing.T) {
	tokens := []string{"a", "Bc", "ế", "東", ".", " ", ", ", "\r\n", "—", "、", "«", "·", "\u2028", "\u0085", "©", "€", "あ"}
	rng := rand.New(rand.NewPCG(7, 7))
	for i := range 200 {
		var text strings.Builder
		for size := rng.IntN([]int{200, 200, 200, 20_000}[i%4]); text.Len() < size; {
			text.WriteString(strings.Repeat(tokens[rng.IntN(len(tokens))], 1+rng.IntN(1+150*(rng.IntN(20)/19))))
		}
		got, _ := words(text.String(), 1+rng.IntN(20_000))
		if want := simpleWords(text.String()); !slices.Equal(got, want) {
			t.Fatalf("%q: got %q, want %q", text.String(), got, want)
		}
	}
}

// The table agrees with a map while it grows and after it is reused.
func TestCollectedAgreesWithMap(t *testing.T) {
	rng := rand.New(rand.NewPCG(6, 6))
	var c collected
	for _, n := range []int{20_000, 10, 5000, 0} {
		c.reset()
		want := map[string]places{}
		for range n {
			// Words of all lengths with a common beginning, and with other bytes behind them.
			buf := fmt.Appendf(nil, "%.*s%x", rng.IntN(20), "abcdefghijklmnopqrstuvwxyz", rng.IntN(2000))
			w, place := buf[:len(buf)-rng.IntN(min(2, len(buf)))], rng.IntN(maxMessages)
			c.add(w, place)
			in := want[string(w)]
			in.add(place)
			want[string(w)] = in
		}
		v, _, err := cutVocabulary(c.encode(nil, places{}))
		got, listed := map[string]places{}, 0
		v.each(func(w []byte, in places) { got[string(w)] = in; listed++ })
		if err != nil || listed != len(want) || !maps.Equal(got, want) {
			t.Fatalf("%d words are listed, %v; want %d with the same messages", listed, err, len(want))
		}
	}
}

// Each text of exactLetters is whole in one piece of a long word.
func TestPiecesOverlap(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		var long []string
		for range rng.IntN(500) {
			long = append(long, []string{"a", "ế", "x\u030c", "東", "7"}[rng.IntN(5)])
		}
		pieces, _ := words("x "+strings.Join(long, "")+" y", 1+rng.IntN(2000))
		for i := 0; i+exactLetters <= len(long); i++ {
			text := mime.FoldCase(strings.Join(long[i:i+exactLetters], ""))
			found := false
			for _, p := range pieces {
				found = found || strings.Contains(p, text)
			}
			if !found {
				t.Fatalf("%q of %d letters is in none of %q", text, len(long), pieces)
			}
		}
	}
}

func TestVocabulary(t *testing.T) {
	rng := rand.New(rand.NewPCG(2, 2))
	for range 100 {
		texts := make([][]string, 1+rng.IntN(maxMessages))
		var c collected
		for i := range texts {
			for range rng.IntN(20) {
				w := strings.Repeat(string(rune('a'+rng.IntN(5))), 1+rng.IntN(3)) + []string{"", "ế", "đ"}[rng.IntN(3)]
				texts[i] = append(texts[i], w)
				c.add([]byte(w), i)
			}
		}
		raw := c.encode(nil, places{})
		plain, rest, err := cutVocabulary(raw)
		if err != nil {
			t.Fatal(err)
		}
		accented, rest, err := cutVocabulary(rest)
		if err != nil || len(rest) != 0 {
			t.Fatalf("%v, %d bytes are left", err, len(rest))
		}
		for _, text := range []string{"a", "\x00a", "b\x00", "\x00ab\x00", "bb", "\x00ccc", "ae\x00", "d", "absent", "ế", "aế\x00", "\x00đ"} {
			v, fold := &plain, mime.FoldText
			if mime.FoldText(text) != text {
				v, fold = &accented, func(s string) string { return s }
			}
			found := v.find([]byte(text), mime.Anywhere)
			for i, list := range texts {
				want := false
				for _, w := range list {
					want = want || strings.Contains("\x00"+fold(w)+"\x00", text)
				}
				if found.has(i) != want {
					t.Fatalf("%q in %q: %v", text, list, found.has(i))
				}
			}
		}
	}
}

func FuzzVocabulary(f *testing.F) {
	var c collected
	for i, w := range []string{"a", "b", "a", "ế"} {
		c.add([]byte(w), i)
	}
	f.Add(c.encode(nil, places{}), "a")
	f.Add([]byte{1, 3, 0, 'a', 0, 0}, "\x00a")
	f.Fuzz(func(_ *testing.T, raw []byte, text string) {
		v, rest, err := cutVocabulary(raw)
		if err != nil || text == "" {
			return
		}
		v.find([]byte(text), mime.Anywhere)
		v.each(func([]byte, places) {})
		_, _ = readMessages(rest)
		for range maxMessages {
			if _, _, rest, err = cutValues(rest); err != nil {
				break
			}
		}
		_, _ = decodeMeta(bytes.Clone(raw))
	})
}
