package maildrop

import (
	"errors"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// spoolWithMessage returns a spool and the name of its only message.
func spoolWithMessage(t *testing.T) (Spool, string) {
	s := Spool{Dir: t.TempDir(), Shared: true}
	must(t, s.Create(), s.Add(Envelope{To: []string{"root"}}, strings.NewReader("text")))
	entries, err := s.List()
	must(t, err)
	return s, entries[0].Name
}

func TestOtherFilesAreNotMessages(t *testing.T) {
	s, message := spoolWithMessage(t)
	const name = "0000000000000000"
	for kind, create := range map[string]func(string) error{
		"symlink":   func(path string) error { return os.Symlink(message, path) },
		"hard link": func(path string) error { return os.Link(s.Path(message), path) },
		"FIFO":      func(path string) error { return unix.Mkfifo(path, 0o600) },
		"directory": func(path string) error { return os.Mkdir(path, 0o700) },
		"empty":     func(path string) error { return os.WriteFile(path, nil, 0o600) },
		"garbage":   func(path string) error { return os.WriteFile(path, make([]byte, 3<<20), 0o600) },
	} {
		must(t, create(s.Path(name)))
		if _, err := s.Open(name); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v", kind, err)
		}
		must(t, s.SetAside(name))
	}
	if n, err := s.Stuck(time.Time{}); n != 6 {
		t.Errorf("%d files are reported: %v", n, err)
	}
}

func TestTheOwnerIsTheSender(t *testing.T) {
	s, name := spoolWithMessage(t)
	if err := os.Chown(s.Path(name), 4321, -1); err != nil {
		t.Skip("needs root:", err)
	}
	m, err := s.Open(name)
	must(t, err)
	defer m.Close()
	if info, _ := os.Stat(s.Path(name)); m.UID != 4321 || info.Mode() != 0o640 {
		t.Errorf("uid %d, mode %v", m.UID, info.Mode())
	}
}

func TestSweepSparesMessagesAndSlowWriters(t *testing.T) {
	s, _ := spoolWithMessage(t)
	slow, err := s.createTemp(os.Geteuid())
	must(t, err, os.WriteFile(s.Path("dead.tmp"), nil, 0o600))
	defer slow.Close()
	if removed := s.Sweep(time.Now().Add(1000 * time.Hour)); len(removed) != 1 || removed[0].Name != "dead.tmp" {
		t.Errorf("removed %v", removed)
	}
}

func TestFullSpoolRefuses(t *testing.T) {
	s, name := spoolWithMessage(t)
	must(t, os.Truncate(s.Path(name), maxUserBytes))
	if err := s.Add(Envelope{To: []string{"root"}}, strings.NewReader("")); !errors.Is(err, ErrFull) {
		t.Error(err)
	}
	must(t, s.checkRoom(4321)) // another caller of the socket
	f, err := s.createTemp(4321)
	must(t, err)
	e := Envelope{ID: "0000000000000000", UID: 4321, To: []string{"root"}}
	must(t, s.commit(f, e, strings.NewReader("")), os.Truncate(s.Path(e.ID), maxUserBytes))
	if err := s.checkRoom(4321); !errors.Is(err, ErrFull) {
		t.Error("through the socket:", err)
	}
}

func TestSocket(t *testing.T) {
	s, first := spoolWithMessage(t)
	l, err := s.Listen()
	must(t, err)
	var server sync.WaitGroup
	t.Cleanup(server.Wait)
	server.Go(func() { s.Serve(t.Context(), l, func(each func(Queued)) error { each(Queued{ID: "q"}); return nil }) })

	// The caller can choose neither the ID nor the user.
	must(t, s.addBySocket(Envelope{ID: first, UID: 4321, To: []string{"an"}}, strings.NewReader("second"), nil), s.Remove(first))
	var queued string
	entries, err := s.List()
	must(t, err, s.ClusterQueue(func(q Queued) { queued += q.ID }))
	if len(entries) != 1 || queued != "q" {
		t.Fatalf("spool %v, queue %q", entries, queued)
	}
	m, err := s.Open(entries[0].Name)
	must(t, err)
	defer m.Close()
	if m.UID != os.Geteuid() || m.Content.Size() != 6 {
		t.Errorf("%+v", m)
	}
}
