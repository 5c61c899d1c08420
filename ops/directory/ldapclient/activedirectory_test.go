package ldapclient

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// These are the habits of Active Directory that slapd cannot be given.

func TestMembersInRanges(t *testing.T) {
	rest := map[string]map[string][]string{"member;range=2-*": {"member;range=2-3": {"c", "d"}}, "member;range=4-*": {"member;range=4-*": {"e"}}}
	join := func() ([]string, error) {
		e := ldap.NewEntry("cn=all", map[string][]string{"member": nil, "member;Range=0-1": {"a", "b"}})
		err := joinRanges(e, func(dn, attribute string) (*ldap.Entry, error) { return ldap.NewEntry(dn, rest[attribute]), nil })
		return values(e, "member"), err
	}
	if got, err := join(); err != nil || !slices.Equal(got, []string{"a", "b", "c", "d", "e"}) {
		t.Errorf("got %v, %v", got, err)
	}
	delete(rest, "member;range=4-*")
	if _, err := join(); !errors.Is(err, errCut) {
		t.Errorf("without the last range: %v", err)
	}
}

func TestReasonsForARefusedBind(t *testing.T) {
	for data, want := range map[string]Verdict{"52e": Wrong, "532": Expired, "533": Disabled, "775": LockedOut, "530": Restricted} {
		e := &ldap.Error{ResultCode: 49, Err: fmt.Errorf("80090308: LdapErr: DSID-0C09042A, comment: AcceptSecurityContext error, data %s, v3839", data)}
		if got := refusal(e); got != want {
			t.Errorf("%s: %q", data, got)
		}
	}
	if e := (&ldap.Error{ResultCode: 8}); refusal(e) != "" || !strings.Contains(explain(e).Error(), "requires TLS") {
		t.Errorf("code 8: %v", explain(e))
	}
}

func TestAccountExpires(t *testing.T) {
	now := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	for value, want := range map[string]bool{"0": false, "9223372036854775807": false, "133801631990000000": true, "133801632010000000": false} {
		if disables("accountexpires", value, now) != want {
			t.Errorf("%s: want %v", value, want)
		}
	}
}

func TestSpellingsOfAMember(t *testing.T) {
	m := Listing{People: []Person{{Entry: Entry{DN: `CN=Đỗ\, An,DC=x`}, Logins: []string{"An"}}}}.Membership()
	for _, member := range []string{`cn=đỗ\2C an, dc=X`, `CN=Đỗ\, An,DC=x#'01'B`, "an"} {
		if len(m.Of(Group{Members: []string{member}})) != 1 {
			t.Errorf("%s is not found", member)
		}
	}
}
