package mime_test

import (
	"fmt"
	"io"
	"log"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// Summarize parses a message in one pass. Its parts are then read by their offsets.
func Example() {
	raw := strings.NewReader("Subject: =?utf-8?q?Xin_ch=C3=A0o?=\r\n" +
		"Content-Type: text/plain; charset=iso-8859-1\r\n" +
		"Content-Transfer-Encoding: quoted-printable\r\n\r\n" +
		"Caf=E9 at ten?")
	summary, err := mime.Summarize(raw)
	if err != nil {
		log.Fatal(err)
	}
	subject, _, _ := summary.Field("subject")
	fmt.Println(mime.DecodeHeader(subject))
	for _, part := range summary.Structure.TextParts() {
		text, err := io.ReadAll(mime.DecodePart(part, io.NewSectionReader(raw, part.BodyStart, part.Size())))
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%s/%s: %s\n", part.Type, part.Subtype, text)
	}
	// Output:
	// Xin chào
	// text/plain: Café at ten?
}
