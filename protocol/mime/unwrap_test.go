package mime

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"mime/quotedprintable"
	"strings"
	"testing"

	mt "github.com/quorumail/quorumail/internal/mimetest"
)

func unwrapped(t testing.TB, message string, opts UnwrapOptions) (*Structure, io.ReaderAt) {
	t.Helper()
	st, raw, err := Unwrap(summarize([]byte(message)).Structure, strings.NewReader(message), opts)
	if err != nil {
		t.Fatal(err)
	}
	return st, raw
}

// leavesOf describes the leaves as "type name content". Wrappers are shown without their content.
func leavesOf(t testing.TB, st *Structure, raw io.ReaderAt) string {
	var leaves []string
	st.Walk(func(p *Part) {
		if p.IsMultipart() || p.Message != nil {
			return
		}
		b, err := io.ReadAll(DecodePart(p, io.NewSectionReader(raw, p.BodyStart, p.Size())))
		if err != nil {
			t.Fatal(err)
		}
		if isSMIME(p) || bytes.HasPrefix(b, []byte(mt.TNEF()[:4])) {
			b = nil
		}
		leaves = append(leaves, strings.Join(strings.Fields(p.Subtype+" "+p.FileName()+" "+string(b)), " "))
	})
	return strings.Join(leaves, "|")
}

func TestUnwrap(t *testing.T) {
	pdf := mt.File("A.PDF", "%PDF")
	// The example of MS-OXRTFCP §3.1.1.
	compressed, _ := hex.DecodeString("2d0000002b0000004c5a4675f1c5c7a703000a007263706731323542320af32068656c090020627705b06c647d0a800fa0")
	const encapsulated = `{\rtf1\ansi\ansicpg1252\fromhtml1{\fonttbl{\f1\fcharset163 Arial;}}{\*\htmltag64 <p>}` +
		`\htmlrtf junk\htmlrtf0 {\f1 \'f0\'f5n} \u7879?<b>{\*\unknown x}{\*\htmltag72 </p>}}`
	const inner = "Content-Type: text/plain; charset=utf-8\r\n\r\nhợp đồng"
	cut := mt.TNEF(pdf, mt.File("b.txt", "complete text"))
	for _, tc := range []struct{ name, message, want string }{
		{"file", mt.Winmail("hi", mt.TNEF(pdf)), "plain hi|pdf A.PDF %PDF"},
		{"another label", mt.Part("image/png; name=ATT0001.png", mt.TNEF(pdf)), "pdf A.PDF %PDF"},
		{"labelled as text", mt.Part("text/plain; name=win.dat", mt.TNEF(pdf)), "pdf A.PDF %PDF"},
		{"labelled as a multipart", "Content-Type: multipart/mixed\r\nContent-Disposition: inline; filename=a\r\n\r\n" + mt.TNEF(pdf), "pdf A.PDF %PDF"},
		{"long name", mt.Winmail("", mt.TNEF(mt.File("BAOGIA~1.PDF", "x", mt.Unicode(0x3707, `Báo giá "số 1".pdf`)))),
			`plain|pdf Báo giá "số 1".pdf x`},
		{"code page", mt.Winmail("", mt.TNEF(mt.CodePage(1258), mt.File("\xf0i\xea\xf2n.bin", "x"))), "plain|octet-stream điện.bin x"},
		{"data in a property", mt.Winmail("", mt.TNEF(mt.File("a.bin", "", mt.Property(0x37010102, "data")))), "plain|octet-stream a.bin data"},
		{"nested", mt.Winmail("", mt.TNEF(mt.File("winmail.dat", mt.TNEF(pdf)))), "plain|pdf A.PDF %PDF"},
		{"embedded", mt.Winmail("", mt.TNEF(mt.Embedded("Fwd", mt.TNEF(mt.Properties(mt.Unicode(0x1000, "thư cũ")), mt.Embedded("", mt.TNEF(pdf)))))),
			"plain|plain thư cũ|pdf A.PDF %PDF"},
		{"in an attached message", "Content-Type: message/rfc822\r\n\r\n" + mt.Winmail("hi", mt.TNEF(pdf)), "plain hi|pdf A.PDF %PDF"},
		{"compressed RTF", mt.Winmail("", mt.TNEF(mt.Properties(mt.Property(0x10090102, string(compressed))))), "plain|plain hello world"},
		{"HTML in RTF", mt.Winmail("", mt.TNEF(mt.Properties(mt.RTF(encapsulated)))), "plain|html đơn ệ<b>"},
		{"HTML", mt.Winmail("", mt.TNEF(mt.Properties(mt.Property(0x10130102, "<p>chào</p>")))), "plain|html chào"},
		{"repeated text", mt.Winmail("Dear An,", mt.TNEF(mt.Properties(mt.RTF(`{\rtf1 Dear {\b An},\par}`)), pdf)), "plain Dear An,|pdf A.PDF %PDF"},
		{"other text", mt.Winmail("Scanned", mt.TNEF(mt.Properties(mt.RTF(`{\rtf1 Dear An}`)))), "plain Scanned|plain Dear An"},
		{"cut off", mt.Winmail("", cut[:len(cut)-22]), "plain|pdf A.PDF %PDF|plain b.txt complete|ms-tnef winmail.dat"},
		{"meeting", mt.Winmail("", mt.TNEF(mt.Attribute(1, 0x78008, "IPM.Schedule.Meeting\x00"), pdf)), "plain|pdf A.PDF %PDF|ms-tnef winmail.dat"},
		{"not TNEF", mt.Winmail("", "junk"), "plain|ms-tnef winmail.dat junk"},
		{"signed", mt.Part("application/pkcs7-mime; smime-type=signed-data", mt.Signed(inner, 1000)), "plain hợp đồng"},
		{"signed in chunks", mt.Part("application/x-pkcs7-mime", mt.Signed(inner, 1)), "plain hợp đồng"},
		{"signed TNEF", mt.Part("application/octet-stream; name=SMIME.P7M", mt.Signed(mt.Winmail("hi", mt.TNEF(pdf)), 99)), "plain hi|pdf A.PDF %PDF"},
		{"signed document", mt.Part("application/pkcs7-mime; name=a.pdf.p7m", mt.Signed("%PDF", 9)), "pdf a.pdf %PDF|pkcs7-mime a.pdf.p7m"},
		{"encrypted", mt.Part("application/pkcs7-mime", strings.Replace(mt.Signed(inner, 9), "\x07\x02", "\x07\x03", 1)), "pkcs7-mime"},
	} {
		st, raw := unwrapped(t, tc.message, UnwrapOptions{})
		if got := leavesOf(t, st, raw); got != tc.want || st.Truncated {
			t.Errorf("%s: got %q, truncated %v; want %q", tc.name, got, st.Truncated, tc.want)
		}
		if _, wrapped, _ := ScanStructure(strings.NewReader(tc.message)); wrapped == (tc.name == "not TNEF") {
			t.Errorf("%s: ScanStructure reports %v", tc.name, wrapped)
		}
	}
}

