package main

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/moving/remote"
)

func importIMAPWith(t *testing.T, flags string) *cobra.Command {
	t.Helper()
	cmd := importIMAPCommand()
	cmd.SetContext(t.Context())
	cmd.SetIn(strings.NewReader(""))
	cmd.SetErr(t.Output())
	if err := cmd.ParseFlags(strings.Fields(flags)); err != nil {
		t.Fatal(err)
	}
	return cmd
}

func TestImportIMAPPinsACertificate(t *testing.T) {
	web := httptest.NewTLSServer(nil) // for its certificate
	defer web.Close()
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: web.TLS.Certificates})
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	defer func() { _ = l.Close(); <-done }()
	go func() {
		defer close(done)
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = conn.Write([]byte("* OK ready\r\n"))
			_ = conn.Close()
		}
	}()
	address, pin := l.Addr().String(), tlspin.Of(web.Certificate()).String()
	if _, err := imapConfig(importIMAPWith(t, ""), address); err == nil || !strings.Contains(err.Error(), "--fingerprint "+pin) {
		t.Errorf("an unknown certificate: %v", err)
	}
	if _, err := imapConfig(importIMAPWith(t, "--fingerprint "+strings.Repeat("0", 64)), address); !errors.Is(err, tlspin.ErrNotPinned) {
		t.Errorf("another certificate: %v", err)
	}
	cfg, err := imapConfig(importIMAPWith(t, "--fingerprint "+pin), address)
	if err != nil || remote.CheckConnection(t.Context(), cfg) != nil {
		t.Errorf("the pinned certificate: %v", err)
	}
}

func TestImportIMAPChoosesThePOP3Port(t *testing.T) {
	for _, tc := range []struct {
		flags, imap string
		security    remote.Security
		want        remote.POP3
	}{
		{"", "old.test:993", remote.TLS, remote.POP3{Address: "old.test:995", Security: remote.TLS}},
		{"", "old.test:143", remote.STARTTLS, remote.POP3{Address: "old.test:110", Security: remote.STARTTLS}},
		{"", "old.test:1993", remote.TLS, remote.POP3{}},
		{"--pop3 off", "old.test:993", remote.TLS, remote.POP3{}},
		{"--pop3 pop.test:110", "old.test:993", remote.TLS, remote.POP3{Address: "pop.test:110", Security: remote.STARTTLS, Required: true}},
	} {
		host, port, _ := net.SplitHostPort(tc.imap)
		got, err := sourcePOP3(importIMAPWith(t, tc.flags), host, port, tc.security)
		if got == nil {
			got = &remote.POP3{}
		}
		if err != nil || *got != tc.want {
			t.Errorf("%s %s: %+v, %v", tc.imap, tc.flags, got, err)
		}
	}
}

func TestImportIMAPChecksTheApplicationFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"--tenant t":    "needs --client-id",
		"--client-id c": "needs --tenant or --token-url",
		"--client-id c --tenant t --token-file f":     "cannot be combined",
		"--client-id c --token-url http://login.test": "not an https:// URL",
	} {
		if _, err := sourceApplication(importIMAPWith(t, flags), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", flags, err)
		}
	}
}
