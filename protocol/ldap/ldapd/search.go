package ldapd

import (
	"context"

	"github.com/quorumail/quorumail/protocol/ldap"
	"github.com/quorumail/quorumail/protocol/ldap/dit"
)

// shortAnswer is how many entries are sent before the session looks whether the client still wants them.
const shortAnswer = 100

// search follows RFC 4511 §4.5.
func (s *session) search(ctx context.Context, m ldap.Message, r ldap.Search) (done ldap.Result, _ error) {
	controls, err := ldap.ParseSearchControls(m.Controls)
	if err != nil {
		return done, err
	}
	var found []*dit.Entry
	find := func(tree *dit.Tree) (err error) {
		if found, err = tree.Search(r); err == nil {
			found, done, err = dit.Arrange(found, r, controls)
		}
		return err
	}
	if s.address == "" && r.Base == "" && r.Scope == ldap.BaseObject {
		err = s.cfg.Catalog.readPublic(s.cfg.SeesSite(""), find)
	} else {
		err = s.read(ctx, find)
	}
	if err != nil {
		return done, err
	}
	selection := dit.Select(r)
	for i, e := range found {
		if i >= shortAnswer && s.in.abandoned(m.ID) || s.out.Entry(m.ID, e.DN, selection.Of(e)) != nil {
			return done, errNoResponse // The writer keeps its error for the flush that follows.
		}
		s.cfg.Metrics.Entries.Inc()
	}
	return done, nil
}

// compare follows RFC 4511 §4.10.
func (s *session) compare(ctx context.Context, c ldap.Compare) (ldap.Result, error) {
	result := ldap.Result{Code: ldap.CompareFalse}
	err := s.read(ctx, func(tree *dit.Tree) error {
		has, err := tree.Compare(c)
		if has {
			result.Code = ldap.CompareTrue
		}
		return err
	})
	return result, err
}

// read runs f on what the session's account may see.
func (s *session) read(ctx context.Context, f func(*dit.Tree) error) error {
	if s.address == "" {
		return ldap.Refuse(ldap.InsufficientAccessRights, "Authentication required: bind with your email address and password")
	}
	return s.cfg.Catalog.read(ctx, s.visible, f)
}

// visible is the domain that the account sees, or wholeSite.
func (s *session) visible() string {
	if s.cfg.SeesSite(s.address) {
		return wholeSite
	}
	return dit.DomainOf(s.address)
}
