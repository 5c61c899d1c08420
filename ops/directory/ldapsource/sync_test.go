package ldapsource

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/ops/directory/reconcile"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
	"github.com/quorumail/quorumail/store"
)

// listed reads a directory from a line: "1:an,a" is the user with id 1, the main address an and the alias a, disabled with "!" behind it; "all=1,2" is a
// group, without an address if its name begins with "_"; "…" says that the answer was cut.
func listed(line string) (l ldapclient.Listing) {
	for word := range strings.FieldsSeq(line) {
		if id, names, ok := strings.Cut(word, ":"); ok {
			names, disabled := strings.CutSuffix(names, "!")
			all := strings.Split(strings.ReplaceAll(names, ",", at+",")+at, ",")
			l.People = append(l.People, ldapclient.Person{ID: id, Entry: ldapclient.Entry{DN: "cn=" + id, Main: all[:1], Aliases: all[1:]}, Disabled: map[bool]string{true: "lock"}[disabled]})
		} else if name, members, ok := strings.Cut(word, "="); ok {
			g := ldapclient.Group{Entry: ldapclient.Entry{DN: "cn=" + name}, Members: strings.Split("CN="+strings.ReplaceAll(members, ",", ",CN="), ",")}
			if name[0] != '_' {
				g.Main = []string{name + at}
			}
			l.Groups = append(l.Groups, g)
		} else {
			l.Cut = errors.New("cut")
		}
	}
	return l
}

func (s *site) plan(l ldapclient.Listing, o reconcile.Options) reconcile.Plan {
	v := s.View()
	defer v.Close()
	before, err := reconcile.ReadSite(v)
	s.must(err)
	o.Directory, o.Domains, o.MaxDropPercent = "office", []string{slapdtest.Domain}, 20
	return reconcile.Make(before, l, o)
}

func (s *site) carryOut(p reconcile.Plan) error {
	var report admin.SyncReport
	_, err := s.apply(s.ctx, &source{}, p, &report)
	if len(report.Problems) > 0 {
		return fmt.Errorf("%v: %w", report.Problems, store.ErrConflict)
	}
	return err
}

// takeWith syncs, and checks that another sync would have nothing to do.
func (s *site) takeWith(l ldapclient.Listing, o reconcile.Options) reconcile.Plan {
	s.t.Helper()
	p := s.plan(l, o)
	s.must(s.carryOut(p))
	if again := slices.Concat(s.plan(l, reconcile.Options{}).Phases...); len(again) > 0 {
		s.t.Fatalf("a second sync has steps: %v", again)
	}
	return p
}

func (s *site) take(line string) {
	s.t.Helper()
	s.takeWith(listed(line), reconcile.Options{})
}

