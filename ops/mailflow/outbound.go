package mailflow

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/outbound"
	"github.com/quorumail/quorumail/store"
)

// newLimiter returns the limiter that stops accounts which send spam.
func (f *Flow) newLimiter() *outbound.Limiter {
	limits := func(address string) outbound.Limits {
		l := outbound.Limits{Spam: config.OutboundSpam.From(f.Directory.Lookup)}
		if !slices.Contains(config.OutboundBulkSenders.From(f.Directory.Lookup), address) {
			l.Recipients = config.OutboundRecipients.From(f.Directory.Lookup)
		}
		return l
	}
	return &outbound.Limiter{Store: f.Replica, Counts: f.Outbound, Limits: limits, Local: f.local, Postmaster: f.Directory.Postmaster,
		Rate: f.AccountRate, Letters: f.Letters(), Logger: f.Logger}
}

// Register adds the admin method that lets a stopped account send again.
func (f *Flow) Register(s *admin.Server) {
	admin.Handle(s, "account.resume", f.resumeAccount)
	s.Describe(admin.Method{Name: "account.resume", Summary: "Allow an account that an outbound limit stopped to send again", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "address"})
}

// resumeTimeout is how long an administrator waits for the cluster.
const resumeTimeout = 30 * time.Second

func (f *Flow) resumeAccount(ctx context.Context, r admin.ResumeRequest) (out admin.Resumed, err error) {
	a, err := smtp.ParseAddress(r.Address)
	if err != nil {
		return out, i18n.Errorf(store.ErrInvalid, "mailflow.invalid-address", "%q is not a valid address: %w", r.Address, err)
	}
	ctx, cancel := context.WithTimeout(ctx, resumeTimeout)
	defer cancel()
	out.WasStopped, err = f.filters.outbound.Resume(ctx, a)
	return out, err
}
