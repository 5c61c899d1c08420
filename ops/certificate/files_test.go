package certificate

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
)

// put writes a certificate that is good until then, and its key, each by renaming.
func put(t *testing.T, dir string, ca *transport.CA, from, until time.Time) {
	t.Helper()
	key, req, err := transport.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := ca.SignServer(req, from, until, "mail.example.test")
	if err != nil {
		t.Fatal(err)
	}
	for name, raw := range map[string][]byte{"mail.key": key, "mail.crt": cert} {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path+".new", raw, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(path+".new", path); err != nil {
			t.Fatal(err)
		}
	}
}

// Whoever renews the files may have stopped doing so: that is said in time, by the length of life that he gives them.
func TestFilesThatRunOutAreWarnedOf(t *testing.T) {
	dir, now := t.TempDir(), time.Date(2027, 1, 2, 12, 0, 0, 0, time.UTC)
	ca, err := transport.NewCA("test")
	if err != nil {
		t.Fatal(err)
	}
	var k *Keeper
	for _, tc := range []struct {
		name        string
		life, until time.Duration
		want        string
	}{
		{"three months, a month left", 90 * day, 30 * day, ""},
		{"three months, ten days left", 90 * day, 10 * day, "the TLS certificate for mail clients on n1 expires on 2027-01-12: install a new certificate at " + dir + "/mail.crt"},
		{"six days, two left", 6 * day, 2 * day, ""},
		{"six days, one left", 6 * day, day, "expires on 2027-01-03"},
		{"run out", 90 * day, -day, "expired on 2027-01-01, so clients refuse to connect"},
		{"renewed", 90 * day, 89 * day, ""},
	} {
		until := now.Add(tc.until)
		put(t, dir, ca, until.Add(-tc.life), until)
		if k == nil {
			k = New(Config{Node: "n1", Cert: filepath.Join(dir, "mail.crt"), Key: filepath.Join(dir, "mail.key"), Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler)})
			if err := k.Open(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		shown(t, k)
		if got := k.Warning(); !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: %q", tc.name, got)
		}
		if !k.Until().Equal(until) {
			t.Errorf("%s: until %v", tc.name, k.Until())
		}
	}
}

// Whoever does not look at the status finds it in the log, once a day, and nobody has to connect for that.
func TestWarningIsLoggedOnceADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, now := t.TempDir(), time.Now()
		ca, err := transport.NewCA("test")
		if err != nil {
			t.Fatal(err)
		}
		put(t, dir, ca, now.Add(-80*day), now.Add(10*day))
		var log strings.Builder
		k := New(Config{Node: "n1", Cert: filepath.Join(dir, "mail.crt"), Key: filepath.Join(dir, "mail.key"), Now: time.Now, Logger: slog.New(slog.NewTextHandler(&log, nil))})
		if err := k.Open(t.Context()); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- k.Run(ctx) }()
		time.Sleep(day + time.Hour) // of the bubble's time
		cancel()
		if err := <-done; err != nil || strings.Count(log.String(), "expires on") != 2 {
			t.Errorf("%v; the log is\n%s", err, log.String())
		}
	})
}
