package lists

import (
	"context"
	"io"
	"strings"

	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/srs"
	"github.com/quorumail/quorumail/queue"
)

// forwarderMailbox is the local part in the rewritten From of forwarded mail. The forwarding address
// will not do: a bounce could hand the author their own text, signed as coming from that user.
const forwarderMailbox = "noreply"

// RewriteFrom implements queue.Mail.RewriteFrom, for posts and for all other forwarded mail.
func (s *Service) RewriteFrom(ctx context.Context, m *queue.Message, converted func(context.Context) (io.ReadCloser, error)) (*queue.Message, error) {
	if by, _ := smtp.ParseAddress(m.PassedBy); srs.Is(by) {
		return m, nil // a stranger can write to their own return address, and would get any text signed
	}
	before, err := s.readPost(ctx, m)
	if err != nil {
		return nil, err
	}
	after := &post{QueueMessage: m.QueueMessage, site: s.cfg.Site, open: converted}
	if broken, err := breaksDMARC(ctx, m, before, after); err != nil || !broken {
		return m, err
	}
	if m.List != "" {
		return withAuthor(m, List{Address: m.List}.authorFields(before.header)), nil
	}
	via, _, _ := strings.Cut(m.PassedBy, "@")
	return withAuthor(m, viaFields(before.header, via, forwarderMailbox+"@"+smtp.DomainOf(m.PassedBy))), nil
}

// breaksDMARC reports whether receivers would refuse a genuine message after its conversion.
func breaksDMARC(ctx context.Context, m *queue.Message, before, after *post) (bool, error) {
	if err := after.readHeader(ctx); err != nil || before.author.IsNull() {
		return false, err
	}
	lostAuthor := after.author.IsNull() // the address has no ASCII form
	isOwn, sameDomain := before.site.IsOwn(m.QueueMessage), asciiDomain(before.author.Domain) == asciiDomain(smtp.DomainOf(m.PassedBy))
	if sameDomain && (isOwn || m.List != "") || isOwn && before.site.Signs(before.author.Domain) {
		return lostAuthor, nil // this site's SPF or signature is aligned
	}
	f, err := before.find(ctx)
	if err != nil {
		return false, err
	}
	// After a DNS error the policy is unknown, and a rewritten message arrives under any.
	strict := f.DMARC.Value == "temperror" || f.DMARC.Policy == dmarc.Quarantine || f.DMARC.Policy == dmarc.Reject
	if proof, _ := before.authenticate(ctx); !proof.From && m.List == "" && (strict || !isOwn) {
		return false, nil // this site's signature would get a forgery past the receiver's checks
	} else if !strict {
		return lostAuthor, nil
	}
	f, err = after.find(ctx)
	return err == nil && !f.DMARC.DKIM, err
}

// withAuthor returns a copy of m that has fields in place of those that name its author.
func withAuthor(m *queue.Message, fields string) *queue.Message {
	own := edited(m, fields, "From", "Sender", "X-Original-From")
	own.FromRewritten = true
	own.Summary = nil // it names the original author, whose domain must not sign this copy
	return own
}

// edited returns a copy of m with fields on top, and without Return-Path and the named fields.
func edited(m *queue.Message, fields string, without ...string) *queue.Message {
	own := *m
	without = append(without, "Return-Path")
	own.Open = func(ctx context.Context) (io.ReadCloser, error) {
		body, err := m.Open(ctx)
		if err != nil {
			return nil, err
		}
		return struct {
			io.Reader
			io.Closer
		}{withFields(body, fields, without), body}, nil
	}
	return &own
}
