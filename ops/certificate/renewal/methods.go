package renewal

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// Register makes the service answer its methods.
func (s *Service) Register(a *admin.Server) {
	admin.Handle(a, "certificate.show", s.Show)
	admin.Handle(a, "certificate.terms", s.Terms)
	admin.Handle(a, "certificate.on", unlessPaused(s, s.TurnOn))
	admin.Handle(a, "certificate.renew", unlessPaused(s, s.Renew))
	admin.Handle(a, "certificate.retry", unlessPaused(s, s.Retry))
	admin.Handle(a, "certificate.new-key", unlessPaused(s, s.NewKey))
	admin.Handle(a, "certificate.off", s.TurnOff)
	a.Describe([]admin.Method{
		{Name: "certificate.show", Summary: "Show the TLS certificate for clients and its renewal status", Effect: admin.Reads, Who: admin.SiteAdmins},
		// It counts as a change, for it has the node connect to where the caller says.
		{Name: "certificate.terms", Summary: "Get an ACME server's terms of service", Who: admin.SiteAdmins, Logged: "directory"},
		{Name: "certificate.on", Summary: "Enable automatic certificates from an ACME server", Who: admin.SiteAdmins, Logged: "directory contact profile agree_to_terms key_type"},
		{Name: "certificate.renew", Summary: "Order a new certificate now", Who: admin.SiteAdmins},
		{Name: "certificate.retry", Summary: "Retry failed names and the failed order now", Who: admin.SiteAdmins},
		{Name: "certificate.new-key", Summary: "Generate a new key for future certificates", Who: admin.SiteAdmins, Logged: "key_type revoke"},
		{Name: "certificate.off", Summary: "Disable ACME renewal", Who: admin.SiteAdmins, Logged: "discard"},
	}...)
}

// TurnOn registers with a server, from which the leader then orders. Until that has worked, all stays as it was. store.ErrInvalid.
func (s *Service) TurnOn(ctx context.Context, req admin.ACMERequest) (none admin.ClientCertificate, err error) {
	server, err := checkServer(req.ACMEServer)
	if err != nil {
		return none, err
	}
	keyType, err := parseKeyType(req.KeyType)
	if err != nil {
		return none, err
	}
	binding, err := checkBinding(req)
	if err != nil {
		return none, err
	}
	if !req.AgreeToTerms {
		return none, invalid("you must agree to the ACME server's terms of service")
	}
	// The key is durable before the server hears of it: a binding may be good only once.
	prepared, err := s.update(ctx, func(r *record) error {
		if r.leaf != nil && staging(server) && !staging(r.Server) && !s.keysLost(r) {
			return invalid("clients do not trust certificates from a staging server, and the current certificate would be replaced; to continue, first run: quorumail certificate off --discard")
		}
		return s.makeKeys(r, keyType)
	})
	if err != nil {
		return none, err
	}
	account, err := s.register(ctx, server, prepared.AccountKey, binding)
	if err != nil {
		return none, err
	}
	return s.command(ctx, func(r *record) error {
		if r.AccountKey == nil || r.AccountKey.tlsa() != prepared.AccountKey.tlsa() {
			return invalid("another administrator discarded the ACME account in the meantime: try again")
		}
		if r.Account != account {
			r.Order, r.Names, r.Issued, r.LimitedUntil = nil, map[string]nameState{}, nil, time.Time{}
		}
		if r.Server.Profile != server.Profile {
			r.Order, r.RenewAt, r.IssuedTo = nil, time.Time{}, ""
		}
		// Only from now on are these among the public keys.
		if !r.On && r.leaf == nil {
			r.Key.Made = s.cfg.Now()
		}
		if !r.On && r.NextKey != nil {
			r.NextKey.Made = s.cfg.Now()
		}
		r.On, r.Server, r.Account, r.MaxNames = true, server, account, 0
		r.hurry()
		return nil
	})
}

