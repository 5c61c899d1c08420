package folders

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// Maildir writes an account's mail as Dovecot and Courier keep it (Maildir++), with Dovecot's files for keywords, UIDs and subscriptions.
type Maildir struct{ *export }

// NewMaildir begins a Maildir in a folder that is new or empty.
func NewMaildir(dir, account string) (*Maildir, error) {
	e, err := newExport(dir, account)
	return &Maildir{e}, err
}

// Folder implements moving.Sink.
func (m *Maildir) Folder(f admin.MovedFolder) (moving.FolderSink, error) {
	path := m.place(f, func(n int) string {
		if f.Name == inbox {
			return "."
		}
		name := ""
		for _, level := range strings.Split(f.Name, "/") {
			name += "." + strings.ReplaceAll(diskName(level, true), ".", "_")
		}
		return numbered(name, "", n)
	})
	for _, sub := range []string{"cur", "new", "tmp"} {
		if err := os.MkdirAll(filepath.Join(path, sub), 0o700); err != nil {
			return nil, err
		}
	}
	return &maildirSink{m: m, f: f, path: path}, nil
}

// numbered makes names that were taken, or are too long, another one.
func numbered(name, ext string, n int) string {
	if n == 0 {
		return name + ext
	}
	return strings.ToValidUTF8(name[:min(len(name), maxFileName-20)], "") + fmt.Sprintf("_%d", n) + ext
}

// Close implements moving.Sink.
func (m *Maildir) Close() ([]moving.Problem, error) {
	var list strings.Builder
	for _, f := range m.manifest.Folders {
		if f.Subscribed && f.Name != inbox {
			list.WriteString(strings.TrimPrefix(f.Path, ".") + "\n")
		}
	}
	err := os.WriteFile(filepath.Join(m.dir, "subscriptions"), []byte(list.String()), 0o600)
	problems, closed := m.export.Close()
	return problems, errors.Join(err, closed)
}

type maildirSink struct {
	m        *Maildir
	f        admin.MovedFolder
	path     string
	uids     bytes.Buffer
	keywords []string // by letter
	left     []string // for which there is no letter
}

// Message implements moving.FolderSink.
func (s *maildirSink) Message(m moving.Message) error {
	date := time.Unix(m.DateUnix, 0)
	name := fmt.Sprintf("%d.U%dV%d.quorumail", m.DateUnix, m.UID, s.f.UIDValidity)
	path := filepath.Join(s.path, "cur", name+":2,"+s.letters(m))
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(f)
	if err := errors.Join(textfile.DiskLines(w, m.Content), w.Flush(), f.Close()); err != nil {
		return err
	}
	fmt.Fprintf(&s.uids, "%d :%s\n", m.UID, name)
	return os.Chtimes(path, date, date)
}

// letters are a message's flags in its file's name, in the order of the alphabet.
func (s *maildirSink) letters(m moving.Message) string {
	var letters []byte
	for letter, f := range maildirFlags {
		if store.Flags(m.Flags).Has(f) {
			letters = append(letters, byte(letter))
		}
	}
	for _, k := range m.Keywords {
		if strings.EqualFold(k, forwarded) {
			letters = append(letters, 'P') // Maildir's own; Dovecot wants the keyword, too
		}
		i := slices.Index(s.keywords, k)
		if i < 0 && len(s.keywords) < 26 {
			i, s.keywords = len(s.keywords), append(s.keywords, k)
		}
		if i >= 0 {
			letters = append(letters, 'a'+byte(i))
		} else if !slices.Contains(s.left, k) {
			s.left = append(s.left, k)
		}
	}
	slices.Sort(letters)
	return string(slices.Compact(letters))
}

// Close writes Dovecot's files.
func (s *maildirSink) Close() error {
	if len(s.left) > 0 {
		s.m.problems = append(s.m.problems, moving.Problem{Where: s.f.Name, Reason: "Maildir supports 26 keywords per folder; omitted: " + strings.Join(s.left, ", ") + " (export mbox keeps all)"})
	}
	head := fmt.Sprintf("3 V%d N%d\n", s.f.UIDValidity, s.f.UIDNext)
	if err := os.WriteFile(filepath.Join(s.path, "dovecot-uidlist"), append([]byte(head), s.uids.Bytes()...), 0o600); err != nil {
		return err
	}
	var list strings.Builder
	for i, k := range s.keywords {
		fmt.Fprintf(&list, "%d %s\n", i, k)
	}
	if list.Len() == 0 {
		return nil
	}
	return os.WriteFile(filepath.Join(s.path, "dovecot-keywords"), []byte(list.String()), 0o600)
}

// Mbox writes an account's mail as a file for each folder, with folders of the disk for those that have others below them (mboxrd).
type Mbox struct{ *export }

// NewMbox begins with a folder that is new or empty.
func NewMbox(dir, account string) (*Mbox, error) {
	e, err := newExport(dir, account)
	return &Mbox{e}, err
}

// Folder implements moving.Sink.
func (m *Mbox) Folder(f admin.MovedFolder) (moving.FolderSink, error) {
	path := m.place(f, func(n int) string {
		levels := strings.Split(f.Name, "/")
		for i, level := range levels {
			levels[i] = diskName(level, false)
			if slices.Contains([]string{"cur", "new", ".mbox", ".sbd"}, levels[i]) || slices.Contains([]string{".mbox", ".sbd"}, strings.ToLower(filepath.Ext(levels[i]))) {
				levels[i] += "_" // a folder of that name would be taken for something else
			}
			if len(levels[i]) > maxFileName-20 {
				levels[i] = numbered(levels[i], "", 1)
			}
		}
		last := len(levels) - 1
		levels[last] = numbered(levels[last], ".mbox", n)
		return filepath.Join(levels...)
	})
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	f1, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	return &mboxSink{f: f1, w: bufio.NewWriterSize(f1, 64<<10)}, nil
}

type mboxSink struct {
	f *os.File
	w *bufio.Writer
}

// Message implements moving.FolderSink.
func (s *mboxSink) Message(m moving.Message) error {
	date := time.Unix(m.DateUnix, 0).In(time.FixedZone("", int(m.ZoneMinutes)*60))
	status, more := "O", ""
	for _, x := range []struct {
		flag   store.Flags
		letter string
	}{{store.FlagAnswered, "A"}, {store.FlagFlagged, "F"}, {store.FlagDraft, "T"}, {store.FlagDeleted, "D"}} {
		if store.Flags(m.Flags).Has(x.flag) {
			more += x.letter
		}
	}
	if store.Flags(m.Flags).Has(store.FlagSeen) {
		status = "RO"
	}
	moved := date.Format(time.RFC3339)
	if m.Open {
		moved += " " + openEnd
	}
	fmt.Fprintf(s.w, "From MAILER-DAEMON %s\nStatus: %s\nX-Status: %s\nX-Keywords: %s\n%s: %s\n", date.UTC().Format(time.ANSIC), status, more, strings.Join(m.Keywords, " "), movedField, moved)
	q := &quoter{w: s.w}
	if err := errors.Join(textfile.DiskLines(q, m.Content), q.end()); err != nil {
		return err
	}
	end := "\n"
	if m.Open {
		end = "\n\n"
	}
	_, err := io.WriteString(s.w, end)
	return err
}

// Close implements moving.FolderSink.
func (s *mboxSink) Close() error { return errors.Join(s.w.Flush(), s.f.Close()) }
