package authority

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestUsersCalendarSharesAcrossDomains(t *testing.T) {
	const an, binh, team = "an@own.test", "binh@own.test", "team@own.test"
	s := statetest.New(t)
	anID, owner := store.AccountID(s.AddAccount(an)), store.AccountID(s.AddAccount("dung@other.test"))
	s.AddAccount(binh)
	s.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true, Alias: &storepb.Alias{Address: team, Group: true, Targets: []string{binh}}}}})
	v := s.View()
	defer v.Close()
	tx, err := calstore.Begin(v)
	if err != nil {
		t.Fatal(err)
	}
	err = tx.SaveCalendar(&calstore.Calendar{Ref: calstore.Ref{Owner: owner, ID: calstore.DefaultID}, Shares: []calstore.Share{
		{Grantee: calstore.Grantee{Account: anID}, Level: calstore.ReadOnly}, {Grantee: calstore.Grantee{Group: team}, Level: calstore.ReadOnly}}})
	if _, commitErr := tx.Commit(t.Context(), s); err != nil || commitErr != nil {
		t.Fatal(err, commitErr)
	}
	a := &Authority{cfg: Config{Store: s}}
	ctx := admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Domains: []string{"own.test"}}})
	expect := func(address string, g gain, denied bool) {
		t.Helper()
		if err := a.protectAgainst(ctx, address, g); errors.Is(err, store.ErrDenied) != denied || !denied && err != nil {
			t.Errorf("%s with gain %d: %v; want it denied: %t", address, g, err, denied)
		}
	}
	expect(an, gainsAll, true)
	expect(team, gainsAll, true)
	expect(binh, gainsLogin, true)
	expect(binh, gainsMail, false)
	expect(an, gainsLogin, false) // a password reset first revokes the account's own shares
	if _, err := a.revokeOutsideShares(ctx, an); err != nil {
		t.Fatal(err)
	}
	expect(an, gainsAll, false)
}
