package maildrop

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/durable"
)

// What one user may have waiting. Add refuses further messages with ErrFull.
const (
	maxUserFiles = 10_000
	maxUserBytes = 1 << 30
	// maxSocketFiles is one caller's share of the node's maxUserFiles.
	maxSocketFiles = 1000
)

// Errors of Add.
var (
	ErrFull     = errors.New("too much mail from this user is waiting: check that the node is running")
	ErrTooLarge = errors.New("the message is too large")
)

// Add stores a message durably. After an error, the message is not in the spool.
func (s Spool) Add(e Envelope, content io.Reader) error {
	e.Time, e.UID = time.Now(), os.Geteuid()
	e.ID = smtp.NewQueueID(e.Time)
	if err := e.Check(); err != nil {
		return err
	}
	f, err := s.createTemp(e.UID)
	if err == nil {
		return s.commit(f, e, content)
	}
	if s.Shared && (errors.Is(err, syscall.EROFS) || errors.Is(err, fs.ErrPermission)) {
		return s.addBySocket(e, content, err)
	}
	return err
}

// checkRoom returns ErrFull if this process may not store another message for a sender.
func (s Spool) checkRoom(sender int) error {
	entries, err := s.scan()
	self, limit := os.Geteuid(), maxUserFiles
	entries = slices.DeleteFunc(entries, func(e Entry) bool { return e.UID != self })
	if sender != self {
		limit = maxSocketFiles
	}
	// The node owns the files of all callers of the socket, so only the envelopes tell them apart.
	if sender != self && isFull(entries, limit) && len(entries) < maxUserFiles {
		entries = slices.DeleteFunc(entries, func(e Entry) bool { return !s.isFrom(e.Name, sender) })
	}
	if isFull(entries, limit) {
		return ErrFull
	}
	return err
}

func isFull(entries []Entry, maxFiles int) bool {
	var size int64
	for _, e := range entries {
		size += e.Bytes
	}
	return len(entries) >= maxFiles || size >= maxUserBytes
}

func (s Spool) isFrom(name string, uid int) bool {
	m, err := s.Open(name)
	if err != nil {
		return false
	}
	defer m.Close()
	return m.UID == uid
}

// createTemp creates and locks a file that the node will be able to read.
func (s Spool) createTemp(sender int) (*os.File, error) {
	// The node's user could replace the directory with a link, to make root write elsewhere.
	dir, err := os.OpenFile(s.Path(""), os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	if err := s.checkRoom(sender); err != nil {
		return nil, err
	}
	// A name that revealed the ID would let another user occupy it first.
	name := rand.Text() + tempSuffix
	fd, err := unix.Openat(int(dir.Fd()), name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, &fs.PathError{Op: "create", Path: s.Path(name), Err: err}
	}
	f := os.NewFile(uintptr(fd), s.Path(name))
	if err := cmp.Or(unix.Flock(fd, unix.LOCK_EX), shareWithNode(f, dir)); err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	return f, nil
}

// shareWithNode lets the directory's group read f. Without the setgid bit, only root can do that.
func shareWithNode(f, dir *os.File) error {
	var file, parent unix.Stat_t
	if err := cmp.Or(unix.Fstat(int(f.Fd()), &file), unix.Fstat(int(dir.Fd()), &parent)); err != nil {
		return err
	}
	if file.Gid != parent.Gid {
		if file.Uid == parent.Uid {
			return nil
		}
		if err := f.Chown(-1, int(parent.Gid)); err != nil {
			return err
		}
	}
	return f.Chmod(0o640)
}

// commit fills a temporary file and gives it its final name.
func (s Spool) commit(f *os.File, e Envelope, content io.Reader) (err error) {
	defer f.Close() // the sync reports write errors
	defer func() {
		if err != nil {
			_ = os.Remove(f.Name()) // only one of the two exists
			_ = os.Remove(s.Path(e.ID))
		}
	}()
	if err := json.NewEncoder(f).Encode(e); err != nil {
		return err
	}
	if err := s.copyContent(f, content); err != nil {
		return err
	}
	if err := durable.SyncFile(f); err != nil {
		return err
	}
	return durable.Rename(f.Name(), s.Path(e.ID))
}

func (s Spool) copyContent(w io.Writer, content io.Reader) error {
	limit := s.SizeLimit()
	n, err := io.Copy(w, io.LimitReader(content, limit+1))
	if n > limit {
		return fmt.Errorf("%w: smtp.max_message_bytes is %d", ErrTooLarge, limit)
	}
	return err
}
