package mailflow

import (
	"context"
	"errors"
	"io"

	"github.com/quorumail/quorumail/ops/internal/phishing/deception"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/store/storepb"
)

func (f *Flow) newLists() *lists.Service {
	return lists.New(lists.Config{Store: queueStore{f.Replica}, Site: listSite{f}, Approvals: f.Approvals, Letters: f.Letters(),
		Postmaster: f.Directory.Postmaster, Key: f.Directory.ListKey, WebURL: f.WebURL, Audit: f.AuditList, Limit: f.filters.outbound.LimitMembers, Now: f.localNow})
}

// listSite implements lists.Site.
type listSite struct{ f *Flow }

func (s listSite) Find(ctx context.Context, m *filter.Message) (*origin.Findings, error) {
	checker := s.f.filters.auth.made.Load() // even if sender authentication is off for other mail
	if checker == nil {
		return nil, errors.New("the DNS resolver is not ready")
	}
	return checker.Find(ctx, m)
}

func (listSite) ProvedOnArrival(h mime.Header, queueID, domain string) bool {
	arrival := deception.ReadArrival(h, queueID)
	return arrival.ProvesExternal(domain)
}

func (s listSite) IsOwn(m *storepb.QueueMessage) bool {
	return ownMail(&queue.Message{QueueMessage: m}, s.f.filters.trusted())
}

func (s listSite) Signs(domain string) bool {
	signer, err := s.f.signers.Of(domain)
	return err == nil && signer != nil
}

// signListCopy signs a member's copy for the list's domain, which covers the List fields (RFC 8058
// §4). A post of this site's own is also signed for its author's domain, which DMARC needs.
func (f *Flow) signListCopy(ctx context.Context, m *queue.Message, open func() (io.ReadCloser, error)) ([]byte, error) {
	sign := func(signer *dkim.Signer) ([]byte, error) { return signer.Sign(ctx, open) }
	domain, author := smtp.DomainOf(m.List), authorDomain(m)
	fields, err := f.signAs(domain, m, sign)
	if err != nil || author == "" || author == domain || !ownMail(m, f.filters.trusted()) {
		return fields, err
	}
	more, err := f.signAs(author, m, sign)
	return append(fields, more...), err
}
