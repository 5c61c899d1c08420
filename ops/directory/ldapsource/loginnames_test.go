package ldapsource

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/ops/directory/reconcile"
	"github.com/quorumail/quorumail/store"
)

// syncNames syncs a listing whose users have the given login names, separated by spaces. A name
// with a backslash is a qualified one.
func (s *site) syncNames(line string, names ...string) reconcile.Plan {
	s.t.Helper()
	l := listed(line)
	for i, list := range names {
		for name := range strings.FieldsSeq(list) {
			if p := &l.People[i]; strings.Contains(name, `\`) {
				p.QualifiedLogins = append(p.QualifiedLogins, name)
			} else {
				p.Logins = append(p.Logins, name)
			}
		}
	}
	plan := s.takeWith(l, reconcile.Options{})
	s.must(s.saveLoginNames(s.ctx, "office", plan, l))
	return plan
}

func (s *site) logInAs(name, password string) (directory.Identity, error) {
	return s.local.Authenticate(s.ctx, directory.Origin{Remote: netip.MustParseAddr("127.0.0.1"), Protocol: "imap"}, name, password)
}

func (s *site) appPassword(name string) string {
	app, err := s.local.AddAppPassword(s.ctx, name+at, "phone")
	s.must(err)
	return app.Password
}

// reaches checks which names log in with a password, and which do not.
func (s *site) reaches(password string, want map[string]bool) {
	s.t.Helper()
	for name, ok := range want {
		if _, err := s.logInAs(name, password); (err == nil) != ok {
			s.t.Errorf("login as %s: %v, want success %v", name, err, ok)
		}
	}
}

func TestLoginNamesFollowTheDirectory(t *testing.T) {
	s := newSite(t)
	s.syncNames("1:an 2:binh", `Đức.An OFFICE\Đức.An n.an@corp.local`, "tb")
	an, binh := s.appPassword("an"), s.appPassword("binh")
	s.reaches(an, map[string]bool{"đức.an": true, "ĐU\u031b\u0301C.AN": true, `office\ĐỨC.an`: true, "Office/đức.an": true, "N.An@Corp.Local": true,
		`other\đức.an`: false, "an": false, "tb": false, "tb\x00office": false})

	s.syncNames("1:nguyen 2:binh", "tb", "Đức.An")
	s.reaches(an, map[string]bool{"tb": true, "đức.an": false, "n.an@corp.local": false})
	s.reaches(binh, map[string]bool{"tb": false, "đức.an": true})

	s.syncNames("1:nguyen …", "new")
	s.reaches(an, map[string]bool{"tb": false, "new": true})
	s.reaches(binh, map[string]bool{"đức.an": true})

	s.must(s.Remove(s.ctx, "office"))
	s.reaches(an, map[string]bool{"new": false, "nguyen" + at: true})
}

func TestAmbiguousLoginNames(t *testing.T) {
	s := newSite(t)
	s.hasProblems(s.syncNames("1:an 2:binh", `same A\same only binh`+at, `SAME B\same`), "address of another account", "another user's", "another user's")
	an, binh := s.appPassword("an"), s.appPassword("binh")
	s.reaches(an, map[string]bool{"same": false, `a\same`: true, `b\same`: false, "binh" + at: false, "only": true})
	s.reaches(binh, map[string]bool{"same": false, `b\same`: true, "binh" + at: true})

	// A second directory has a user with the same name.
	l := ldapclient.Listing{People: []ldapclient.Person{{ID: "1", Logins: []string{"only"}, Entry: ldapclient.Entry{DN: "cn=1", Main: []string{"chi" + at}}}}}
	v := s.View()
	before, err := reconcile.ReadSite(v)
	v.Close()
	s.must(err)
	plan := reconcile.Make(before, l, reconcile.Options{Directory: "branch", Domains: []string{at[1:]}})
	s.must(errors.Join(s.carryOut(plan), s.saveLoginNames(s.ctx, "branch", plan, l)))
	s.reaches(an, map[string]bool{"only": false})
	s.reaches(s.appPassword("chi"), map[string]bool{"only": false, "chi" + at: true})
}

func TestFailedLoginsCountForAllNamesTogether(t *testing.T) {
	s := newSite(t)
	names := strings.Fields("a b c d e f g h i j k l m n o p q r s t")
	s.syncNames("1:an", strings.Join(names, " "))
	s.must(s.local.SetAccount(s.ctx, "an"+at, directory.AccountChange{Suspended: new(true)})) // so that no server is needed to refuse
	for _, name := range names {
		if _, err := s.logInAs(name, "guess-"+name); errors.Is(err, store.ErrTooMany) {
			return
		}
	}
	t.Error("each name has its own allowance of failed logins")
}
