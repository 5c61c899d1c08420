package smtpd

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestSpoolFileGivesBackWhatWasWritten(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, size := range []int{1, spoolBlockBytes - 1, spoolBlockBytes, 3*spoolBlockBytes + 1} {
		want := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{}).Read(want)
		f, err := newSpoolFile(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer f.f.Close()
		for rest := want; len(rest) > 0; {
			n, err := f.Write(rest[:min(len(rest), r.IntN(2*spoolBlockBytes))])
			if err != nil {
				t.Fatal(err)
			}
			rest = rest[n:]
		}
		reader := &spoolReader{file: f}
		for range 100 {
			off, got := r.IntN(size), make([]byte, r.IntN(2*spoolBlockBytes))
			n, err := reader.ReadAt(got, int64(off))
			if end := min(size, off+len(got)); !bytes.Equal(got[:n], want[off:end]) || (err == io.EOF) != (n < len(got)) || err != nil && err != io.EOF {
				t.Fatalf("%d bytes at %d of %d: got %d, %v", len(got), off, size, n, err)
			}
		}
	}
}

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
