package node

import (
	"context"
	"errors"
	"io"
	"net/netip"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
)

// sign makes the DKIM signatures of a message that leaves (queue.Mail.Sign): one for each key of the domain in its From field, which is what
// DMARC compares with the domain of the signature. Mail from outside that is only forwarded is sealed instead.
func (f *mailflow) sign(ctx context.Context, m *queue.Message, open func() (io.ReadCloser, error)) ([]byte, error) {
	if !ownMail(m, config.SMTPTrustedNetworks.From(f.directory.Lookup)) {
		return f.sealForwarded(ctx, m, open)
	}
	domain := authorDomain(m)
	if domain == "" {
		return nil, nil
	}
	return f.signAs(domain, m, func(signer *dkim.Signer) ([]byte, error) { return signer.Sign(ctx, open) })
}

// signAs calls sign with the keys of a domain, if it has any.
func (f *mailflow) signAs(domain string, m *queue.Message, sign func(*dkim.Signer) ([]byte, error)) ([]byte, error) {
	signer, err := f.signers.Of(domain)
	switch {
	case errors.Is(err, seal.ErrOtherKey):
		f.log.Warn("a message leaves without its DKIM signature", "pkg", "node", "msg", m.QueueId, "err", err)
		return nil, nil // the status says so, too; waiting would not help
	case err != nil || signer == nil:
		return nil, err
	}
	fields, err := sign(signer)
	if errors.Is(err, dkim.ErrUnsignable) {
		f.log.Info("a message cannot be signed", "pkg", "node", "msg", m.QueueId, "err", err)
		return nil, nil
	}
	return fields, err
}

// ownMail tells whether a message is of this site: a user submitted it, a client of a trusted network did, or it was written here.
func ownMail(m *queue.Message, trusted []netip.Prefix) bool {
	if m.Account != 0 || m.Client == "" {
		return true
	}
	client, err := netip.ParseAddr(m.Client)
	if err != nil {
		return false
	}
	for _, p := range trusted {
		if p.Contains(client.Unmap()) {
			return true
		}
	}
	return false
}

// authorDomain is the domain of the From field, "" when there is not just one.
func authorDomain(m *queue.Message) string {
	s, err := mime.UnmarshalSummary(m.Summary)
	if err != nil {
		return ""
	}
	e, known := s.Envelope()
	if !known || len(e.From) == 0 {
		return ""
	}
	var found string
	for _, a := range e.From {
		domain, err := smtp.ParseDomain(a.Host)
		if err != nil || found != "" && domain != found {
			return ""
		}
		found = domain
	}
	return found
}
