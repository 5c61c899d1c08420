package directory

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	oldUser       = "old@example.test"
	oldPassword   = "a password of long ago"
	oldIterations = sasl.CompatibleSCRAMIterations + 1
)

// set changes a setting, and makes the directory read it at once.
func set(t *testing.T, d *Directory, name string, value any) {
	t.Helper()
	must(t, d.SetSetting(t.Context(), name, fmt.Sprint(value)))
	retune(t, d)
}

func retune(t *testing.T, d *Directory) {
	d.secrets.tuning.Store(&tuning{})
	must(t, d.local(func(*state.View) error { return nil }))
}

func raiseFormat(t *testing.T, d *Directory, format uint32) {
	t.Helper()
	_, err := d.propose(t.Context(), "raise the format", func(c *storepb.Command) {
		c.Op = &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: format}}
	})
	must(t, err)
	retune(t, d)
}

// withOldAccount returns a directory of format 8 in which oldUser has verifiers that Cyrus SASL
// refuses, and that account's app passwords.
func withOldAccount(t *testing.T, apps int) (*Directory, []AppPassword) {
	t.Helper()
	d, _ := testDirectory(t, nil)
	raiseFormat(t, d, store.FormatGuards-1)
	set(t, d, config.AuthSCRAMIterations.Name, oldIterations)
	_, err := d.CreateAccount(t.Context(), oldUser, oldPassword, AccountChange{})
	must(t, err)
	list := make([]AppPassword, apps)
	for i := range list {
		list[i], err = d.AddAppPassword(t.Context(), oldUser, "phone")
		must(t, err)
	}
	set(t, d, config.AuthSCRAMIterations.Name, sasl.MinSCRAMIterations)
	return d, list
}

func offered(d *Directory) bool { return !d.WithholdSCRAM(func() bool { return false }) }

// expectSCRAM checks the iteration count of oldUser, that SCRAM is advertised only with a compatible
// count, and that all the passwords work with it.
func expectSCRAM(t *testing.T, d *Directory, iterations int, passwords ...string) {
	t.Helper()
	_, got, err := d.SCRAMParameters(t.Context(), oldUser)
	must(t, err)
	if got != iterations || offered(d) != (iterations <= sasl.CompatibleSCRAMIterations) {
		t.Fatalf("%d iterations, want %d; advertised: %v", got, iterations, offered(d))
	}
	for _, password := range passwords {
		if _, err := scramLogin(t, d, oldUser, password); err != nil {
			t.Errorf("SCRAM with %q: %v", password, err)
		}
	}
}

func plainLogin(t *testing.T, d *Directory, user, password string) {
	t.Helper()
	_, err := d.Authenticate(t.Context(), phone, user, password)
	must(t, err)
}

func TestVerifierIsUpgradedAtLoginOnceTheFormatAllows(t *testing.T) {
	d, _ := withOldAccount(t, 0)
	before, err := d.lookUp(t.Context(), oldUser)
	must(t, err)
	plainLogin(t, d, oldUser, oldPassword)
	if now, _ := d.lookUp(t.Context(), oldUser); !proto.Equal(now.credentials[0], before.credentials[0]) {
		t.Error("the credential changed while released nodes may be running")
	}
	expectSCRAM(t, d, oldIterations, oldPassword)

	raiseFormat(t, d, store.FormatGuards)
	if _, err := d.Authenticate(t.Context(), phone, oldUser, "a wrong password"); !errors.Is(err, store.ErrDenied) {
		t.Fatal(err)
	}
	expectSCRAM(t, d, oldIterations)
	begun := knows(t, d, oldUser, oldPassword)
	plainLogin(t, d, oldUser, oldPassword)
	expectSCRAM(t, d, sasl.MinSCRAMIterations, oldPassword)
	if _, err := d.FinishSCRAM(t.Context(), phone, oldUser, begun); err != nil {
		t.Errorf("an exchange that began before the upgrade: %v", err)
	}
	after, err := d.lookUp(t.Context(), oldUser)
	must(t, err)
	if !proto.Equal(after.account, before.account) || after.credentials[0].Argon2 != before.credentials[0].Argon2 {
		t.Error("the upgrade changed what sessions are bound to")
	}
}

func TestAccountSwitchesWhenAllItsPasswordsAreUpgraded(t *testing.T) {
	d, apps := withOldAccount(t, 2)
	raiseFormat(t, d, store.FormatGuards)
	must(t, d.SetPassword(t.Context(), oldUser, "a newer password"))
	set(t, d, config.AuthSCRAMIterations.Name, 5000) // the switch keeps the count that it began with
	added, err := d.AddAppPassword(t.Context(), oldUser, "tablet")
	must(t, err)
	plainLogin(t, d, oldUser, strings.ToUpper(strings.ReplaceAll(apps[0].Password, "-", " ")))
	expectSCRAM(t, d, oldIterations, "a newer password", added.Password, apps[0].Password, apps[1].Password)
	must(t, d.RemoveAppPassword(t.Context(), oldUser, apps[1].ID))
	expectSCRAM(t, d, sasl.MinSCRAMIterations, "a newer password", added.Password, apps[0].Password)
}

