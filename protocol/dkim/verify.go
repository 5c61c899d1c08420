package dkim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
)

// MaxSignatures is how many DKIM signatures of a message are verified, from the top: each costs a DNS query.
const MaxSignatures = 8

// Limits of what one signature covers, which bound the work for a message with MaxSignatures.
const (
	maxCoveredNames = 200
	maxCoveredLines = 1000
	maxCoveredBytes = 64 << 10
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
	errTooCostly    = errors.New("the signed header is too long")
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
		s := parseDKIMSignature(fields[i])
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
	r.Reason = err.Error()
	return r, nil
}

// verify follows RFC 6376 §6.1.
func (m *Message) verify(ctx context.Context, r Resolver, s *signature) (err error) {
	defer func() { // in a goroutine of Verify, a panic would end the process
		if p := recover(); p != nil {
			err = fmt.Errorf("the verifier panicked: %v", p)
		}
	}()
	switch {
	case s.err != nil:
		return s.err
	case s.tags.has("l") || !m.signsAuthor(s): // §8.2: anybody may have written the rest
		return errPartlySigned
	case m.tooCostly(s):
		return errTooCostly
	case !slices.Contains(s.names, "from"):
		return errors.New("the From field is not signed")
	case s.tags.has("x") && s.tags.number("x") < time.Now().Unix():
		return errors.New("the signature has expired")
	}
	// The header comes first, so that only the owner of a key can make us read the body.
	if err := s.verifyDigest(ctx, r, m.headerDigest(s)); err != nil {
		return err
	}
	body, err := m.hashBody(s.relaxedBody)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnread, err)
	}
	if !bytes.Equal(body.sum, s.tags.binary("bh")) {
		return errChanged
	}
	return nil
}

func (m *Message) tooCostly(s *signature) bool {
	size, lines := 0, 0
	for _, f := range append(m.signedFields(s), s.field) {
		size, lines = size+len(f.Raw), lines+bytes.Count(f.Raw, []byte{'\n'})
	}
	return len(s.names) > maxCoveredNames || size > maxCoveredBytes || lines > maxCoveredLines
}

// parseDKIMSignature reads a DKIM-Signature field (RFC 6376 §3.5).
func parseDKIMSignature(f mime.Field) *signature {
	s := parseMessageSignature(f, "simple/simple")
	s.require("v", s.tags["v"] == "1")
	s.require("q", s.tags.allows("q", "dns/txt"))
	s.require("i", !s.tags.has("i") || identityWithin(s.tags["i"], s.domain))
	return s
}

// identityWithin reports whether the domain of i= is domain or one of its subdomains. Domain names
// are compared without regard to case, and as A-labels (RFC 8616 §5).
func identityWithin(identity, domain string) bool {
	at := strings.LastIndexByte(identity, '@')
	name, err := asciiDomain(strings.Join(strings.Fields(identity[at+1:]), ""))
	return at >= 0 && err == nil && (name == domain || strings.HasSuffix(name, "."+domain))
}
