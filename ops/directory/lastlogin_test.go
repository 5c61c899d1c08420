package directory

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
)

func TestLastLoginIsWrittenRarely(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	d, n := testDirectory(t, func(c *Config) { c.Now = func() time.Time { return now } })
	for _, step := range []struct {
		after              time.Duration
		protocol, password string
		writes             uint64
		want               string
	}{
		{0, "imap", "a wrong one", 0, ""},
		{0, "imap", "alice's secret", 1, "imap"},
		{time.Minute, "pop3", "alice's secret", 1, "pop3"},
		{time.Minute, "imap", "alice's secret", 0, "pop3"},
		{time.Hour, "imap", "alice's secret", 1, "imap"},
		{time.Minute, "web", "alice's secret", 0, "imap"}, // the second factor may still be missing
	} {
		now = now.Add(step.after)
		before := n.index
		_, _ = d.Authenticate(t.Context(), Origin{somewhere, step.protocol}, "alice@example.test", step.password)
		if n.index != before {
			t.Fatalf("%+v: the login itself wrote to the log", step)
		}
		must(t, d.saveLogins(t.Context()))
		info, err := d.Account(t.Context(), "alice@example.test")
		if err != nil || n.index-before != step.writes || info.LastLogin.Protocol != step.want {
			t.Errorf("%+v: %d writes, %+v, %v", step, n.index-before, info.LastLogin, err)
		}
	}
}

func TestLoginOfARemovedAccountDoesNotBlockOthers(t *testing.T) {
	d, _ := testDirectory(t, nil)
	d.NoteWebLogin("alice@example.test")
	d.NoteWebLogin("bob@example.test")
	must(t, d.RemoveAccount(t.Context(), "bob@example.test"))
	must(t, d.saveLogins(t.Context()))
	if info, err := d.Account(t.Context(), "alice@example.test"); err != nil || info.LastLogin.Protocol != "web" || len(d.unsaved.times) > 0 {
		t.Errorf("got %+v, %v, and %v is unsaved", info.LastLogin, err, d.unsaved.times)
	}
}

func TestUnlockClearsFailuresOnEveryNodeOnce(t *testing.T) {
	d, n := testDirectory(t, nil)
	other, err := New(Config{Store: n, Now: d.cfg.Now})
	must(t, err)
	for range 2 {
		for i := range 10 {
			_, err := d.Authenticate(t.Context(), phone, "alice@example.test", fmt.Sprint("guess ", i))
			wantError(t, err, store.ErrDenied)
		}
		_, err = d.Authenticate(t.Context(), phone, "alice@example.test", "alice's secret")
		wantError(t, err, store.ErrTooMany)
		must(t, other.Unlock(t.Context(), "alice@example.test"))
	}
	_, err = d.Authenticate(t.Context(), phone, "alice@example.test", "alice's secret")
	must(t, err)
}
