package mdn

import (
	"bytes"
	"io"
	"net/mail"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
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

// Compose is Write for a message in memory.
func (n *Notification) Compose(from mail.Address, to []smtp.Address, original io.Reader) io.Reader {
	var section *io.SectionReader
	if original != nil {
		raw, err := io.ReadAll(original)
		if err != nil {
			return failedReader{err}
		}
		section = io.NewSectionReader(bytes.NewReader(raw), 0, int64(len(raw)))
	}
	var b bytes.Buffer
	_ = n.Write(&b, from, to, section) // memory cannot fail
	return &b
}

type failedReader struct{ err error }

func (f failedReader) Read([]byte) (int, error) { return 0, f.err }

// Write writes the notification as a message, which the submission server completes with Date and
// Message-ID. It must be sent with a null envelope sender (RFC 8098 §3). original is the whole
// message that is answered, or nil to leave it out.
func (n *Notification) Write(w io.Writer, from mail.Address, to []smtp.Address, original *io.SectionReader) error {
	var recipients []string
	for _, a := range to {
		recipients = append(recipients, a.String())
	}
	if _, err := smtp.ParseAddress(from.Address); err != nil { // net/mail keeps a local part without its quotes
		at := max(strings.LastIndexByte(from.Address, '@'), 0)
		from.Address = smtp.Quote(from.Address[:at]) + from.Address[at:]
	}
	report, reportType := n.format(), "disposition-notification"
	if !plaintext.IsASCII(report) {
		reportType = "global-" + reportType
	}
	body := compose.Multipart("report; report-type="+reportType, compose.PlainText(n.Text), compose.Part{Type: "message/" + reportType, Open: compose.String(report)})
	if original != nil {
		body.Parts = append(body.Parts, compose.Part{Type: "message/rfc822", Open: func() (io.ReadCloser, error) {
			return io.NopCloser(io.NewSectionReader(original, 0, original.Size())), nil
		}})
	}
	return compose.Write(w, compose.Field("From", compose.Mailbox(from.Name, from.Address))+compose.Addresses("To", recipients...)+
		compose.Text("Subject", plaintext.Truncate(n.Subject, maxValueBytes))+compose.InReplyTo(n.OriginalMessageID, "")+
		compose.Field("Auto-Submitted", "auto-replied"), body) // RFC 3834 §5
}
