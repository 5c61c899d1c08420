package score

import (
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

// compareWithTokenizer reads a document with and without the fast path.
func compareWithTokenizer(t *testing.T, document string) {
	t.Helper()
	var got, want body
	got.addHTML(strings.NewReader(document))
	h := htmlReader{body: &want}
	h.tokenize(strings.NewReader(document))
	h.finish()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%q:\ngot  %+v\nwant %+v", strings.TrimLeft(document, " "), got, want)
	}
}

const newsletter = `<!DOCTYPE html><html><head><title>A &amp; B</title><style>p > a { color: red }</style></head>
<!--[if mso]><table><![endif]--><body><P Style="font-family:&quot;Arial&quot;">Xin ch&agrave;o, 1 < 2<br/>
<div style='display: none'>hidden</div><a href="https://shop.example/x?a=1&copy=2">www.bank.example</a>
<img src=x.png><input type=PASSWORD></body></html>
`

func TestCommonHTMLNeedsNoTokenizer(t *testing.T) {
	var b body
	h := htmlReader{body: &b}
	if rest := h.scan(strings.NewReader(newsletter)); rest != nil {
		left, _ := io.ReadAll(rest)
		t.Errorf("the fast path left %q", left)
	}
	h.finish()
	want := body{
		text: "  Xin chào, 1 < 2 www.bank.example ", hasImage: true, asksPassword: true,
		links: []link{{host: "shop.example", shownHost: "www.bank.example"}},
	}
	if !reflect.DeepEqual(b, want) {
		t.Errorf("got %#v", b)
	}
}

// Each document is also read with the end of a step at some place within it.
func TestHTMLScanEqualsTokenizer(t *testing.T) {
	pieces := strings.Split("<|</|>|/|/>| |\r\n|\r|\f|=|\"|'|<a|<A |</a>|<p |<br|<img|<input |<style>|</style|</STYLE>|<title|</title>|"+
		"<script>|</script>|<xmp>| href=| HREF=\"| style=| style='| type=|password|display:none|dis play :|none|http://|www.|a.example|@|?|"+
		"&|&amp;|&quot;|&#100;|&#x3f;|&copy|&notit;|<!|<!--|-->|--!>|-|!|<?|<!doctype|text|é|\xc3|\u200b|\u00a0|ſtyle=", "|")
	random := rand.New(rand.NewPCG(1, 1))
	for i := range 40_000 {
		var b strings.Builder
		for range 1 + random.IntN(16) {
			b.WriteString(pieces[random.IntN(len(pieces))])
		}
		document := b.String() + []string{"", ">x", "\">x", "\x00'>x"}[i%4]
		if i%21 == 0 {
			document = strings.Repeat(" ", htmlStep-random.IntN(len(document))) + document
		}
		compareWithTokenizer(t, document)
	}
	for _, length := range []int{maxHTMLBytes - 20, maxHTMLBytes - 6, maxHTMLBytes} {
		compareWithTokenizer(t, "<p x='"+strings.Repeat("x", length)+"'>the end")
	}
	compareWithTokenizer(t, strings.Repeat(newsletter, 200))
}

func FuzzHTMLScan(f *testing.F) {
	f.Add(newsletter, uint8(0))
	f.Add(newsletter, uint8(100))
	f.Fuzz(func(t *testing.T, document string, firstStep uint8) {
		compareWithTokenizer(t, document)
		compareWithTokenizer(t, strings.Repeat(" ", htmlStep-int(firstStep))+document)
	})
}

func FuzzHides(f *testing.F) {
	for _, style := range []string{"", "d", "ddisplay:none", "color:red; dis play : none", "display:non", "display:d none"} {
		f.Add(style)
	}
	f.Fuzz(func(t *testing.T, style string) {
		if want := strings.Contains(strings.ReplaceAll(style, " ", ""), "display:none"); hides([]byte(style)) != want {
			t.Errorf("%q: want %v", style, want)
		}
	})
}
