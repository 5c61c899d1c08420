package oidcadmin

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// issued returns the claims of a token for the address an that is issued now.
func (s *site) issued(subject string) claims {
	return mailToken.With(claims{"sub": subject, "iat": s.now().Unix()})
}

// remove leaves nothing of an account without mail, like an erasure.
func (s *site) remove() { must(0, s.Directory.RemoveAccount(s.t.Context(), an)) }

func (s *site) rename() {
	must(0, s.Directory.RenameAccount(s.t.Context(), an, "renamed@example.test"))
	s.call("alias.remove", fields{"address": an})
}

// reuseAddress gives the address an to a new account.
func (s *site) reuseAddress(leave func(*site)) {
	s.pass(time.Minute)
	leave(s)
	must(0, s.Reconcile(s.t.Context()))
	must(s.Directory.CreateAccount(s.t.Context(), an, password, directory.AccountChange{}))
}

func (s *site) keepsOut(c claims) {
	s.t.Helper()
	s.tokenGets(store.ErrDenied, an, s.idp.JWT(c))
	s.tokenGets(store.ErrDenied, "", s.idp.Opaque(c))
	s.refuses("bound", user(c["sub"].(string), an).With(claims{"iat": c["iat"]}))
}

func TestBoundFormerUserDoesNotOpenTheNextAccount(t *testing.T) {
	for name, leave := range map[string]func(*site){
		"removal": (*site).remove,
		"rename":  func(s *site) { s.rename(); s.call("oidc.unbind", fields{"address": "renamed@example.test"}) },
		"removal by an older version": func(s *site) {
			id := s.rig.Deliver(an, "Subject: kept\r\n\r\n").Account
			s.rig.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: id}}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTokenSite(t)
			old := s.issued("1")
			s.tokenGets(nil, an, s.idp.JWT(old))
			s.reuseAddress(leave)
			s.keepsOut(old)
			s.keepsOut(s.issued("1"))
			s.logIn(user("2", an)).is(an)
			s.call("oidc.unbind", fields{"address": an}) // removes only the binding
			s.keepsOut(s.issued("1"))
			s.call("oidc.unbind", fields{"address": an})
			s.logIn(user("1", an)).is(an)
		})
	}
}

func TestUnknownFormerUserDoesNotOpenTheNextAccount(t *testing.T) {
	for _, leave := range []func(*site){(*site).remove, (*site).rename} {
		s := newTokenSite(t)
		old := s.issued("1")
		s.reuseAddress(leave)
		s.keepsOut(s.issued("1"))
		if list := s.call("oidc.accounts", nil); !strings.Contains(list, `"blocked":true`) {
			t.Errorf("the account is not listed as blocked: %s", list)
		}
		s.call("oidc.unbind", fields{"address": an})
		s.keepsOut(old)
		s.keepsOut(s.issued("1"))
		s.logIn(user("2", an)).is(an)
	}
}

func TestRemovedAccountIsCreatedAgainOnlyByANewToken(t *testing.T) {
	s := newTokenSite(t)
	s.set(fields{"create_accounts": true})
	for range 2 { // unbound, and then bound
		old := s.idp.JWT(s.issued("1"))
		s.pass(time.Minute)
		s.remove()
		s.tokenGets(store.ErrDenied, an, old)
		s.tokenGets(nil, an, s.idp.JWT(s.issued("1")))
	}
}

func TestUndeletedAccountKeepsItsUser(t *testing.T) {
	s := newTokenSite(t)
	token := s.idp.JWT(s.issued("1"))
	for range 2 { // unbound, and then bound
		id := s.rig.Deliver(an, "Subject: kept\r\n\r\n").Account
		s.pass(time.Minute)
		s.remove()
		must(0, s.Reconcile(t.Context()))
		s.rig.Do(&storepb.Command{Op: &storepb.Command_UndeleteAccount{UndeleteAccount: &storepb.UndeleteAccount{Account: id, Address: an}}})
		s.tokenGets(nil, an, token)
	}
}
