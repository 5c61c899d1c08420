package dkim

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// tags are a list such as "a=b; c=d" (RFC 6376 §3.2).
type tags map[string]string

func parseTags(list string) (tags, error) {
	t := make(tags, 12)
	for part := range strings.SplitSeq(strings.TrimSuffix(trim(list), ";"), ";") {
		name, value, found := strings.Cut(part, "=")
		if name = trim(name); !found || name == "" || name[0]|0x20 < 'a' || name[0]|0x20 > 'z' || t.has(name) {
			return t, errors.New("malformed list of tags")
		}
		t[name] = trim(value)
	}
	return t, nil
}

// parseKeyTags reads a key record. DNS editors leave empty and repeated tags in them, which other
// verifiers accept.
func parseKeyTags(record string) tags {
	t := tags{}
	for part := range strings.SplitSeq(record, ";") {
		if name, value, found := strings.Cut(part, "="); found {
			t[trim(name)] = trim(value)
		}
	}
	return t
}

func trim(s string) string { return strings.TrimFunc(s, isSpace) }

func (t tags) has(name string) bool {
	_, ok := t[name]
	return ok
}

// list is a value with colons, in lower case.
func (t tags) list(name string) []string {
	items := strings.Split(strings.ToLower(t[name]), ":")
	for i := range items {
		items[i] = trim(items[i])
	}
	return items
}

// allows tells whether a list has an item, or is not there.
func (t tags) allows(name, item string) bool {
	return !t.has(name) || slices.Contains(t.list(name), item)
}

// binary is a value in base64; empty if it is none.
func (t tags) binary(name string) []byte {
	b, err := base64.StdEncoding.DecodeString(strings.ReplaceAll(strings.ReplaceAll(t[name], " ", ""), "\t", ""))
	if err != nil {
		return nil
	}
	return b
}

// number is -1 for a value that is none.
func (t tags) number(name string) int64 {
	n, err := strconv.ParseUint(t[name], 10, 63)
	if err != nil {
		return -1
	}
	return int64(n)
}

// signature is a DKIM-Signature, an ARC-Message-Signature or an ARC-Seal.
type signature struct {
	field            mime.Field
	tags             tags
	domain, selector string
	algorithm        Algorithm
	value            []byte
	relaxedHeader    bool
	relaxedBody      bool
	names            []string // of the signed fields
	err              error    // why it cannot be verified
}

// parseSignature reads what all three kinds have.
func parseSignature(f mime.Field) *signature {
	s := &signature{field: f}
	s.tags, s.err = parseTags(string(rawValue(f)))
	s.domain, _ = asciiDomain(s.tags["d"]) // "" is refused below
	s.selector, s.value, s.names = s.tags["s"], s.tags.binary("b"), s.tags.list("h")
	algorithm, sha256 := strings.CutSuffix(s.tags["a"], "-sha256") // RFC 8301 §3.1: not SHA-1
	s.algorithm = Algorithm(algorithm)
	s.require("a", sha256 && (s.algorithm == RSA || s.algorithm == Ed25519))
	s.require("d", s.domain != "")
	s.require("s", isSelector(s.selector))
	s.require("b", len(s.value) > 0)
	for _, name := range []string{"t", "x", "l"} {
		s.require(name, !s.tags.has(name) || s.tags.number(name) >= 0)
	}
	return s
}

// isSelector keeps out names at which the signer's name servers might fail: a forger would get "temperror" by them.
func isSelector(s string) bool {
	return s != "" && len(s) <= smtp.MaxDomainBytes && strings.Trim(strings.ToLower(s), "abcdefghijklmnopqrstuvwxyz0123456789-_.") == ""
}

// require notes the first tag that is wrong.
func (s *signature) require(tag string, ok bool) {
	if !ok && s.err == nil {
		s.err = fmt.Errorf("tag %s is missing or invalid", tag)
	}
}

// parseMessageSignature reads a DKIM-Signature or an ARC-Message-Signature. canonical is the default
// of c=.
func parseMessageSignature(f mime.Field, canonical string) *signature {
	s := parseSignature(f)
	if s.tags.has("c") {
		canonical = strings.ToLower(s.tags["c"])
	}
	header, body, both := strings.Cut(canonical, "/")
	s.relaxedHeader, s.relaxedBody = header == "relaxed", body == "relaxed"
	s.require("c", (s.relaxedHeader || header == "simple") && (s.relaxedBody || body == "simple" || !both))
	s.require("h", s.tags.has("h"))
	s.require("bh", s.tags.has("bh"))
	return s
}

// unsigned is the field as it was when it was signed: b= has no value (RFC 6376 §3.7).
func (s *signature) unsigned() mime.Field {
	raw := s.field.Raw
	at := len(raw) - len(rawValue(s.field))
	for part := range bytes.SplitSeq(raw[at:], []byte{';'}) {
		if name, _, found := bytes.Cut(part, []byte{'='}); found && trim(string(name)) == "b" {
			return mime.Field{Name: s.field.Name, Raw: slices.Concat(raw[:at+len(name)+1], raw[at+len(part):])}
		}
		at += len(part) + 1
	}
	return s.field
}