func TestSiteFollowsTheDirectory(t *testing.T) {
	const eight = "1:a 2:b 3:c 4:d 5:e 6:f 7:g 8:h"
	for _, c := range []struct {
		name, before, after, want string
		options                   reconcile.Options
		held                      bool
		problems                  int
	}{
		{name: "groups in groups, in a ring", after: "1:an 2:binh 3:chi all=1,_x _x=2,all,9", want: "all=an,binh an binh chi"},
		{name: "what is dropped goes, but the mailbox", before: "1:an,a 2:binh,b all=1,2 two=2", after: "1:an all=1", want: "all=an an binh!"},
		{name: "disabled", before: "1:an 2:binh,b all=1,2", after: "1:an 2:binh,b! all=1,2", want: "all=an an b>binh binh!"},
		{name: "an alias of two", after: "1:an,sales 2:binh,Sales", want: "an binh sales>an,binh"},
		{name: "an alias becomes the main address", before: "1:an,a", after: "1:a,an", want: "a an>a"},
		{name: "an alias becomes a group and a user", before: "1:an,x,y", after: "1:an 2:y x=1,2", want: "an x=an,y y"},
		{name: "an alias that is a group's address", after: "1:an 2:binh,board board=1", want: "an binh board=an", problems: 1},
		{name: "two claim an address", before: "2:an", after: "1:an 2:an 3:x 4:x", want: "an", problems: 3},
		{name: "no addresses", after: "1:an,a+b,a@b", want: "an", problems: 2},
		{name: "a successor inherits nothing", before: "1:an 2:binh", after: "3:an,a 2:binh all=2,3", options: reconcile.Options{Adopt: []string{"all"}}, want: "all=binh an! binh", problems: 1},
		{name: "an entry that was made anew", before: "1:an", after: "3:an", options: reconcile.Options{Adopt: []string{"an" + at}}, want: "an"},
		{name: "set aside", before: "1:an", after: "3:an", options: reconcile.Options{SetAside: []string{"an" + at}, Force: true}, want: "an an.former1!"},
		{name: "an empty answer", before: "1:an,a all=1", want: "a>an all=an an", held: true},
		{name: "most are missing", before: eight, after: "1:a 2:b! 9:i", want: "a b! c d e f g h i", held: true},
		{name: "forced", before: eight, after: "1:a", options: reconcile.Options{Force: true}, want: "a b! c! d! e! f! g! h!"},
		{name: "all groups are missing", before: "1:a x=1 y=1 z=1", after: "1:a", want: "a x=a y=a z=a", held: true},
		{name: "a cut answer cannot be forced", before: "1:an 2:binh,b all=1,2", after: "1:an! all=1 …", options: reconcile.Options{Force: true}, want: "all=an,binh an! b>binh binh", held: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newSite(t)
			s.take(c.before)
			if p := s.takeWith(listed(c.after), c.options); (p.Held != "") != c.held || len(p.Problems) != c.problems {
				t.Errorf("held %q, problems %v", p.Held, p.Problems)
			}
			s.has(c.want)
		})
	}
}

func TestRenamedAccountKeepsWhatLeadsToIt(t *testing.T) {
	s := newSite(t)
	s.take("1:an 2:binh")
	id := s.account("an").ID
	s.must(s.local.CreateAlias(s.ctx, "boss"+at, directory.AliasSpec{Targets: []string{"an" + at}}))
	s.must(s.local.SetDomain(s.ctx, slapdtest.Domain, directory.DomainChange{CatchAll: new("an" + at)}))
	s.must(s.local.Share(s.ctx, "binh"+at+"/INBOX", "an"+at, store.AllRights, false))
	s.take("1:anh 2:binh 3:an")
	s.has("an anh binh boss>anh")
	shares, err := s.local.Shares(s.ctx, "binh"+at)
	s.must(err)
	domain, err := s.local.Domain(s.ctx, slapdtest.Domain)
	s.must(err)
	if s.account("anh").ID != id || len(shares) != 1 || shares[0].Who != "anh"+at || domain.CatchAll != "anh"+at {
		t.Errorf("account %d of %d, shares %v, catch-all %s", s.account("anh").ID, id, shares, domain.CatchAll)
	}
}

// People swap addresses and aliases at random, and each sync is broken off somewhere, as by a change of leader.
func TestBrokenSyncIsFinishedByTheNext(t *testing.T) {
	s, random := newSite(t), rand.New(rand.NewPCG(1, 2))
	s.take("0:a 1:b 2:c 3:d")
	names := strings.Fields("a b c d e f g")
	ids := []store.AccountID{s.account("a").ID, s.account("b").ID, s.account("c").ID, s.account("d").ID}
	for range 60 {
		random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		line := fmt.Sprintf("0:%s,%s 1:%s 2:%s 3:%s %s=2", names[0], names[4], names[1], names[2], names[3], names[5])
		s.failAt = s.commands + random.Uint64N(8)
		if err := s.carryOut(s.plan(listed(line), reconcile.Options{})); !errors.Is(err, store.ErrUnavailable) {
			s.must(err)
		}
		s.failAt = 0
		s.take(line)
		s.has(strings.Join(slices.Sorted(slices.Values(append(names[:4:4], names[4]+">"+names[0], names[5]+"="+names[2]))), " "))
		for i, id := range ids {
			if s.account(names[i]).ID != id {
				t.Fatalf("%s: %s has another's mailbox", line, names[i])
			}
		}
	}
}

