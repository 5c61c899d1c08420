package remote

import (
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"
)

func TestLargeMessagesAreSkipped(t *testing.T) {
	m := &mock{folders: map[string][]string{"INBOX": mail("a b c d e")}}
	for _, i := range []int{1, 2} {
		m.folders["INBOX"][i] += strings.Repeat("x", 1<<20)
	}
	cfg := m.start(t)
	cfg.MaxMessageBytes = 1 << 20
	o := readAll(t, cfg)
	o.want(t, "INBOX:a INBOX:d INBOX:e", "INBOX, UID 2", "INBOX, UID 3")
	for _, p := range o.problems {
		if !p.Note && !strings.Contains(p.Reason, "too large: the limit is 1 MiB") {
			t.Errorf("%s is skipped because %q", p.Where, p.Reason)
		}
	}
}

func TestDialerCanRefuseTheServer(t *testing.T) {
	m, refusal := threeFolders(), errors.New("not this address")
	cfg := m.start(t)
	cfg.Dialer = &net.Dialer{Control: func(string, string, syscall.RawConn) error { return refusal }}
	if err := CheckConnection(t.Context(), cfg); !errors.Is(err, refusal) {
		t.Errorf("CheckConnection: %v", err)
	}
	if _, err := Open(t.Context(), cfg); !errors.Is(err, refusal) || m.count("") > 0 {
		t.Errorf("Open: %v after %d commands", err, m.count(""))
	}
}