func TestUpgradeDoesNotRestoreAChangedOrRemovedPassword(t *testing.T) {
	d, apps := withOldAccount(t, 1)
	raiseFormat(t, d, store.FormatGuards)
	stale, err := d.lookUp(t.Context(), oldUser)
	must(t, err)
	must(t, d.RemoveAppPassword(t.Context(), oldUser, apps[0].ID))
	must(t, d.SetPassword(t.Context(), oldUser, "a newer password"))
	for id, password := range map[string]string{passwordID: oldPassword, apps[0].ID: apps[0].Password} {
		must(t, d.addVerifiers(t.Context(), stale, stale.credential(id), password))
		if _, err := d.Authenticate(t.Context(), phone, oldUser, password); !errors.Is(err, store.ErrDenied) {
			t.Errorf("credential %s: %v", id, err)
		}
	}
}

func TestSCRAMIsAdvertisedWhileEveryPasswordWorksWithIt(t *testing.T) {
	d, _ := withOldAccount(t, 0)
	expect := func(when string, want bool) {
		t.Helper()
		if offered(d) != want {
			t.Errorf("%s: advertised is %v", when, !want)
		}
	}
	expect("with an old verifier", false)
	must(t, d.SetAccount(t.Context(), oldUser, AccountChange{Suspended: new(true)}))
	expect("while that account is suspended", true)
	if !d.WithholdSCRAM(func() bool { return true }) {
		t.Error("advertised despite LDAP accounts")
	}
	must(t, d.ImportAccount(t.Context(), "new@example.test", "{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=", "", AccountChange{}))
	expect("with an imported hash", false)
	plainLogin(t, d, "new@example.test", "password")
	expect("after that account's first login", true)
	set(t, d, config.AuthOfferSCRAM.Name, "never")
	expect("never", false)
	must(t, d.SetAccount(t.Context(), oldUser, AccountChange{Suspended: new(false)}))
	set(t, d, config.AuthOfferSCRAM.Name, "always")
	expect("always", true)
	set(t, d, config.AuthOfferSCRAM.Name, "auto")
	expect("after the suspension", false)
}

// RFC 5802 §9
func TestUnknownUsersHaveTheIterationCountsOfRealAccounts(t *testing.T) {
	d, _ := withOldAccount(t, 0)
	set(t, d, config.AuthSCRAMIterations.Name, 7777)
	seen := map[int]int{}
	for i := range 300 {
		_, first, err := d.SCRAMParameters(t.Context(), fmt.Sprintf("nobody%d@example.test", i))
		must(t, err)
		if _, again, _ := d.SCRAMParameters(t.Context(), fmt.Sprintf("Nobody%d@example.test", i)); again != first {
			t.Fatalf("user %d has %d iterations, then %d", i, first, again)
		}
		seen[first]++
	}
	if old := seen[oldIterations]; len(seen) != 2 || old < 50 || old > 150 {
		t.Errorf("counts of unknown users: %v; one account in three has %d", seen, oldIterations)
	}
}

// Cyrus SASL hashes a password as typed, and some Vietnamese keyboards type combining diacritics.
func TestSCRAMAcceptsAPasswordThatTheClientDoesNotNormalize(t *testing.T) {
	d, _ := testDirectory(t, nil)
	raiseFormat(t, d, store.FormatGuards)
	const typed = "ma\u0323\u0302t kha\u0302\u0309u da\u0300i"
	must(t, d.SetPassword(t.Context(), "alice@example.test", typed))
	salt, iterations, err := d.SCRAMParameters(t.Context(), "alice@example.test")
	must(t, err)
	forms, err := d.secrets.hasher.SCRAMVerifiers(t.Context(), typed, salt, iterations)
	if err != nil || len(forms) != 2 || forms[0].StoredKey == forms[1].StoredKey {
		t.Fatalf("%d forms: %v", len(forms), err)
	}
	for _, form := range forms {
		_, err := d.FinishSCRAM(t.Context(), phone, "alice@example.test", func(v sasl.SCRAM) bool { return v.StoredKey == form.StoredKey })
		must(t, err)
	}
}

// All logins come from one address, where a user has just mistyped their password.
func TestOfficeLogsInAtOnce(t *testing.T) {
	d, _ := testDirectory(t, func(c *Config) { c.ConcurrentHashes = 1 })
	if _, err := d.Authenticate(t.Context(), phone, "alice@example.test", "a typing error"); !errors.Is(err, store.ErrDenied) {
		t.Fatal(err)
	}
	var logins sync.WaitGroup
	for i := range 30 {
		name := []string{"alice", "bob"}[i%2]
		logins.Go(func() {
			if _, err := d.Authenticate(t.Context(), phone, name+"@example.test", name+"'s secret"); err != nil {
				t.Error(err)
			}
		})
	}
	logins.Wait()
	if hashes := count(t, d.cfg.Metrics.Hashes); hashes != 3 {
		t.Errorf("%v hashes, want one for each different password", hashes)
	}
}