func TestUnwrapIsBounded(t *testing.T) {
	nested, embedded := mt.TNEF(mt.File("a.txt", "x")), mt.TNEF()
	for range maxWrapperDepth {
		nested, embedded = mt.TNEF(mt.File("winmail.dat", nested)), mt.TNEF(mt.Embedded("", embedded))
	}
	for name, message := range map[string]string{
		"nested":   mt.Winmail("", nested),
		"embedded": mt.Winmail("", embedded),
		"files":    mt.Winmail("", mt.TNEF(strings.Repeat(mt.File("a", "x"), maxUnwrappedParts+1))),
		"groups":   mt.Winmail("", mt.TNEF(mt.Properties(mt.RTF(strings.Repeat("{", 1000))))),
		"chunks":   mt.Part("application/pkcs7-mime", mt.Signed(strings.Repeat("x", maxSignedChunks+1), 1)),
	} {
		if st, _ := unwrapped(t, message, UnwrapOptions{}); !st.Truncated {
			t.Errorf("%s: not truncated", name)
		}
	}
}

// failingAt fails one read.
type failingAt struct {
	io.ReaderAt
	left int
}

var errDisk = errors.New("disk error")

func (f *failingAt) ReadAt(p []byte, off int64) (int, error) {
	if f.left--; f.left == -1 {
		return 0, errDisk
	}
	return f.ReaderAt.ReadAt(p, off)
}

