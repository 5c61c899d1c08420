package mime

import (
	"bufio"
	"bytes"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// checkDecoders compares each decoder with its simple implementation.
func checkDecoders(t *testing.T, doc string) {
	t.Helper()
	simple := func() *bufio.Reader { return bufio.NewReader(strings.NewReader(doc)) }
	for _, tt := range []struct {
		name string
		fast func(io.Reader) io.Reader
		want io.Reader
	}{
		{"base64", func(r io.Reader) io.Reader { return DecodeTransfer("base64", r) }, &simpleBase64{br: simple()}},
		{"quoted-printable", func(r io.Reader) io.Reader { return DecodeTransfer("quoted-printable", r) }, &simpleQP{br: simple()}},
		{"HTML", newHTMLText, &simpleHTML{br: simple()}},
		{"UTF-8", func(r io.Reader) io.Reader { return charsetReader("utf-8", r) }, simpleUTF8(doc)},
	} {
		want, _ := io.ReadAll(tt.want)
		for _, r := range []io.Reader{
			tt.fast(strings.NewReader(doc)),
			iotest.OneByteReader(tt.fast(strings.NewReader(doc))),
			tt.fast(iotest.DataErrReader(iotest.OneByteReader(strings.NewReader(doc)))),
		} {
			if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%s of %q: got %q, %v, want %q", tt.name, doc, got, err, want)
			}
		}
	}
	var want []string
	for _, m := range declaration.FindAllStringSubmatch(commentPattern.ReplaceAllString(doc, ""), maxDeclarations) {
		want = append(want, m[1])
	}
	if got := declarations([]byte(doc)); !slices.Equal(got, want) {
		t.Fatalf("declarations in %q: got %q, want %q", doc, got, want)
	}
}

var commentPattern = regexp.MustCompile(`(?s)<!--.*?(-->|$)`)

func simpleUTF8(s string) io.Reader {
	var out bytes.Buffer
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		if r == utf8.RuneError && n == 1 {
			r = charmap.Windows1252.DecodeByte(s[0])
		}
		out.WriteRune(r)
		s = s[n:]
	}
	return &out
}

func TestDecodersAgreeWithSimpleOnes(t *testing.T) {
	tokens := []string{"<", ">", ">", "</", "/>", "<p", "<B", "<mar\u212a", "<style>", "</STYLE>", "<script ", "</script", "<!--", "-->", "-", `"`, "'",
		"&", "&amp;", "&nbsp;", "&nbsp", "&#273;", "&eacute", ";", " ", "\t", "\r\n", "\r\n", "\n", "=", "=\r\n", "=C4=91", "=4", "=e9", "QUJD", "x", "yz",
		"đ", "\xe1\xba", "\xff", "😀", "<meta charset=", "<?XML encoding='", "koi8-r"}
	r := rand.New(rand.NewPCG(1, 2))
	for i := range 400 {
		var doc strings.Builder
		for range r.IntN(60) {
			times := 1
			if i%10 == 0 && r.IntN(10) == 0 { // crosses buffers and limits
				times = r.IntN(2500)
			}
			doc.WriteString(strings.Repeat(tokens[r.IntN(len(tokens))], times))
		}
		checkDecoders(t, doc.String())
	}
	for n := maxTag - 8; n < maxTag+2; n++ {
		checkDecoders(t, `<a b="`+strings.Repeat("x", n)+`>y">z`)
	}
}

func FuzzDecoders(f *testing.F) {
	f.Add("<meta charset='x'><!-- c --><P a=\"b>\">=C4=91 =\r\nQUJD&amp;<style>a</style>\xff")
	f.Fuzz(checkDecoders)
}

func TestFoldTableAgreesWithDefinition(t *testing.T) {
	// Letters and marks that are reordered, composed, replaced or dropped.
	tricky := []rune("aDd=<Zơ \u0300\u0302\u0306\u0323\u0335\u0338\u0345\u034f\u00ad\u200b\u00a0ðİẞΣςﬁ¨™かｶ\u3099\uff9e가ᄀ\u1161\u11a8ㅏ" +
		"\u0e33\u0e48\u0b47\u0b3e\u0f73\u093c\ufffd\ufe0f😀\U000110ba\U0002f800")
	r := rand.New(rand.NewPCG(3, 4))
	for range 8000 {
		var text []byte
		for range 1 + r.IntN(8) {
			switch r.IntN(20) {
			case 0:
				text = append(text, byte(r.IntN(256)))
			case 1:
				text = append(text, strings.Repeat(string(tricky[r.IntN(len(tricky))]), r.IntN(40))...)
			case 2, 3, 4, 5:
				text = utf8.AppendRune(text, r.Int32N(0x3400))
			default:
				text = utf8.AppendRune(text, tricky[r.IntN(len(tricky))])
			}
		}
		for _, a := range []accents{withAccents, withoutAccents} {
			if got, want := string(appendFolded([]byte("X"), text, a)), "X"+foldAny(string(text), a); got != want {
				t.Fatalf("%+q (accents %d): got %+q, want %+q", text, a, got, want)
			}
		}
	}
}

// One symbol or one word of another script must not send a whole text down the slow path.
func TestFoldingCommonTextDoesNotAllocate(t *testing.T) {
	text := bytes.Repeat([]byte("Báo giá 5 € ™ 😀 Привет 東京 한국 "), 300)
	f := Folder{To: func([]byte) {}}
	if n := testing.AllocsPerRun(5, func() { _, _ = f.Write(text); f.End() }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
