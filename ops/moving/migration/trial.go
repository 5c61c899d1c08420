package migration

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving/remote"
	"github.com/quorumail/quorumail/store/state"
)

// testTimeout ends a test before the admin API gives up on the request.
const testTimeout = 45 * time.Second

// test checks a whole request, and logs in to its first account. What the old server does is part
// of the result, not an error.
func (s *Service) test(ctx context.Context, r admin.MigrationRequest) (out admin.MigrationTest, err error) {
	var all []planned
	err = s.read(ctx, func(v *state.View) (err error) {
		all, err = plan(v, r)
		return err
	})
	if err != nil {
		return out, err
	}
	ctx, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	first := all[0]
	out.Accounts, out.Address = len(all), first.address
	login := first.Server.login(first.User, first.password)
	err = remote.CheckConnection(ctx, login) // unlike a login, it does not retry for minutes
	if rejected, ok := errors.AsType[*tlspin.RejectedError](err); ok {
		c := rejected.Certificate
		out.Untrusted = &admin.UntrustedCertificate{Subject: shorten(c.Subject), Issuer: shorten(c.Issuer), Expires: c.NotAfter, Fingerprint: c.Fingerprint.String()}
	} else if err != nil {
		out.Failure = &admin.MigrationFailure{Cause: "connection", Error: shorten(err.Error())}
	} else if out.Folders, out.Messages, err = s.count(ctx, login); err != nil {
		out.Failure = failureOf(err)
	}
	return out, nil
}

func (s *Service) count(ctx context.Context, login remote.Config) (folders int, messages int64, err error) {
	source, err := s.open(ctx, login)
	if err != nil {
		return 0, 0, err
	}
	all, _, err := source.Folders(ctx)
	for _, f := range all {
		messages += f.Work
	}
	return len(all), messages, errors.Join(err, source.Close())
}
