package mailflow

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/filter/origin"
)

// sign returns the DKIM signatures of an outgoing message (queue.Mail.Sign), one for each key of the
// domain in its From field, which DMARC compares with the signing domain. Forwarded external mail
// gets an ARC seal instead, and both if its From was rewritten.
func (f *Flow) sign(ctx context.Context, m *queue.Message, open func() (io.ReadCloser, error)) (_ []byte, err error) {
	if m.List != "" {
		return f.signListCopy(ctx, m, open)
	}
	var arc []byte
	domain := ""
	if ownMail(m, config.SMTPTrustedNetworks.From(f.Directory.Lookup)) {
		domain = authorDomain(m)
	} else if arc, err = f.sealForwarded(ctx, m, open); err != nil {
		return nil, err
	}
	if m.FromRewritten {
		domain = smtp.DomainOf(m.PassedBy)
	}
	if domain == "" {
		return arc, nil
	}
	fields, err := f.signAs(domain, m, func(signer *dkim.Signer) ([]byte, error) { return signer.Sign(ctx, open) })
	return append(fields, arc...), err
}

// signAs calls sign with the keys of a domain, if it has any.
func (f *Flow) signAs(domain string, m *queue.Message, sign func(*dkim.Signer) ([]byte, error)) ([]byte, error) {
	signer, err := f.signers.Of(domain)
	switch {
	case errors.Is(err, seal.ErrOtherKey):
		f.Logger.Warn("failed to decrypt the DKIM key; sending the message unsigned", "pkg", "node", "msg", m.QueueId, "err", err)
		return nil, nil // the status reports this too, and retrying would not help
	case err != nil || signer == nil:
		return nil, err
	}
	fields, err := sign(signer)
	if errors.Is(err, dkim.ErrUnsignable) {
		f.Logger.Info("the message cannot be signed; sending it unsigned", "pkg", "node", "msg", m.QueueId, "err", err)
		return nil, nil
	}
	return fields, err
}

// ownMail reports whether a message comes from a user, a trusted network or the site itself.
func ownMail(m *queue.Message, trusted []netip.Prefix) bool {
	if m.Account != 0 || m.Client == "" {
		return true
	}
	client, err := netip.ParseAddr(m.Client)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(trusted, func(p netip.Prefix) bool { return p.Contains(client.Unmap()) })
}

// authorDomain returns the domain of the From field, or "" unless there is exactly one.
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

// chainTimeout bounds the DNS queries that verify a message's existing ARC seals.
const chainTimeout = 10 * time.Second

// sealForwarded adds an ARC set to forwarded external mail, with the DKIM key of the forwarding
// address's domain. A message that cannot be sealed is sent unchanged.
func (f *Flow) sealForwarded(ctx context.Context, m *queue.Message, open func() (io.ReadCloser, error)) ([]byte, error) {
	by, err := smtp.ParseAddress(m.PassedBy)
	if err != nil || !config.DeliveryARC.From(f.Directory.Lookup) {
		return nil, nil
	}
	return f.signAs(by.Domain, m, func(signer *dkim.Signer) ([]byte, error) {
		message, header, err := dkim.ReadMessage(open)
		if err != nil {
			return nil, err
		}
		received := message
		if m.Unconverted != nil {
			if received, _, err = dkim.ReadMessage(func() (io.ReadCloser, error) { return m.Unconverted(ctx) }); err != nil {
				return nil, err
			}
		}
		ctx, cancel := context.WithTimeout(ctx, chainTimeout)
		defer cancel()
		keys := origin.Texts{Resolver: f.filters.auth.resolver.Load()}
		return signer.SealChanged(ctx, received, message, keys, cmp.Or(ownResults(header), f.Node.Hostname+"; none"), time.Now())
	})
}

// ownResults returns this site's Authentication-Results. They are above our Received field, where no
// sender can write.
func ownResults(h mime.Header) string {
	ours := slices.IndexFunc(h, func(f mime.Field) bool { return f.Name == "Received" })
	return h[:max(0, ours)].Get("Authentication-Results")
}
