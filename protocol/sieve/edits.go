package sieve

import (
	"bytes"
	"io"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// HeaderEdits is what scripts have done to a message's header (RFC 5293).
type HeaderEdits struct {
	// Top and Bottom are whole fields with their line ends, which go before and behind the message's own.
	Top, Bottom string
	// Deleted names fields of the message as it came.
	Deleted []mime.HeaderChange
}

// None tells whether the message stays as it is.
func (e HeaderEdits) None() bool { return e.Top == "" && e.Bottom == "" && len(e.Deleted) == 0 }

// Edited reads the message with edits that Run has made for it.
func (m *Message) Edited(e HeaderEdits) io.Reader {
	end := int64(len(m.header))
	if e.Bottom != "" && end > 0 && m.header[end-1] != '\n' {
		e.Bottom = "\r\n" + e.Bottom
	}
	return io.MultiReader(strings.NewReader(e.Top), mime.ChangeHeader(bytes.NewReader(m.header), e.Deleted), strings.NewReader(e.Bottom),
		io.NewSectionReader(m.raw, end, m.sizeBytes-end))
}