// A filter would pass a program if a read error counted as a damaged wrapper.
func TestUnwrapReportsEveryReadError(t *testing.T) {
	message := mt.Winmail("hi", mt.TNEF(mt.File("a.bin", strings.Repeat("x", 40<<10)), mt.File("b.exe", "x")))
	for n := 0; ; n++ {
		raw := &failingAt{strings.NewReader(message), n}
		_, _, err := Unwrap(summarize([]byte(message)).Structure, raw, UnwrapOptions{})
		if raw.left >= 0 {
			return
		}
		if !errors.Is(err, errDisk) {
			t.Fatalf("read %d failed, but Unwrap returned %v", n, err)
		}
	}
}

func TestOpenBodyReadsAnywhere(t *testing.T) {
	data := make([]byte, 5*rawBlockBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	var qp bytes.Buffer
	w := quotedprintable.NewWriter(&qp)
	w.Binary = true
	_, _ = w.Write(data)
	_ = w.Close()
	const qpHeader = "Content-Transfer-Encoding: quoted-printable\r\n\r\n"
	for i, message := range []string{mt.Part("a/b", string(data)), qpHeader + qp.String(), qpHeader + strings.ReplaceAll(qp.String(), "=\r\n", "")} {
		body, err := OpenBody(summarize([]byte(message)).Structure.Root, strings.NewReader(message))
		if err != nil || body.Size() != int64(len(data)) {
			t.Fatalf("message %d: %v, %d bytes", i, err, body.Size())
		}
		got := make([]byte, 9000)
		for at := len(data) - len(got); at >= 0; at -= 7001 {
			if _, err := body.ReadAt(got, int64(at)); err != nil || !bytes.Equal(got, data[at:at+len(got)]) {
				t.Fatalf("message %d at %d: wrong bytes, %v", i, at, err)
			}
		}
	}
}

func TestSearchFindsWrappedTextAndReports(t *testing.T) {
	messages := []string{
		mt.Winmail("", mt.TNEF(mt.File("notes.txt", "Đà Nẵng"))),
		mt.Part("application/pkcs7-mime", mt.Signed("\r\nÐa\u0340 Na\u0303\u0306ng", 5)),
		mt.Mixed("Content-Type: text/rfc822-headers\r\n\r\nSubject: =?utf-8?b?xJDDoCBO4bq1bmc=?=\r\n"),
	}
	for _, subtype := range []string{"delivery-status", "disposition-notification", "feedback-report", "global-delivery-status", "global-headers"} {
		messages = append(messages, mt.Mixed(mt.Part("message/"+subtype, "Diagnostic-Code: Đà Nẵng")))
	}
	for i, message := range messages {
		for text, want := range map[string]bool{"Đà Nẵng": true, "da nang": true, "Ðà": true, "Đá": false} {
			found, err := NewSearcher(NewPattern(text), false).Find(summarize([]byte(message)).Structure, strings.NewReader(message))
			if found != want || err != nil {
				t.Errorf("%q in message %d: %v, %v", text, i, found, err)
			}
		}
	}
}

func FuzzUnwrap(f *testing.F) {
	f.Add(mt.TNEF(mt.CodePage(932), mt.Properties(mt.RTF(`{\rtf1\fromhtml1{\*\htmltag <p>}\u-10179?\'41}`)), mt.Embedded("a", mt.TNEF(mt.File("b", "c")))))
	f.Add(mt.TNEF(mt.Properties(mt.Property(0x10090102, "........LZFu....\x03\x00\x0a\x00rcpg125"))))
	f.Add(mt.Signed(mt.Mixed("\r\na", "\r\nb"), 7))
	f.Fuzz(func(t *testing.T, wrapper string) {
		message := fmt.Sprintf("Content-Type: application/pkcs7-mime\r\n\r\n%s", wrapper)
		st, raw := unwrapped(t, message, UnwrapOptions{Everything: true})
		st.Walk(func(p *Part) {
			if n, err := io.Copy(io.Discard, io.NewSectionReader(raw, p.BodyStart, p.Size())); n != p.Size() || err != nil {
				t.Fatalf("read %d of %d bytes: %v", n, p.Size(), err)
			}
		})
	})
}
