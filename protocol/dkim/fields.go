package dkim

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// overSigned are signed as often as they are there and once more.
//
// RFC 6376 §5.4.1 names what says whose the message is, what it is about, and where answers go; the fields of MIME decide what a reader sees.
var overSigned = []string{"From", "Reply-To", "Subject", "Date", "To", "Cc", "Message-ID", "MIME-Version", "Content-Type", "Content-Transfer-Encoding"}

// signed are signed as often as they are there. Lists and gateways add some of them in good faith, so that a later one does not break anything.
var signed = []string{
	"Sender", "In-Reply-To", "References", "Content-ID", "Content-Description",
	"Resent-Date", "Resent-From", "Resent-Sender", "Resent-To", "Resent-Cc", "Resent-Message-ID",
	"List-Id", "List-Help", "List-Subscribe", "List-Post", "List-Owner", "List-Archive",
	"List-Unsubscribe", "List-Unsubscribe-Post", // RFC 8058 §4: one-click needs both signed
}

// NamesToSign are those of the fields that our signatures cover.
func NamesToSign() []string { return slices.Concat(overSigned, signed) }

// SignedNames are those of the fields that the signatures of a header cover, valid or not.
func SignedNames(h mime.Header) (names []string) {
	for _, f := range h {
		if strings.EqualFold(f.Name, "DKIM-Signature") || strings.EqualFold(f.Name, "ARC-Message-Signature") {
			names = append(names, parseSignature(f).names...)
		}
	}
	return names
}

const (
	// MaxHeaderBytes bounds the header of a message that can be signed.
	MaxHeaderBytes = 256 << 10
	// maxNames bounds h=, which stands on one line (RFC 5322 §2.1.1).
	maxNames = 900
)

// ErrUnsignable is wrapped by errors about messages that cannot be signed, whatever the key.
var ErrUnsignable = errors.New("message cannot be signed")

// readHeader reads up to the body, without our own Return-Path field.
func readHeader(r *bufio.Reader) (mime.Header, error) {
	var raw []byte
	start := true
	for {
		b, err := r.ReadSlice('\n')
		if start && (string(b) == "\r\n" || string(b) == "\n") || err == io.EOF && len(b) == 0 {
			break // a message may end with its header
		}
		if raw = append(raw, b...); len(raw) > MaxHeaderBytes {
			return nil, fmt.Errorf("%w: the header exceeds %d bytes", ErrUnsignable, MaxHeaderBytes)
		}
		if err != nil && err != io.EOF && !errors.Is(err, bufio.ErrBufferFull) {
			return nil, fmt.Errorf("read header: %w", err)
		}
		start = err == nil
	}
	h := mime.ParseHeader(raw)
	if len(h) > 0 && strings.EqualFold(h[0].Name, "Return-Path") {
		h = h[1:]
	}
	for _, f := range h {
		if f.Name == "" { // verifiers differ in what they take such a line for
			return nil, fmt.Errorf("%w: malformed header line", ErrUnsignable)
		}
	}
	return h, nil
}

// namesToSign returns the field names for h=.
func (m *Message) namesToSign() (names []string, err error) {
	switch n := len(m.fields["from"]); {
	case n == 0: // RFC 6376 §5.4: it must be signed
		return nil, fmt.Errorf("%w: no From field", ErrUnsignable)
	case n > 1: // RFC 5322 §3.6 allows one; nobody can say which of several a reader sees
		return nil, fmt.Errorf("%w: %d From fields", ErrUnsignable, n)
	}
	total := 0
	for i, name := range NamesToSign() {
		present := len(m.fields[strings.ToLower(name)])
		n := present
		if i < len(overSigned) {
			n++
		}
		if total += n * (len(name) + 1); total > maxNames {
			return nil, fmt.Errorf("%w: %d %s header fields", ErrUnsignable, present, name)
		}
		for range n {
			names = append(names, name)
		}
	}
	return names, nil
}
