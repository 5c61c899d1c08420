package maildrop

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	tempSuffix    = ".tmp"
	invalidSuffix = ".invalid"
	// abandonedAfter is the age at which a temporary file without a writer is deleted.
	abandonedAfter = 10 * time.Minute
)

// Entry is a file in the spool.
type Entry struct {
	Name  string
	UID   int
	Bytes int64
	Time  time.Time
}

// scan returns the oldest names first. It skips what a user has created beyond the limit.
func (s Spool) scan() (entries []Entry, err error) {
	dir, err := os.Open(s.Path(""))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer dir.Close()
	for perUser := map[int]int{}; err == nil; {
		var batch []fs.FileInfo
		batch, err = dir.Readdir(1000)
		for _, info := range batch {
			uid := int(statOf(info).Uid)
			if perUser[uid]++; perUser[uid] <= maxUserFiles {
				entries = append(entries, Entry{info.Name(), uid, info.Size(), info.ModTime()})
			}
		}
	}
	if err != io.EOF {
		return nil, err
	}
	slices.SortFunc(entries, func(a, b Entry) int { return strings.Compare(a.Name, b.Name) })
	return entries, nil
}

// List returns the files that are named like messages, oldest first.
func (s Spool) List() ([]Entry, error) {
	entries, err := s.scan()
	return slices.DeleteFunc(entries, func(e Entry) bool { return !idPattern().MatchString(e.Name) }), err
}

// Stuck counts the files that were set aside, and the messages from before a time.
func (s Spool) Stuck(before time.Time) (n int, err error) {
	entries, err := s.scan()
	for _, e := range entries {
		if strings.HasSuffix(e.Name, invalidSuffix) || idPattern().MatchString(e.Name) && e.Time.Before(before) {
			n++
		}
	}
	return n, err
}

// Message is an open message. The caller closes it.
type Message struct {
	Envelope
	Content *io.SectionReader
	io.Closer
}

// openFile neither follows a symbolic link nor waits for the writer of a FIFO.
func (s Spool) openFile(name string) (*os.File, error) {
	return os.OpenFile(s.Path(name), os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
}

// Open opens a message. The error is ErrInvalid if the file is something else.
func (s Spool) Open(name string) (*Message, error) {
	f, err := s.openFile(name)
	if errors.Is(err, unix.ELOOP) || errors.Is(err, unix.ENXIO) {
		return nil, fmt.Errorf("%w: not a regular file", ErrInvalid)
	} else if err != nil {
		return nil, err
	}
	m, err := s.read(f, name)
	if err != nil {
		_ = f.Close() // it was only read
	}
	return m, err
}

func (s Spool) read(f *os.File, name string) (*Message, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%w: not a regular file", ErrInvalid)
	}
	m := &Message{Closer: f}
	n, err := ReadJSON(bufio.NewReader(io.LimitReader(f, info.Size())), &m.Envelope)
	switch {
	case err != nil && err != io.EOF:
		return nil, err
	case m.ID != name:
		return nil, fmt.Errorf("%w: it has no envelope with this ID", ErrInvalid)
	case statOf(info).Nlink > 1: // the other link could bring it back later, in its owner's name
		return nil, errors.New("the file has a second hard link")
	}
	dir, err := os.Stat(s.Path(""))
	if err != nil {
		return nil, err
	}
	// The node's own files came through the socket, where the kernel named the user.
	if owner := int(statOf(info).Uid); owner != int(statOf(dir).Uid) {
		m.UID = owner
	}
	m.Content = io.NewSectionReader(f, int64(n), info.Size()-int64(n))
	return m, m.Check()
}

// Remove deletes a message durably.
func (s Spool) Remove(name string) error { return durable.Remove(s.Path(name)) }

// SetAside keeps an invalid file under a name that List omits: it may be a damaged message.
func (s Spool) SetAside(name string) error {
	return durable.Rename(s.Path(name), s.Path(smtp.NewQueueID(time.Now())+invalidSuffix))
}

// Sweep deletes abandoned temporary files and files with foreign names, and returns them. None of
// them was acknowledged to a sender.
func (s Spool) Sweep(now time.Time) (removed []Entry) {
	entries, _ := s.scan() // List reports the same error
	for _, e := range entries {
		keep := idPattern().MatchString(strings.TrimSuffix(e.Name, invalidSuffix)) || now.Sub(e.Time).Abs() < abandonedAfter
		if !keep && !s.isLocked(e.Name) && os.Remove(s.Path(e.Name)) == nil {
			removed = append(removed, e)
		}
	}
	return removed
}

// isLocked reports whether a file still has its writer. Cron keeps sendmail open while a job runs.
func (s Spool) isLocked(name string) bool {
	f, err := s.openFile(name)
	if err != nil {
		return false
	}
	defer f.Close()
	return unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB) != nil
}
