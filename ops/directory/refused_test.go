package directory

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// refusedOf are the refused logins that this node knows, short.
func refusedOf(t *testing.T, d *Directory, address string) (list []string) {
	t.Helper()
	a, err := d.Account(t.Context(), address)
	must(t, err)
	for _, r := range d.RefusedHere(a.ID) {
		list = append(list, fmt.Sprintf("%d %s %s: %s", r.Times, r.Protocol, r.From, r.Reason))
	}
	return list
}

// An administrator is told why a user cannot log in: in the error, which goes to the log, and with the account. Neither holds a password.
func TestRefusedLoginsNameAccountAndReason(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	d, _ := testDirectory(t, func(c *Config) { c.Now = func() time.Time { return now } })
	login := func(from Origin, user, password, want string) {
		t.Helper()
		_, err := d.Authenticate(t.Context(), from, user, password)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), password) {
			t.Errorf("%s: %v, want %q", user, err, want)
		}
	}
	for i := range 10 {
		login(phone, "Alice@example.test", fmt.Sprint("guess ", i), "log in as alice@example.test: wrong password")
	}
	login(phone, "alice@example.test", "alice's secret", "log in as alice@example.test: too many failed or concurrent login attempts from this IP address; blocked until 1970-01-12T")
	office := Origin{netip.MustParseAddr("198.51.100.1"), "smtp"}
	login(office, "alice@example.test", "old one", "wrong password")
	want := []string{"1 smtp 198.51.100.1: wrong password", "1 imap 192.0.2.7: too many failed or concurrent login attempts from this IP address", "10 imap 192.0.2.7: wrong password"}
	if got := refusedOf(t, d, "alice@example.test"); strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got %q", got)
	}
	a, err := d.Account(t.Context(), "alice@example.test")
	must(t, err)
	if until := d.RefusedHere(a.ID)[1].Until; !until.After(now) {
		t.Errorf("the next try is looked at from %v on", until)
	}

	yes := true
	must(t, d.SetAccount(t.Context(), "bob@example.test", AccountChange{Suspended: &yes}))
	login(office, "bob@example.test", "bob's secret", "bob@example.test: the account is suspended")
	must(t, d.CreateAlias(t.Context(), "info@example.test", AliasSpec{Targets: []string{"bob@example.test"}}))
	login(office, "info@example.test", "bob's secret", "info@example.test: the address is an alias or group")
	login(office, "carol@example.test", "x y z", "carol@example.test: there is no such account")
	for _, typed := range []string{"hunter2", "hunter2@elsewhere.test"} { // the password, in the wrong place
		if _, err := d.Authenticate(t.Context(), office, typed, "x y z"); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", typed, err)
		}
	}
}

// Passwords from before SCRAM look wrong to a client that uses it.
func TestPasswordsWithoutSCRAMKeysAreNamed(t *testing.T) {
	d, n := testDirectory(t, nil)
	a, err := d.Account(t.Context(), "alice@example.test")
	must(t, err)
	old := func(id, kind string) {
		_, err := n.Propose(t.Context(), func(c *storepb.Command) {
			c.Op = &storepb.Command_PutCredential{PutCredential: &storepb.PutCredential{Account: uint64(a.ID), Credential: &storepb.Credential{Id: id, Kind: kind, Argon2: "x"}}}
		})
		must(t, err)
	}
	refused := func(want string) {
		t.Helper()
		if _, err := scramLogin(t, d, "alice@example.test", "a phone's"); !errors.Is(err, store.ErrDenied) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	refused("wrong password")
	old("phone", kindApp)
	refused("a password without SCRAM keys, which works only with PLAIN and LOGIN")
	old(passwordID, kindPassword)
	refused("set it again")
}

func TestRefusedLoginsAreBounded(t *testing.T) {
	var r refusedLogins
	at := func(i int) admin.RefusedLogin {
		return admin.RefusedLogin{Last: time.Unix(int64(i), 0), Times: 1, From: fmt.Sprint(i)}
	}
	for i := range 3 * maxRefused {
		r.add(1, at(i))
	}
	if list := r.of(1); len(list) != maxRefused || list[0].From != fmt.Sprint(3*maxRefused-1) {
		t.Errorf("%d of one account, the first %+v", len(list), list[0])
	}
	for i := range maxRefusedAccounts + 100 {
		r.add(store.AccountID(2+i), at(1000+i))
	}
	if r.byAccount.Len() > maxRefusedAccounts || len(r.of(store.AccountID(maxRefusedAccounts+101))) != 1 {
		t.Errorf("%d accounts", r.byAccount.Len())
	}
}

// A client may come to any node: what the others tell is put in between.
func TestRefusedLoginsOfAllNodes(t *testing.T) {
	d, _ := testDirectory(t, func(c *Config) {
		c.Node = "n1"
		c.RefusedElsewhere = func(context.Context, store.AccountID) ([]admin.RefusedLogin, []string) {
			return []admin.RefusedLogin{{Last: time.Unix(2_000_000, 0), Node: "n2"}, {Last: time.Unix(1, 0), Node: "n2"}}, []string{"n3"}
		}
	})
	a, err := d.Account(t.Context(), "alice@example.test")
	must(t, err)
	d.Crowded("imap")(a.ID, somewhere)
	list, silent := d.refusedEverywhere(t.Context(), a.ID)
	if len(list) != 3 || list[0].Node != "n2" || list[1].Node != "n1" || list[1].Reason != tooManyConnections || len(silent) != 1 {
		t.Errorf("got %+v, without %q", list, silent)
	}
}