func TestOlderReadingDoesNotUndoANewerOne(t *testing.T) {
	s := newSite(t)
	s.take("1:an")
	renamed := listed("1:an")
	renamed.People[0].Name = "An"
	stale := s.plan(renamed, reconcile.Options{})
	s.take("1:an!")
	s.refused(s.carryOut(stale), store.ErrConflict, "update an")
	s.has("an!")
}

func TestSuspensionsDoNotLiftEachOther(t *testing.T) {
	s := newSite(t)
	suspend := func(on bool) error {
		return s.local.SetAccount(s.ctx, "an"+at, directory.AccountChange{Suspended: &on})
	}
	s.take("1:an!")
	s.refused(suspend(false), store.ErrInvalid, "is managed by LDAP directory office")
	s.must(suspend(true))
	s.take("1:an")
	s.has("an!")
	s.take("1:an!")
	s.must(suspend(false))
	s.has("an!")
	s.take("1:an")
	s.has("an")
}

func TestWhatTheDirectoryDecidesIsNotChangedHere(t *testing.T) {
	s := newSite(t)
	l := listed("1:an,a 2:binh all=1")
	l.People[0].Name, l.People[0].Quota = " Le\u0302\nAn", "2G"
	s.takeWith(l, reconcile.Options{})
	if a := s.account("an"); a.Name != "Lê An" || a.QuotaBytes != 2<<30 {
		t.Errorf("got %+v", a)
	}
	quota := directory.AccountChange{QuotaBytes: new(int64(5))}
	for _, err := range []error{
		s.local.SetAccount(s.ctx, "an"+at, quota),
		s.local.SetAccount(s.ctx, "an"+at, directory.AccountChange{Name: new("Another")}),
		s.local.SetPassword(s.ctx, "an"+at, "a long password"),
		s.local.RemoveAlias(s.ctx, "a"+at, false),
		s.local.SetAlias(s.ctx, "all"+at, directory.AliasSpec{Group: true, Add: []string{"binh" + at}}),
	} {
		s.refused(err, store.ErrInvalid, "change it there")
	}
	s.must(s.local.SetAccount(s.ctx, "binh"+at, quota))
	s.take("1:an 2:binh")
	if an, binh := s.account("an").QuotaBytes, s.account("binh").QuotaBytes; an != 0 || binh != 5 {
		t.Errorf("the directory's quota is %d after it was dropped, the administrator's %d", an, binh)
	}
}

func TestQuotasAsDirectoriesWriteThem(t *testing.T) {
	for text, want := range map[string]int64{"1000": 1000, "5G": 5 << 30, "2 GB": 2e9, "100KiB": 100 << 10, "*:storage=1024": 1 << 20, "*:bytes=1M": 1 << 20, "0": -1, "-1": -1} {
		if got, err := reconcile.ParseQuota(text); got != want || err != nil {
			t.Errorf("%q: %d, %v", text, got, err)
		}
	}
}

func TestBadSettingsAreNamed(t *testing.T) {
	s := newSite(t)
	for _, c := range [][2]string{{"preset", "exchange"}, {"url", "dc1"}, {"url", ""}, {"base-dn", "office.test"}, {"user-filter", "(mail=*"}, {"user-filter", "(mail=%s)"},
		{"mail-attribute", "ma)il"}, {"remember", "7"}, {"page-size", "0"}, {"ca", "x"}, {"bind-dn", ""}, {"colour", "red"}} {
		_, err := s.Add(s.ctx, request(&slapdtest.Server{URL: "ldap://never.invalid"}, c[0], c[1]))
		s.refused(err, store.ErrInvalid, c[0])
	}
}

func TestNoDirectoryBesideOlderNodes(t *testing.T) {
	s := newSiteBeforeUpgrade(t)
	_, err := s.Add(s.ctx, admin.DirectoryRequest{Name: "office"})
	s.refused(err, store.ErrUnavailable, "quorumail upgrade finish")
}
