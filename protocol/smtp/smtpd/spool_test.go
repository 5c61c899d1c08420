package smtpd

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// rot stands in for the checks or for the rules. It damages the spool of the first message, and makes nothing of a read that fails.
type rot struct {
	t      *testing.T
	dir    string
	damage func(*os.File) error
	reads  bool // the checks do
	done   atomic.Bool
}

func (r *rot) strike() bool {
	if r.done.Swap(true) {
		return false
	}
	open, _ := filepath.Glob("/proc/self/fd/*") // the spool has no other name
	for _, fd := range open {
		if name, _ := os.Readlink(fd); strings.HasPrefix(name, r.dir) {
			f, err := os.OpenFile(fd, os.O_WRONLY, 0)
			if err == nil {
				defer f.Close()
				err = r.damage(f)
			}
			if err != nil {
				r.t.Error(err)
			}
			return true
		}
	}
	r.t.Error("no spool is open")
	return false
}

func (*rot) NeedsContent(bool) bool       { return true }
func (*rot) Exist([]state.Recipient) bool { return true }

func (r *rot) Check(_ context.Context, m *CheckedMessage) (Verdict, error) {
	if r.strike() && r.reads {
		content, _ := m.Open()
		_, _ = io.Copy(io.Discard, content)
		return Verdict{Action: Reject}, nil
	}
	return Verdict{}, nil
}

func (r *rot) Sort(_ context.Context, _ *storepb.AddMessage, content *io.SectionReader) {
	r.strike()
	_, _ = io.Copy(io.Discard, content)
}

// Neither a message nor a verdict is made of what a disk gave back wrong: the sender tries again.
func TestDamagedSpoolIsNeverStored(t *testing.T) {
	message := plainMessage + strings.Repeat("x y z\r\n", 100_000)
	flip := func(f *os.File) error { _, err := f.WriteAt([]byte{'X'}, 500_000); return err }
	cut := func(f *os.File) error { return f.Truncate(500_000) }
	for name, test := range map[string]struct {
		damage       func(*os.File) error
		rules, reads bool
	}{
		"a byte, after the checks":  {damage: flip},
		"its end, after the checks": {damage: cut},
		"a byte, before the checks": {damage: flip, reads: true},
		"a byte, before the rules":  {damage: flip, rules: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir, err := filepath.EvalSymlinks(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			disk := &rot{t: t, dir: dir, damage: test.damage, reads: test.reads}
			r := start(t, MX, func(c *Config) {
				if c.SpoolDir = dir; test.rules {
					c.Rules = disk
				} else {
					c.Checks = disk
				}
			})
			c := r.dial()
			c.startData("alice@example.test")
			c.data(message, "451 4.3.0*")
			c.mail("alice@example.test")
			c.data(message, "250*")
			if !bytes.HasSuffix(r.one().raw, []byte(message)) {
				t.Error("another message is stored")
			}
		})
	}
}

func TestSpoolMemoryKeepsLargeMessagesOffTheDisk(t *testing.T) {
	r := start(t, MX, func(c *Config) {
		c.Checks, c.SpoolDir, c.SpoolMemory = &fakeChecks{content: true}, "/nonexistent/folder", &spool.Budget{}
	})
	c := r.dial()
	line := strings.Repeat("x y z ", 12) + "\r\n"
	c.startData("alice@example.test")
	c.data(plainMessage+strings.Repeat(line, spool.MaxMemoryBytes/len(line)+1), "452 4.3.1*")
	message := plainMessage + strings.Repeat(line, 30_000)
	c.mail("alice@example.test")
	c.data(message, "250*")
	if !bytes.HasSuffix(r.one().raw, []byte(message)) {
		t.Error("another message is stored")
	}
}
