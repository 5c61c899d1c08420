package letter

import (
	"encoding/base64"
	"fmt"
	"io"
	"slices"
)

// Attachment is a file in a letter. It is sent as application/octet-stream, so that mail clients
// do not display it.
type Attachment struct {
	Name    string // printable ASCII without quotes
	Content []byte
}

// writeBody ends a header with the fields of MIME, and writes the text and the attachment, if any.
func writeBody(w io.Writer, text string, file *Attachment) error {
	if file == nil {
		return WriteText(w, text)
	}
	const boundary = "=_letter" // "=_" occurs in neither quoted-printable nor base64
	if _, err := fmt.Fprintf(w, "Content-Type: multipart/mixed; boundary=%q\r\n\r\n--%[1]s\r\n", boundary); err != nil {
		return err
	}
	if err := WriteText(w, text); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "\r\n--%s\r\nContent-Type: application/octet-stream\r\nContent-Disposition: attachment; filename=%q\r\n"+
		"Content-Transfer-Encoding: base64\r\n\r\n", boundary, file.Name)
	if err != nil {
		return err
	}
	const bytesPerLine = 57 // RFC 2045 §6.8: 76 characters
	for line := range slices.Chunk(file.Content, bytesPerLine) {
		if _, err := io.WriteString(w, base64.StdEncoding.EncodeToString(line)+"\r\n"); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintf(w, "--%s--\r\n", boundary)
	return err
}
