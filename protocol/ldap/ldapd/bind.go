package ldapd

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/protocol/ldap"
	"github.com/quorumail/quorumail/protocol/ldap/dit"
	"github.com/quorumail/quorumail/store"
)

// bind follows RFC 4513 §5.1.
func (s *session) bind(ctx context.Context, b ldap.Bind) error {
	switch {
	case b.Version != 3:
		return ldap.Refuse(ldap.ProtocolError, "Only LDAP version 3 is supported")
	case !b.Simple:
		return ldap.Refuse(ldap.AuthMethodNotSupported, "Use a simple bind over TLS, not SASL or NTLM")
	case b.Name == "" && b.Password == "":
		return nil
	case b.Password == "": // RFC 4513 §5.1.2: a service would take success for the user's login.
		return ldap.Refuse(ldap.UnwillingToPerform, "A bind with a name needs a password")
	case !s.conn.Encrypted() && !(s.cfg.AllowPlainAuth && s.conn.Remote().IsLoopback()):
		return ldap.Refuse(ldap.ConfidentialityRequired, "TLS is required for a simple bind: use StartTLS or LDAPS")
	}
	return s.logIn(ctx, dit.AddressOf(b.Name), b.Password)
}

func (s *session) logIn(ctx context.Context, user, password string) error {
	var id Identity
	err := s.conn.CheckLogin(func() (_ store.AccountID, err error) {
		id, err = s.cfg.Authenticate(ctx, s.conn.Remote(), user, password)
		return id.Account, err
	})
	if err != nil {
		if errors.Is(err, store.ErrDenied) {
			s.failedBinds++
		}
		s.log.Info("login refused", "err", err)
		return err
	}
	if !s.conn.LogIn(id.Account, s.cfg.PerUser()) {
		s.cfg.OnCrowded(id.Account, s.conn.Remote())
		return ldap.Refuse(ldap.Busy, "Too many connections for this account from your IP address, try again later")
	}
	s.address, s.failedBinds, s.anonymousRequests = id.Address, 0, 0
	s.conn.MustLogIn(time.Time{})
	s.log.Info("logged in", "account", id.Address)
	return nil
}

func (s *session) logOut() {
	if s.address != "" {
		s.address = ""
		s.conn.MustLogIn(time.Now().Add(anonymousTime))
	}
}

// extended answers the operations of RFC 4511 §4.12. The handshake of StartTLS follows its result.
func (s *session) extended(e ldap.Extended) (ldap.Result, error) {
	switch e.Name {
	case ldap.OIDStartTLS:
		if s.conn.Encrypted() {
			return ldap.Result{}, ldap.Refuse(ldap.OperationsError, "TLS is already active")
		}
		return ldap.Result{Name: ldap.OIDStartTLS}, nil
	case ldap.OIDWhoAmI: // RFC 4532 §2.2
		who := ""
		if s.address != "" {
			who = "dn:" + dit.PersonDN(s.address).String()
		}
		return ldap.Result{Value: &who}, nil
	case ldap.OIDModifyPassword:
		return ldap.Result{}, errReadOnly
	}
	return ldap.Result{}, ldap.Refuse(ldap.ProtocolError, "The operation %.100q is not supported", e.Name)
}
