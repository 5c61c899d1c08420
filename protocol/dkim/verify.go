package dkim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/emersion/go-msgauth/dkim"
)

// MaxSignatures is how many DKIM signatures of a message are verified, from the top: each costs a question, and a pass over the body.
const MaxSignatures = 8

// Limits of what one signature covers. The library's time grows with the square of a field's lines, with the names in h= times the fields, and with
// the square of the blank lines in a row.
const (
	maxCoveredNames = 200
	maxCoveredLines = 1000
	maxCoveredBytes = 64 << 10
	maxBlankLines   = 10_000
)

// Result is what became of one signature.
type Result struct {
	Value    string // "pass", "fail", "policy", "temperror" or "permerror" (RFC 8601 §2.7.1)
	Domain   string // in lower case and as A-labels; "" if the signature names none
	Selector string // as the sender wrote it
	Reason   string // why it did not pass; it may quote the sender
}

var (
	errChanged      = errors.New("the signature does not match the message")
	errPartlySigned = errors.New("only a part of the message is signed")
	errTooCostly    = errors.New("the signed header is too long, or the body has too many blank lines")
	errUnread       = errors.New("read the body")
)

// Verify checks the DKIM signatures, side by side: a signer whose name servers are silent does not use up the time of the others. ctx bounds the
// questions to the DNS. Errors are those of reading the body.
func (m *Message) Verify(ctx context.Context, r Resolver) ([]Result, error) {
	fields := m.fields["dkim-signature"]
	n := min(len(fields), MaxSignatures)
	results, unread := make([]Result, n), make([]error, n)
	var others sync.WaitGroup
	for i := range n {
		s := parseSignature(fields[i])
		one := func() { results[i], unread[i] = s.result(m.verify(ctx, r, s)) }
		if i < n-1 {
			others.Go(one)
		} else {
			one()
		}
	}
	others.Wait()
	return results, errors.Join(unread...)
}

func (s *signature) result(err error) (Result, error) {
	r := Result{Value: "permerror", Domain: s.domain, Selector: s.selector}
	switch {
	case err == nil:
		r.Value = "pass"
		return r, nil
	case errors.Is(err, errUnread):
		return r, err
	case errors.Is(err, errNoAnswer):
		r.Value = "temperror"
	case errors.Is(err, errPartlySigned), errors.Is(err, errTooCostly):
		r.Value = "policy"
	case errors.Is(err, errChanged):
		r.Value = "fail"
	}
	r.Reason = strings.TrimPrefix(err.Error(), "dkim: ")
	return r, nil
}

func (m *Message) verify(ctx context.Context, r Resolver, s *signature) error {
	if s.err != nil {
		return s.err
	}
	if s.tags.has("l") || !m.signsAuthor(s) { // RFC 6376 §8.2: anybody may have written the rest
		return errPartlySigned
	}
	header := m.coveredHeader(s)
	if len(s.names) > maxCoveredNames || len(header) > maxCoveredBytes || bytes.Count(header, []byte{'\n'}) > maxCoveredLines {
		return errTooCostly
	}
	record, err := s.keyRecord(ctx, r)
	if err != nil {
		return err
	}
	body, err := m.openBody()
	if err != nil {
		return fmt.Errorf("%w: %w", errUnread, err)
	}
	defer body.Close()
	guarded := &guardedBody{r: body}
	message := struct{ io.Reader }{io.MultiReader(bytes.NewReader(header), guarded)} // hides WriteTo, which allocates 32 KiB
	if err := verifyFirst(message, record); guarded.err == nil {
		return err
	}
	return guarded.err
}

// coveredHeader has a signature on top, and below it only the fields that it covers.
func (m *Message) coveredHeader(s *signature) []byte {
	header := append(make([]byte, 0, 2048), s.field.Raw...)
	for _, f := range slices.Backward(m.signedFields(s)) {
		header = append(header, f.Raw...)
	}
	return append(header, lineEnd...)
}

// verifyFirst has the library verify the topmost signature. For several it would start goroutines, in which a panic ends the process.
func verifyFirst(message io.Reader, record string) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the verifier panicked: %v", p)
		}
	}()
	all, err := dkim.VerifyWithOptions(message, &dkim.VerifyOptions{MaxVerifications: 1, LookupTXT: func(string) ([]string, error) { return []string{record}, nil }})
	switch {
	case len(all) == 0:
		return errors.Join(errors.New("malformed signature"), err)
	case all[0].Err == nil || dkim.IsPermFail(all[0].Err):
		return all[0].Err
	}
	return errChanged
}

// guardedBody always ends in io.EOF, and keeps why it ended early.
type guardedBody struct {
	r          io.Reader
	blankLines int // at the end of what was read
	err        error
}

// Read implements io.Reader.
func (g *guardedBody) Read(p []byte) (int, error) {
	n, err := g.r.Read(p)
	text := len(bytes.TrimRight(p[:n], " \t\r\n"))
	if text > 0 {
		g.blankLines = 0
	}
	switch g.blankLines += bytes.Count(p[text:n], []byte{'\n'}); {
	case err != nil && !errors.Is(err, io.EOF):
		g.err = fmt.Errorf("%w: %w", errUnread, err)
	case g.blankLines > maxBlankLines:
		g.err = errTooCostly
	default:
		return n, err
	}
	return 0, io.EOF
}
