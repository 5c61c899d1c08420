package legalhold

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

const an, chi, binh, team = "an@own.test", "chi@own.test", "binh@other.test", "team@own.test"

type site struct {
	*Service
	state     *statetest.Alone
	t         *testing.T
	boss, own context.Context // a site administrator, and the administrator of own.test
	ids       map[string]uint64
}

func newSite(t *testing.T) *site {
	s := &site{state: statetest.New(t), t: t, ids: map[string]uint64{},
		boss: admin.WithCaller(t.Context(), admin.Caller{Name: "boss", Scope: admin.Scope{Site: true}}),
		own:  admin.WithCaller(t.Context(), admin.Caller{Name: "own", Scope: admin.Scope{Domains: []string{"own.test"}}})}
	s.Service = &Service{Store: s.state, Now: time.Now, Audit: func(_ context.Context, _ admin.Call, do func() error) error { return do() }}
	for _, address := range []string{an, chi, binh} {
		s.ids[address] = s.state.AddAccount(address)
	}
	return s
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func hold(name string, targets ...string) admin.LegalHoldRequest {
	return admin.LegalHoldRequest{Name: name, Add: targets}
}

func (s *site) fails(class error) func(any, error) {
	return func(_ any, err error) {
		s.t.Helper()
		if !errors.Is(err, class) {
			s.t.Errorf("got the error %v, want %v", err, class)
		}
	}
}

func (s *site) setTeam(create bool, members ...string) {
	s.state.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Alias: &storepb.Alias{Address: team, Targets: members, Group: true}, Create: create}}})
}

func (s *site) wantHeld(want ...string) {
	s.t.Helper()
	v := s.state.View()
	defer v.Close()
	var got []string
	for _, address := range []string{an, binh, chi} {
		if must(v.UnderHold(store.AccountID(s.ids[address]))) {
			got = append(got, address)
		}
	}
	if strings.Join(got, " ") != strings.Join(want, " ") {
		s.t.Errorf("under hold are %v, want %v", got, want)
	}
}

func TestHoldFollowsAGroupAndKeepsFormerMembers(t *testing.T) {
	s := newSite(t)
	s.setTeam(true, an)
	must(s.add(s.boss, hold("case", team)))
	s.wantHeld(an)
	s.setTeam(false, binh)
	must(0, s.AddNewMembers(s.boss))
	s.wantHeld(an, binh)
	s.fails(store.ErrInvalid)(s.set(s.boss, admin.LegalHoldRequest{Name: "case", Remove: []string{binh}}))
	must(s.set(s.boss, admin.LegalHoldRequest{Name: "case", Remove: []string{an}}))
	s.wantHeld(binh)

	must(s.release(s.boss, hold("case")))
	must(0, s.AddNewMembers(s.boss))
	s.wantHeld()
	v := s.state.View()
	defer v.Close()
	if rows := must(followed.List(v, 0, "")); len(rows) != 0 {
		t.Errorf("the released hold has left %d group records", len(rows))
	}
}

func TestRemovedAccountCanBeHeld(t *testing.T) {
	s := newSite(t)
	s.state.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: s.ids[an]}}})
	must(s.add(s.own, hold("case", "An@Own.Test")))
	s.wantHeld(an)
	if list := must(s.list(s.own, admin.LegalHoldQuery{Covering: an})); len(list) != 1 || !list[0].Accounts[0].Removed || !list[0].MayChange {
		t.Errorf("the holds are %+v", list)
	}
	s.fails(store.ErrExists)(s.add(s.boss, hold("case", chi)))
	s.fails(store.ErrNotFound)(s.add(s.boss, hold("other", "nobody@own.test")))
	s.fails(store.ErrInvalid)(s.add(s.boss, hold("other")))
	s.fails(store.ErrInvalid)(s.add(s.boss, hold(" ", chi)))
}

func TestDomainAdministratorsLimits(t *testing.T) {
	s := newSite(t)
	s.setTeam(true, an, binh)
	s.fails(store.ErrDenied)(s.add(s.own, hold("mine", "other.test")))
	must(s.add(s.own, hold("mine", team)))
	must(0, s.AddNewMembers(s.boss))
	s.wantHeld(an)

	must(s.add(s.boss, hold("theirs", binh)))
	s.fails(store.ErrNotFound)(s.release(s.own, hold("theirs")))
	must(s.set(s.boss, hold("mine", chi)))
	s.fails(store.ErrDenied)(s.release(s.own, hold("mine")))
	s.fails(store.ErrDenied)(s.set(s.own, admin.LegalHoldRequest{Name: "mine", Remove: []string{chi}}))
	if list := must(s.list(s.own, admin.LegalHoldQuery{})); len(list) != 1 || list[0].MayChange {
		t.Errorf("the domain administrator sees %+v", list)
	}
}

func TestReleaseLosesTheRaceWithTheSitesExtension(t *testing.T) {
	s := newSite(t)
	must(s.add(s.own, hold("case", an)))
	s.state.Before = func(*storepb.Command) { must(s.set(s.boss, hold("case", chi))) }
	s.fails(store.ErrDenied)(s.release(s.own, hold("case")))
	s.wantHeld(an, chi)
}
