package doctext

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"golang.org/x/text/unicode/norm"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == WorkerArgument {
		Main()
	}
	m.Run()
}

// samples returns the same text as LibreOffice 7.4 writes it in each format, and as Chromium prints it.
func samples(t testing.TB) map[string][]byte {
	names, _ := filepath.Glob("testdata/*.*")
	all := map[string][]byte{}
	for _, name := range names {
		raw, err := os.ReadFile(name)
		if z, notZipped := gzip.NewReader(bytes.NewReader(raw)); notZipped == nil {
			raw, err = io.ReadAll(z)
		}
		if err != nil {
			t.Fatal(err)
		}
		all[strings.TrimSuffix(name, ".gz")] = raw
	}
	if len(all) == 0 {
		t.Fatal("no samples")
	}
	return all
}

func extract(t *testing.T, documents ...[]byte) []string {
	t.Helper()
	var readers []io.Reader
	for _, d := range documents {
		readers = append(readers, bytes.NewReader(d))
	}
	// A worker has a low priority, so a busy machine may end it before the limit that a test is about.
	texts, err := Extractor{wallTime: time.Hour}.Extract(t.Context(), readers)
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

func TestFormats(t *testing.T) {
	const want = "Hợp đồng thuê kho Bên B thanh toán trước ngày mười lăm. The office finds it efficient. Xi măng 48213"
	for name, document := range samples(t) {
		if got := norm.NFKC.String(extract(t, document)[0]); !strings.Contains(got, want) || !IsDocument("octet-stream", strings.ToUpper(name)) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

// pdfWith returns a PDF without a cross-reference table, with a page for each content stream. The
// form /X is object 4, and the font /F has glyphs half as wide as they are high.
func pdfWith(form string, pages ...string) []byte {
	var b bytes.Buffer
	stream := func(number int, entries, content string) {
		var packed bytes.Buffer
		z := zlib.NewWriter(&packed)
		io.WriteString(z, content)
		z.Close()
		fmt.Fprintf(&b, "%d 0 obj\n<< %s /Filter /FlateDecode /Length %d >>\nstream\n%s\nendstream\nendobj\n", number, entries, packed.Len(), &packed)
	}
	b.WriteString("junk\n%PDF-2.0\n1 0 obj\n<< /Pages 2 0 R >>\nendobj\n3 0 obj\n<< /Encoding /WinAnsiEncoding /FirstChar 0 /Widths [" + strings.Repeat("500 ", 256) + "] >>\nendobj\n")
	stream(4, "/Subtype /Form", form)
	kids := ""
	for i, content := range pages {
		stream(5+i, "", content)
		kids += fmt.Sprintf("<< /Contents %d 0 R >>", 5+i)
	}
	fmt.Fprintf(&b, "2 0 obj\n<< /Kids [%s] /Resources << /Font << /F 3 0 R >> /XObject << /X 4 0 R >> >> >>\nendobj\ntrailer << /Root 1 0 R >>\n%%%%EOF\n\x00\x00", kids)
	return b.Bytes()
}

func inProcess(document []byte) string {
	var text strings.Builder
	writeText(newTextWriter(&text), bytes.Clone(document))
	return text.String()
}

func TestPDFWords(t *testing.T) {
	for content, want := range map[string]string{
		`[(ke) 40 (rned) -300 (gap)] TJ`:                          "kerned gap",
		`(ab) Tj 10 0 Td (cd) Tj 14 0 Td (ef) Tj`:                 "abcd ef",
		`(one) Tj 15 -12 Td (two) Tj (three) '`:                   "one two three",
		`0 1 -1 0 0 0 Tm (up) Tj 0 1 -1 0 0 10 Tm (ward) Tj`:      "upward",
		`(a\051\(b (c) \351\` + "\n" + `d) Tj <20 4 1 5> Tj`:      "a)(b (c) éd AP",
		"ET BI /W 1 ID ((\xff EI \x00\xfe EI Q BT (after it) Tj":  "after it",
		`/Span <</ActualText <FEFF1EA1>>> BDC (a.) Tj EMC (n) Tj`: "ạn",
		`(page) Tj ET /X Do BT`:                                   "page form",
	} {
		if got := inProcess(pdfWith("BT 0 99 Td (form) Tj ET", "BT /F 10 Tf "+content+" ET")); got != want {
			t.Errorf("%q: %q, want %q", content, got, want)
		}
	}
}

func TestExcelStringContinuesInAnotherWidth(t *testing.T) {
	data := continued{[]byte("\x04\x00\x08\x01\x00ho"), []byte("\x01\xa1\x1et\x00\x00\x00"), []byte("\x00\x00\x01\x00\x00x")}
	if first, second := data.takeString(), data.takeString(); first != "hoạt" || second != "x" {
		t.Errorf("%q, %q", first, second)
	}
}

func docxWith(pieces ...string) []byte {
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	w, _ := archive.Create("word/document.xml")
	for _, piece := range pieces {
		io.WriteString(w, piece)
	}
	archive.Close()
	return b.Bytes()
}

func TestHostileDocumentEndsOnlyItsWorker(t *testing.T) {
	const first = "BT /F 10 Tf (first) Tj ET"
	for name, document := range map[string][]byte{
		"CPU time": pdfWith(strings.Repeat("/X Do ", 20), first, "/X Do"),
		"memory":   pdfWith("", first, "BT "+strings.Repeat("[", 16<<20)+" q BT /F 10 Tf (beyond the limit) Tj ET"),
		"stack":    bytes.Replace(pdfWith("", first, "x"), []byte("6 0 obj\n<<"), []byte("6 0 obj\n"+strings.Repeat("[", 1<<20)), 1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := extract(t, document, docxWith("<t>next</t>")); fmt.Sprint(got) != "[first next]" {
				t.Errorf("%q", got)
			}
		})
	}
}

func TestTextIsBounded(t *testing.T) {
	large := docxWith("<t>", strings.Repeat("đ", MaxTextBytes/3), "</t>")
	got := extract(t, large, large, large)
	if total := len(strings.Join(got, "")); len(got) != 2 || total > MaxTextBytes || total < MaxTextBytes-1 {
		t.Errorf("%d texts of %d bytes", len(got), total)
	}
}

func TestFailuresThatAreNotTheDocumentsAreErrors(t *testing.T) {
	broken := errors.New("disk failed")
	if _, err := (Extractor{}).Extract(t.Context(), []io.Reader{iotest.ErrReader(broken)}); !errors.Is(err, broken) {
		t.Errorf("unreadable document: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := (Extractor{}).Extract(ctx, []io.Reader{strings.NewReader("")}); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
	endless := bytes.NewReader(pdfWith(strings.Repeat("/X Do ", 20), "", "/X Do"))
	if _, err := (Extractor{wallTime: 100 * time.Millisecond}).Extract(t.Context(), []io.Reader{endless}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a worker that gets too little CPU time: %v", err)
	}
}

// The other parsers rely on the limits of the worker, so only the tokenizers can be fuzzed in-process.
func FuzzPDFOperations(f *testing.F) {
	f.Add([]byte(`BT /F#31 9 Tf [(a\051) -3 <4>] TJ % x` + "\nBI ID x EI ET"))
	f.Fuzz(func(t *testing.T, content []byte) {
		tokens := 0
		for _, operands := range operations(content) {
			tokens += 1 + len(operands)
		}
		if tokens > len(content) {
			t.Errorf("%d tokens in %d bytes", tokens, len(content))
		}
	})
}

func TestXMLWords(t *testing.T) {
	for content, want := range map[string]string{
		`<?x <t>'?><w:t a='">' b=">">a</w:t>no<w:t/>no<t>b</t ><w:br/><t>c`:             "ab c",
		`<t>&lt;&amp;lt;&#x1EA1;&#98;<!-- <p>' --><![CDATA[<p>&amp;]]></t>`:             "<&lt;ạb<p>&amp;",
		`<c r="A" t = 's'><v>1</v></c><c xt="s" r=' t="s"'><v>2</v></c><c><v>3</v><c "`: "2 3",
		"<><t>a\u00a0b\u2003c\x7fd\xffe</t></>":                                         "a b c d e",
	} {
		for cut := range len(content) { // the first read ends there
			if got := inProcess(docxWith(strings.Repeat(" ", 4096-cut), content)); got != want {
				t.Fatalf("%q, cut at %d: %q, want %q", content, cut, got, want)
			}
		}
	}
}

func FuzzXMLTokens(f *testing.F) {
	f.Add([]byte(`<?x?><a:c t='s'>x<!-- --><![CDATA[]]></a:c>`))
	f.Fuzz(func(t *testing.T, content []byte) {
		for n, token, _ := splitXML(content, true); n > 0; n, token, _ = splitXML(content, true) {
			if content = content[n:]; token[0] == '<' {
				if name, attributes := cutName(token); len(name)+len(attribute(attributes, "t")) > n-len("<>") {
					t.Errorf("%q has the name %q", token, name)
				}
			}
		}
	})
}
