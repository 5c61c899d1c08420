package ldapsource

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/ops/directory/reconcile"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// named finds a directory by its name or one of its domains, as the cluster has it now. The only one needs no name.
func (s *Service) named(ctx context.Context, name string) (record, error) {
	if err := s.barrier(ctx); err != nil {
		return record{}, err
	}
	list, err := s.records()
	name = strings.ToLower(name)
	i := slices.IndexFunc(list, func(r record) bool { return r.name == name || name == "" && len(list) == 1 })
	if i < 0 {
		i = slices.IndexFunc(list, func(r record) bool { return r.serves(name) })
	}
	switch {
	case err != nil:
		return record{}, err
	case i >= 0:
		return list[i], nil
	case len(list) == 0:
		return record{}, i18n.Errorf(store.ErrNotFound, "ldap.none", "no LDAP directory is configured: add one first")
	case name == "":
		return record{}, store.Errorf(store.ErrInvalid, "there are %d LDAP directories: specify one by name", len(list))
	}
	return record{}, noSuchDirectory(name)
}

// List tells of all directories as this node's copy has them. It asks no server.
func (s *Service) List() ([]admin.Directory, error) {
	list, err := s.records()
	out := make([]admin.Directory, len(list))
	for i := 0; i < len(list) && err == nil; i++ {
		out[i], err = s.describe(list[i])
	}
	return out, err
}

func (s *Service) describe(r record) (admin.Directory, error) {
	last, err := s.outcome(r.name)
	return admin.Directory{Name: r.name, Settings: effective(r.Settings), Own: r.Settings, SyncOutcome: last.SyncOutcome, Since: last.Since}, err
}

// Show tells of one directory, and tries each of its servers.
func (s *Service) Show(ctx context.Context, r admin.DirectoryName) (admin.Directory, error) {
	rec, err := s.named(ctx, r.Name)
	if err != nil {
		return admin.Directory{}, err
	}
	d, err := s.describe(rec)
	src, unusable := s.source(rec.name)
	if unusable != nil {
		d.Error = unusable.Error()
		return d, err
	}
	for i, problem := range src.client.Probe(ctx) {
		d.Servers = append(d.Servers, admin.DirectoryServer{URL: src.ldap.URLs[i].String()})
		if problem != nil {
			d.Servers[i].Error = problem.Error()
		}
	}
	return d, err
}

// Test tells what a directory says of one user now. It changes nothing.
func (s *Service) Test(ctx context.Context, r admin.DirectoryTestRequest) (admin.DirectoryTest, error) {
	if r.User = strings.TrimSpace(r.User); r.User == "" {
		return admin.DirectoryTest{}, i18n.Errorf(store.ErrInvalid, "ldap.user-required", "specify a user")
	}
	rec, err := s.named(ctx, r.Name)
	if a, bad := smtp.ParseAddress(r.User); err != nil && r.Name == "" && bad == nil {
		rec, err = s.named(ctx, a.Domain)
	}
	if err != nil {
		return admin.DirectoryTest{}, err
	}
	src, err := s.source(rec.name)
	if err != nil {
		return admin.DirectoryTest{}, err
	}
	t, err := s.test(ctx, src, r)
	t.Directory = rec.name
	return t, err
}

// maxNamesakes bounds the entries that a test lists.
const maxNamesakes = 10

func (s *Service) test(ctx context.Context, src *source, r admin.DirectoryTestRequest) (t admin.DirectoryTest, _ error) {
	site, listing, err := s.read(ctx, src)
	if err != nil {
		return t, err
	}
	found, err := src.client.Find(ctx, r.User)
	if len(found) == 0 {
		found = byLoginName(listing, r.User)
	}
	switch found = preferUsers(found, listing); {
	case err != nil:
		return t, unreadable{err}
	case len(found) == 0:
		return admin.DirectoryTest{Outcome: "not-found", Text: i18n.Stored("ldap.test-not-found",
			"no entry under %s has %q as its address, login name or name", src.ldap.Schema.BaseDN, r.User)}, nil
	case len(found) > 1:
		t.Outcome, t.Text = "several", i18n.Stored("ldap.test-several", "%d entries match %q: search by login name", len(found), r.User)
		for _, p := range found[:min(len(found), maxNamesakes)] {
			t.Problems = append(t.Problems, p.DN)
		}
		return t, nil
	}
	t = reconcile.Describe(site, listing, reconcile.Options{Directory: src.name, Domains: src.domains}, found[0])
	if !t.OK || r.Password == nil {
		return t, nil
	}
	switch _, verdict, err := src.client.LogIn(ctx, found[0].ID, *r.Password, func(ldapclient.Person) bool { return false }); {
	case err != nil:
		return t, unreadable{err}
	case verdict == ldapclient.Accepted:
		t.Text += ", and " + string(verdict)
	default:
		t.OK, t.Outcome, t.Text = false, "refused", i18n.Stored("ldap.test-denied", "the directory rejected the login: %s", verdict)
	}
	return t, nil
}

// preferUsers leaves out other entries where a user was found: on Unix each user has a group of the same name.
func preferUsers(found []ldapclient.Person, listing ldapclient.Listing) []ldapclient.Person {
	users := slices.DeleteFunc(slices.Clone(found), func(p ldapclient.Person) bool {
		return !slices.ContainsFunc(listing.People, func(user ldapclient.Person) bool { return user.DN == p.DN })
	})
	if len(users) == 0 {
		return found
	}
	return users
}
