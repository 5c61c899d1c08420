package dkim

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// Chain is what the servers that passed a message on have sealed (ARC, RFC 8617). That it is valid says who they were, not that they tell the truth.
type Chain struct {
	Value  string // "none", "pass" or "fail"
	Reason string // why it fails, in our own words
	// Hops are the oldest first. Unless Value is "pass" they are mere claims.
	Hops []Hop
	// SignsAuthor tells that the last hop's signature covers the From field.
	SignsAuthor bool
	// Unanswered is the domain for want of whose key the chain fails, if the DNS gave no answer.
	Unanswered string
}

// Hop is one server of a Chain.
type Hop struct {
	Domain  string // that sealed
	Results string // what it found when the message came, as the value of an Authentication-Results field
}

// arcSet are the three fields of one hop.
type arcSet struct {
	results         *mime.Field
	signature, seal *signature
}

// maxSets: RFC 8617 §4.2.1.
const maxSets = 50

var errSets = errors.New("the ARC sets are incomplete or not numbered from 1")

// parseSets: RFC 8617 §5.2, steps 1 to 3.
func parseSets(fields map[string][]mime.Field) ([]arcSet, error) {
	results, signatures, seals := fields["arc-authentication-results"], fields["arc-message-signature"], fields["arc-seal"]
	if len(seals) > maxSets || len(results) != len(seals) || len(signatures) != len(seals) {
		return nil, errSets
	}
	sets := make([]arcSet, len(seals))
	setOf := func(t tags) *arcSet {
		if i := t.number("i"); i >= 1 && i <= int64(len(sets)) {
			return &sets[i-1]
		}
		return &arcSet{} // which leaves a gap, as a number does that comes twice
	}
	for i := range sets {
		instance, _, _ := strings.Cut(results[i].Value(), ";")
		t, _ := parseTags(instance) // what cannot be read has no number
		signature, seal := parseARCSignature(signatures[i]), parseSignature(seals[i])
		setOf(t).results, setOf(signature.tags).signature, setOf(seal.tags).seal = &results[i], signature, seal
	}
	status := "none"
	for _, set := range sets {
		if set.results == nil || set.signature == nil || set.seal == nil {
			return nil, errSets
		}
		set.signature.require("h", !slices.Contains(set.signature.names, "arc-seal")) // RFC 8617 §4.1.2
		set.seal.require("h", !set.seal.tags.has("h"))                                // RFC 8617 §4.1.3
		set.seal.require("cv", strings.EqualFold(set.seal.tags["cv"], status))
		if set.seal.err != nil {
			return nil, set.seal.err
		}
		status = "pass"
	}
	return sets, nil
}

// VerifyChain validates the ARC chain (RFC 8617 §5.2). Silence of the DNS makes it fail (§5.2.1). Errors are those of reading the body.
func (m *Message) VerifyChain(ctx context.Context, r Resolver) (Chain, error) {
	sets, malformed := parseSets(m.fields)
	if malformed != nil {
		return Chain{Value: "fail", Reason: malformed.Error()}, nil
	}
	if len(sets) == 0 {
		return Chain{Value: "none"}, nil
	}
	body, err := m.hashBody(sets[len(sets)-1].signature.relaxedBody)
	if err != nil {
		return Chain{}, fmt.Errorf("%w: %w", errUnread, err)
	}
	return m.verifySets(ctx, r, sets, body), nil
}

func (m *Message) verifySets(ctx context.Context, r Resolver, sets []arcSet, body *bodyHash) Chain {
	last := sets[len(sets)-1].signature
	c := Chain{Value: "pass", SignsAuthor: m.signsAuthor(last)}
	for _, set := range sets {
		_, results, _ := strings.Cut(set.results.Value(), ";")
		c.Hops = append(c.Hops, Hop{Domain: set.seal.domain, Results: results})
	}
	if err := m.verifyMessageSignature(ctx, r, last, body); err != nil {
		return c.failed(last, err)
	}
	for i, set := range slices.Backward(sets) {
		if err := set.seal.verifyDigest(ctx, r, sealDigest(sets[:i+1])); err != nil {
			return c.failed(set.seal, err)
		}
	}
	return c
}

// verifyMessageSignature: RFC 6376 §6.1.3.
func (m *Message) verifyMessageSignature(ctx context.Context, r Resolver, s *signature, body *bodyHash) error {
	switch {
	case s.err != nil:
		return s.err
	case s.tags.has("l") && s.tags.number("l") != body.length:
		return errPartlySigned
	case !bytes.Equal(body.sum, s.tags.binary("bh")):
		return errChanged
	}
	return s.verifyDigest(ctx, r, m.headerDigest(s))
}

// headerDigest is what an ARC-Message-Signature signs (RFC 6376 §3.7).
func (m *Message) headerDigest(s *signature) []byte {
	signed := make([]byte, 0, 1024)
	for _, f := range m.signedFields(s) {
		signed = append(appendCanonical(signed, f, s.relaxedHeader), lineEnd...)
	}
	digest := sha256.Sum256(appendCanonical(signed, s.unsigned(), s.relaxedHeader))
	return digest[:]
}

func (c Chain) failed(s *signature, err error) Chain {
	c.Value, c.Reason = "fail", err.Error()
	if errors.Is(err, errNoAnswer) {
		c.Unanswered = s.domain
	}
	return c
}

// sealDigest is what the seal of the last set signs (RFC 8617 §5.1.1).
func sealDigest(sets []arcSet) []byte {
	var signed []byte
	for i, set := range sets {
		seal := set.seal.field
		if i == len(sets)-1 {
			seal = set.seal.unsigned()
		}
		for _, f := range []mime.Field{*set.results, set.signature.field, seal} {
			signed = append(appendCanonical(signed, f, true), lineEnd...)
		}
	}
	digest := sha256.Sum256(signed[:len(signed)-len(lineEnd)])
	return digest[:]
}

// parseARCSignature reads an ARC-Message-Signature.
func parseARCSignature(f mime.Field) *signature { return parseMessageSignature(f, "relaxed/relaxed") }
