package dkim

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/protocol/mime"
)

// Seal returns the three fields by which a server that passes a message on adds itself to its ARC chain (RFC 8617 §5.1). results is what the server found
// when the message came, as the value of an Authentication-Results field. Errors are those of reading the body, or wrap [ErrUnsignable]: the chain so
// far does not verify, to which a seal adds nothing, or there is no RSA key, the only kind that verifiers of ARC all know.
func (s *Signer) Seal(ctx context.Context, m *Message, r Resolver, results string, now time.Time) ([]byte, error) {
	return s.SealChanged(ctx, m, m, r, results, now)
}

// SealChanged is Seal for a message m that this server has changed. The existing chain is validated
// on the message as it was received (RFC 8617 §5.1).
func (s *Signer) SealChanged(ctx context.Context, received, m *Message, r Resolver, results string, now time.Time) ([]byte, error) {
	k := slices.IndexFunc(s.keys, func(k Key) bool { return k.Algorithm == RSA })
	if k < 0 || len(m.fields["from"]) != 1 {
		return nil, fmt.Errorf("%w: an ARC seal requires an RSA key and one From field", ErrUnsignable)
	}
	chain, err := received.VerifyChain(ctx, r)
	if err != nil {
		return nil, err
	}
	sets, err := parseSets(m.fields)
	if err != nil || chain.Value == "fail" || len(sets) == maxSets {
		return nil, fmt.Errorf("%w: ARC chain: %s", ErrUnsignable, cmp.Or(chain.Reason, "too many sets"))
	}
	body, err := m.hashBody(true)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errUnread, err)
	}
	common := fmt.Sprintf("i=%d; a=rsa-sha256; d=%s; s=%s; t=%d;\r\n\t", len(sets)+1, s.keys[k].Domain, s.keys[k].Selector, now.Unix())
	found := newField("ARC-Authentication-Results", fmt.Sprintf("i=%d; %s", len(sets)+1, strings.ReplaceAll(results, ";\t", ";\r\n\t")))
	if len(found.Raw) > compose.MaxLineBytes {
		found.Raw = []byte(compose.Field(found.Name, found.Value()))
	}
	set := arcSet{results: &found, seal: parseSignature(newField("ARC-Seal", common+"cv="+chain.Value+"; b=")),
		signature: parseARCSignature(newField("ARC-Message-Signature", fmt.Sprintf("%sc=relaxed/relaxed; bh=%s;\r\n\th=%s;\r\n\tb=",
			common, base64.StdEncoding.EncodeToString(body.sum), strings.Join(m.namesToSeal(), ":"))))}
	if err := set.signature.complete(s.private[k], m.headerDigest(set.signature)); err != nil {
		return nil, err
	}
	if err := set.seal.complete(s.private[k], sealDigest(append(sets, set))); err != nil {
		return nil, err
	}
	return slices.Concat(set.seal.field.Raw, set.signature.field.Raw, found.Raw), nil
}

func newField(name, value string) mime.Field {
	return mime.Field{Name: name, Raw: []byte(name + ": " + value + "\r\n")}
}

// namesToSeal: RFC 8617 §4.1.2 has DKIM signatures signed as well. Two fields of each name still fit one line.
func (m *Message) namesToSeal() (names []string) {
	for _, name := range append(NamesToSign(), "DKIM-Signature") {
		name = strings.ToLower(name)
		names = append(names, slices.Repeat([]string{name}, min(2, len(m.fields[name])))...)
	}
	return names
}

// complete gives b=, with which the field ends, its value.
func (s *signature) complete(private crypto.Signer, digest []byte) error {
	value, err := private.Sign(rand.Reader, digest, crypto.SHA256)
	if err != nil {
		return fmt.Errorf("seal: %w", err)
	}
	lines := slices.Collect(slices.Chunk(base64.StdEncoding.AppendEncode(nil, value), 64))
	s.field.Raw = fmt.Appendf(nil, "%s%s\r\n", bytes.TrimSpace(s.field.Raw), bytes.Join(lines, []byte("\r\n\t")))
	return nil
}
