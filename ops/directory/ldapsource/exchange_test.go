package ldapsource

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/ops/directory/reconcile"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// withKind gives the users with the listed IDs a kind.
func withKind(l ldapclient.Listing, kind ldapclient.Kind, ids string) ldapclient.Listing {
	for i, p := range l.People {
		if strings.Contains(ids, p.ID) {
			l.People[i].Kind = kind
		}
	}
	return l
}

func (s *site) hasProblems(p reconcile.Plan, want ...string) {
	s.t.Helper()
	if len(p.Problems) != len(want) {
		s.t.Fatalf("problems %v, want %q", p.Problems, want)
	}
	for i, words := range want {
		if !strings.Contains(p.Problems[i].Text, words) {
			s.t.Errorf("problem %q, want %q", p.Problems[i].Text, words)
		}
	}
}

func TestSharedMailboxRecoversWhenTheUpgradeIsFinished(t *testing.T) {
	s := newSiteBeforeUpgrade(t)
	raise := func(version uint32) {
		s.must(s.propose(s.ctx, &storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: version}}}))
	}
	raise(store.FormatExternalAccounts)
	l := withKind(listed("1:an 2:info! 3:left! all=1,2,3"), ldapclient.SharedMailbox, "2")
	s.hasProblems(s.takeWith(l, reconcile.Options{}), "upgrade finish")
	if !s.account("info").Suspended {
		t.Error("older nodes would allow logins to the shared mailbox")
	}
	raise(store.FormatGuards)
	s.hasProblems(s.takeWith(l, reconcile.Options{}))
	s.has("all=an,info an info left!")

	for _, suspended := range []bool{true, false} {
		s.must(s.local.SetAccount(s.ctx, "info"+at, directory.AccountChange{Suspended: &suspended}))
		if s.takeWith(l, reconcile.Options{}); s.account("info").Suspended != suspended {
			t.Errorf("the administrator cannot set suspended to %v", suspended)
		}
	}
}

func TestFormerUserCannotLogInToASharedMailbox(t *testing.T) {
	s := newSite(t)
	s.take("1:an")
	app, err := s.local.AddAppPassword(s.ctx, "an"+at, "phone")
	s.must(err)
	s.must(s.logIn("an", app.Password))
	s.revoked = 0
	s.takeWith(withKind(listed("1:an!"), ldapclient.SharedMailbox, "1"), reconcile.Options{})
	s.refused(s.logIn("an", app.Password), store.ErrDenied, "shared mailbox")
	if s.revoked == 0 {
		t.Error("the open sessions were not ended")
	}
	s.must(s.Remove(s.ctx, "office"))
	s.refused(s.logIn("an", app.Password), store.ErrDenied, "wrong password")
	s.has("an")
}

func TestSystemMailboxesOfAnEarlierSyncDoNotHoldIt(t *testing.T) {
	const all = "0:an 1:h1 2:h2 3:h3 4:h4 5:h5 6:h6 all=0,1"
	s := newSite(t)
	s.take(all)
	s.takeWith(withKind(listed(all+" 7:h7"), ldapclient.SystemMailbox, "1234567"), reconcile.Options{})
	s.has("all=an an h1! h2! h3! h4! h5! h6!")
}

func TestTargetAddresses(t *testing.T) {
	for _, c := range []struct {
		name, line string
		targets    []string // of the users, in order
		mailUsers  string
		want       string
		problems   []string
	}{
		{name: "external", line: "1:an,a! 2:binh all=1,2", targets: []string{"An@Far.test"}, want: "a>an@far.test all=an@far.test,binh an>an@far.test binh"},
		{name: "another user", line: "1:an 2:binh", targets: []string{"binh" + at}, want: "an>binh binh"},
		{name: "own address", line: "1:an,a", targets: []string{"A" + at}, want: "a>an an"},
		{name: "mail user in a shared domain", line: "1:an,a", targets: []string{"an" + at}, mailUsers: "1", want: "a>an"},
		{name: "loop", line: "1:an 2:binh", targets: []string{"binh" + at, "an" + at}, problems: []string{"loop", "loop"}},
		{name: "not SMTP", line: "1:an", targets: []string{"X400:c=VN"}, want: "an", problems: []string{"not an SMTP address"}},
		{name: "another user's alias", line: "1:an,b 2:binh,b", targets: []string{"an@far.test"}, want: "an>an@far.test b>binh binh", problems: []string{"another entry"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, l := newSite(t), withKind(listed(c.line), ldapclient.NoMailbox, c.mailUsers)
			for i, target := range c.targets {
				l.People[i].Target = target
			}
			s.hasProblems(s.takeWith(l, reconcile.Options{}), c.problems...)
			s.has(c.want)
		})
	}
}

func TestMailboxIsForwardedOnlyWhenItsAddressIsReleased(t *testing.T) {
	s, l := newSite(t), listed("1:an")
	s.takeWith(l, reconcile.Options{})
	l.People[0].Target = "an@far.test"
	s.hasProblems(s.takeWith(l, reconcile.Options{}), "release the address")
	s.has("an")
	s.must(s.carryOut(s.plan(l, reconcile.Options{SetAside: []string{"an" + at}})))
	s.hasProblems(s.takeWith(l, reconcile.Options{}))
	s.has("an.former1! an>an@far.test")
	s.takeWith(listed("1:an"), reconcile.Options{})
	s.has("an")
}
