package signature

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

const an, binh, team, dung, far = "an@example.test", "binh@example.test", "team@example.test", "dung@other.test", "x@far.test"

type site struct {
	*Service
	t     *testing.T
	state *statetest.Alone
	ctx   context.Context
	an    store.AccountID
}

func newSite(t *testing.T) *site {
	state := statetest.New(t)
	s := &site{Service: New(state, slog.New(slog.DiscardHandler)), t: t, state: state, an: store.AccountID(state.AddAccount(an)),
		ctx: admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Site: true}})}
	state.AddAccount(binh)
	state.AddAccount(dung)
	state.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true, Alias: &storepb.Alias{Address: team, Group: true, Targets: []string{an, dung}}}}})
	return s
}

func (s *site) ok(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// adds checks the footers of mail that An submits.
func (s *site) adds(from, to, want string) {
	s.t.Helper()
	author, fromErr := smtp.ParseAddress(from)
	recipient, toErr := smtp.ParseAddress(to)
	footers, err := s.footersFor(smtpd.Outgoing{Account: s.an, Author: author, Recipients: []smtp.Address{recipient}})
	s.ok(nil, errors.Join(fromErr, toErr, err))
	var texts []string
	for _, f := range footers {
		texts = append(texts, f.Text)
	}
	if got := strings.Join(texts, "|"); got != want {
		s.t.Errorf("from %s to %s: got %q, want %q", from, to, got, want)
	}
}

func TestTheMostSpecificOfEachKindApplies(t *testing.T) {
	s := newSite(t)
	s.adds(an, far, "")
	s.ok(s.set(s.ctx, admin.Signature{Scope: "site", Kind: admin.KindDisclaimer, Text: "Legal", ExternalOnly: true}))
	s.ok(s.set(s.ctx, admin.Signature{Scope: "Example.Test", Text: "{address}\n{title}"}))
	s.ok(s.set(s.ctx, admin.Signature{Scope: "other.test", Text: "Other {title}"}))
	s.ok(s.setProfile(s.ctx, admin.AccountProfileRequest{Address: an, Fields: map[string]string{"title": " Giám\r\nđốc "}}))
	s.adds(an, far, an+"\nGiám đốc|Legal")
	s.adds(an, dung, an+"\nGiám đốc")
	s.adds(binh, dung, binh) // as a delegate
	s.adds("alias@other.test", dung, "Other Giám đốc")

	s.ok(s.set(s.ctx, admin.Signature{Scope: team, HTML: "<b>Team</b>"}))
	s.adds(an, far, "Team|Legal")
	s.ok(s.set(s.ctx, admin.Signature{Scope: an, Exempt: true}))
	s.adds(an, far, "Legal")

	s.ok(s.remove(s.ctx, admin.Signature{Scope: an}))
	s.state.Do(&storepb.Command{Op: &storepb.Command_RemoveAlias{RemoveAlias: &storepb.RemoveAlias{Address: team}}})
	s.ok(s.remove(s.ctx, admin.Signature{Scope: team}))
	s.ok(s.setProfile(s.ctx, admin.AccountProfileRequest{Address: an, Fields: map[string]string{"title": ""}}))
	s.adds(an, dung, an)
}

func TestExternalOnlyLooksBehindLocalAddresses(t *testing.T) {
	const alias, inner, outer = "alias@example.test", "inner@example.test", "outer@example.test"
	s := newSite(t)
	s.ok(s.set(s.ctx, admin.Signature{Scope: "site", Kind: admin.KindDisclaimer, Text: "Legal", ExternalOnly: true}))
	for _, a := range []*storepb.Alias{{Address: alias, Targets: []string{far}}, {Address: inner, Group: true, Targets: []string{outer, alias}},
		{Address: outer, Group: true, Targets: []string{binh, inner}}} {
		s.state.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true, Alias: a}}})
	}
	for _, list := range []string{team, inner, outer} {
		s.ok(record.Commit(s.ctx, s.state, record.Table[struct{}]{Kind: state.ListMemo}.Put(record.Site, list, struct{}{})))
	}
	for to, want := range map[string]string{alias: "Legal", inner: "Legal", outer: "Legal", team: "", "outer+owner@example.test": "", "nobody@example.test": ""} {
		s.adds(an, to, want)
	}
}

func TestRefusedTemplates(t *testing.T) {
	s := newSite(t)
	s.ok(s.set(s.ctx, admin.Signature{Scope: "other.test", Text: "Other"}))
	own := admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Domains: []string{"example.test"}}})
	for r, want := range map[admin.Signature]error{
		{Scope: an}:                                      store.ErrInvalid,
		{Scope: an, Text: "x", Exempt: true}:             store.ErrInvalid,
		{Scope: an, Text: "x", Kind: "banner"}:           store.ErrInvalid,
		{Scope: an, Text: "{titel}"}:                     store.ErrInvalid,
		{Scope: an, HTML: "x<!-- open"}:                  store.ErrInvalid,
		{Scope: an, HTML: "<table><tr><td>x"}:            store.ErrInvalid,
		{Scope: an, HTML: "x<style>"}:                    store.ErrInvalid,
		{Scope: an, Text: strings.Repeat("{name}", 101)}: store.ErrTooLarge,
		{Scope: "nobody@example.test", Text: "x"}:        store.ErrNotFound,
		{Scope: "site", Text: "x"}:                       store.ErrDenied,
		{Scope: team, Text: "x"}:                         store.ErrDenied,
	} {
		if _, err := s.set(own, r); !errors.Is(err, want) {
			t.Errorf("%+v: got %v, want %v", r, err, want)
		}
	}
	if list, err := s.list(own, admin.Empty{}); err != nil || len(list) != 0 {
		t.Errorf("list: %v, %v", list, err)
	}
}