// staging tells Let's Encrypt's server for trials.
func staging(server admin.ACMEServer) bool { return strings.Contains(server.Directory, "acme-staging") }

// makeKeys makes those that are lacking, or that cannot be opened.
func (s *Service) makeKeys(r *record, keyType string) (err error) {
	if s.keysLost(r) {
		*r = record{Server: r.Server, revision: r.revision}
	}
	if r.AccountKey == nil {
		if r.AccountKey, err = s.newKey(accountSeal, keyECDSA); err != nil {
			return err
		}
	}
	switch {
	case r.Key != nil && (keyType == "" || keyType == r.Key.Type):
	case r.leaf != nil:
		return invalid("the certificate has an %s key; to change the key type, run: quorumail certificate new-key --key-type %s", r.Key.Type, keyType)
	default:
		r.Key, err = s.newKey(keySeal, keyType)
	}
	return err
}

// Renew has a new certificate ordered, due or not. store.ErrInvalid while ACME is off, store.ErrUnavailable while the server wants a pause.
func (s *Service) Renew(ctx context.Context, _ admin.Empty) (admin.ClientCertificate, error) {
	return s.command(ctx, func(r *record) error {
		r.Forced = true
		return s.hurry(r)
	})
}

// Retry has what failed tried again, with the errors of Renew. A certificate is ordered only if it is due or gains a name.
func (s *Service) Retry(ctx context.Context, _ admin.Empty) (admin.ClientCertificate, error) {
	return s.command(ctx, s.hurry)
}

func (s *Service) hurry(r *record) error {
	if err := s.mustBeOn(r); err != nil {
		return err
	}
	if s.cfg.Now().Before(r.LimitedUntil) {
		return store.Errorf(store.ErrUnavailable, "the ACME server accepts no new order before %s (%s)", r.LimitedUntil.UTC().Format(time.RFC3339), cmp.Or(r.Error, "rate limit reached"))
	}
	r.hurry()
	return nil
}

func (s *Service) mustBeOn(r *record) error {
	if !r.On || s.keysLost(r) {
		return invalid("ACME is disabled; to enable it, run: quorumail certificate on")
	}
	return nil
}

// NewKey makes the key that Renew takes, and any order once the key has been known for a while. With Revoke the certificate is replaced now, and then revoked.
// store.ErrInvalid.
func (s *Service) NewKey(ctx context.Context, req admin.ACMEKeyRequest) (admin.ClientCertificate, error) {
	keyType, err := parseKeyType(req.KeyType)
	if err != nil {
		return admin.ClientCertificate{}, err
	}
	return s.command(ctx, func(r *record) (err error) {
		if err = s.mustBeOn(r); err == nil && req.Revoke {
			err = r.giveUpKey()
		}
		if err == nil {
			r.Forced = false // a renewal that was asked for before, and still waits, must not take the key unannounced
			r.NextKey, err = s.newKey(keySeal, cmp.Or(keyType, r.Key.Type))
		}
		return err
	})
}

// TurnOff ends the orders. The certificate is shown until it runs out, unless it is discarded: browsers and other mail servers remember that there was a good one.
func (s *Service) TurnOff(ctx context.Context, req admin.ACMEOffRequest) (admin.ClientCertificate, error) {
	return s.command(ctx, func(r *record) error {
		if s.keysLost(r) {
			*r = record{Server: r.Server, revision: r.revision} // whoever turns it on again means the same server
		} else if req.Discard {
			*r = record{Server: r.Server, Stolen: r.Stolen, revision: r.revision}
		}
		r.On, r.Order, r.Forced, r.Error = false, nil, false, ""
		return nil
	})
}

func (s *Service) command(ctx context.Context, change func(*record) error) (admin.ClientCertificate, error) {
	r, err := s.update(ctx, change)
	if err != nil {
		return admin.ClientCertificate{}, err
	}
	return s.report(r)
}
