package mdn

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	stdmime "mime"
	"mime/quotedprintable"
	"net/mail"
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// Notification is a whole message with a Report.
type Notification struct {
	Subject, Text string // for people
	Report
	// IncludesOriginal is set by Parse if the third part is the whole original message.
	IncludesOriginal bool
}

// maxPartBytes bounds the text and the report that Parse reads.
const maxPartBytes = 64 << 10

// Parse reads a notification, or the beginning of one. Its only error is ErrNoReport.
func Parse(raw []byte) (*Notification, error) {
	structure, _, _ := mime.ScanStructure(bytes.NewReader(raw)) // only reading can fail
	root := structure.Root
	// RFC 6533 §6 defines the global form. What cannot be decoded is left out.
	if root.Subtype != "report" || len(root.Parts) < 2 || strings.TrimPrefix(root.Parts[1].Subtype, "global-") != "disposition-notification" {
		return nil, ErrNoReport
	}
	content := func(p *mime.Part) []byte {
		text, _ := mime.DecodeText(p, mime.DecodeTransfer(p.Encoding, bytes.NewReader(raw[p.BodyStart:p.End])))
		decoded, _ := io.ReadAll(io.LimitReader(text, maxPartBytes))
		return decoded
	}
	report, err := parseReport(mime.ParseHeader(bytes.TrimLeft(content(root.Parts[1]), "\r\n")))
	if err != nil {
		return nil, err
	}
	n := &Notification{Report: *report, IncludesOriginal: len(root.Parts) > 2 && root.Parts[2].Message != nil}
	n.Subject = mime.DecodeHeader(mime.ParseHeader(raw[:root.BodyStart]).Get("Subject"))
	text := root.Parts[0]
	for text.IsMultipart() {
		text = text.Parts[0]
	}
	if text.Type == "text" && text.Subtype == "plain" {
		n.Text = strings.ReplaceAll(string(content(text)), "\r\n", "\n")
	}
	return n, nil
}

// Compose returns the notification as a message, which the submission server completes with Date and
// Message-ID. It must be sent with a null envelope sender (RFC 8098 §3). original is the whole
// message that is answered, or nil to leave it out.
func (n *Notification) Compose(from mail.Address, to []smtp.Address, original io.Reader) io.Reader {
	var b bytes.Buffer // writing to it cannot fail
	var recipients []string
	for _, a := range to {
		recipients = append(recipients, "<"+a.Wire(a.NeedsUTF8())+">")
	}
	subject := strings.ReplaceAll(stdmime.QEncoding.Encode("utf-8", oneLine(n.Subject)), "?= =?", "?=\r\n =?")
	fmt.Fprintf(&b, "From: %s\r\nTo: %s\r\nSubject: %s\r\n", from.String(), strings.Join(recipients, ",\r\n "), subject)
	if id := oneLine(n.OriginalMessageID); id != "" {
		fmt.Fprintf(&b, "In-Reply-To: %s\r\nReferences: %[1]s\r\n", id)
	}
	report, reportType := n.format(), "disposition-notification"
	if !plaintext.IsASCII(report) {
		reportType = "global-" + reportType
	}
	boundary := rand.Text()
	// RFC 3834 §5: Auto-Submitted keeps auto-replies from answering.
	fmt.Fprintf(&b, "Auto-Submitted: auto-replied\r\nMIME-Version: 1.0\r\nContent-Type: multipart/report; report-type=%s;\r\n boundary=%s\r\n\r\n", reportType, boundary)
	fmt.Fprintf(&b, "--%s\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n", boundary)
	text := quotedprintable.NewWriter(&b)
	_, _ = io.WriteString(text, n.Text)
	_ = text.Close()
	fmt.Fprintf(&b, "\r\n--%s\r\nContent-Type: message/%s\r\n", boundary, reportType)
	if !plaintext.IsASCII(report) {
		b.WriteString("Content-Transfer-Encoding: 8bit\r\n")
	}
	b.WriteString("\r\n" + report)
	end := strings.NewReader("\r\n--" + boundary + "--\r\n")
	if original == nil {
		return io.MultiReader(&b, end)
	}
	fmt.Fprintf(&b, "\r\n--%s\r\nContent-Type: message/rfc822\r\nContent-Transfer-Encoding: 8bit\r\n\r\n", boundary)
	return io.MultiReader(&b, original, end)
}
