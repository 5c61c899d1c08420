package folders

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/moving"
)

// Options say how files are read.
type Options struct {
	Account string // whose mail it is: an mbox file that is named like the account is its INBOX
}

// Tree is the mail below a path. It is a moving.Source.
type Tree struct {
	o        Options
	root     string
	control  string // where a server kept its list of subscriptions; "" for nowhere
	boxes    []*box
	problems []moving.Problem
	strange  []string // files without mail, the first of them
	others   int      // how many there are
}

// box is what holds the messages of one folder.
type box struct {
	name       string
	use        string
	subscribed bool
	exact      bool // an export of ours says so
	bytes      int64
	list       func(ctx context.Context, b *box) ([]*found, error)
	path       string
	files      []string // of a folder of files
}

// found is a message in a box.
type found struct {
	moving.Item
	open func() (io.ReadCloser, error) // its content, as it is handed on
}

// Open finds out what lies at a path. Nothing of it is read but names, sizes and first lines.
func Open(path string, o Options) (*Tree, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	root, err := filepath.Abs(followed(path))
	if err != nil {
		return nil, err
	}
	t := &Tree{o: o, root: root}
	if info.IsDir() {
		err = t.folder(root, "")
	} else {
		err = t.single(root)
	}
	if err != nil {
		return nil, err
	}
	if len(t.boxes) == 0 && len(t.problems) == 0 {
		return nil, fmt.Errorf(`no mail found in %s: expected a Maildir (a directory with "cur" and "new"), mbox files or .eml files`, path)
	}
	t.subscribe()
	if !info.IsDir() {
		return t, nil
	}
	return t, t.useManifest(root)
}

// useManifest gives the folders of an export the names that they had.
func (t *Tree) useManifest(root string) error {
	said, err := readManifest(root)
	if err != nil {
		return err
	}
	for _, b := range t.boxes {
		if f, ok := said[b.path]; ok {
			b.name, b.use, b.subscribed, b.exact = f.Name, f.Use, f.Subscribed, true
		}
	}
	return nil
}

// Unit implements moving.Source.
func (t *Tree) Unit() moving.Unit { return moving.Bytes }

// Close implements moving.Source.
func (t *Tree) Close() error { return nil }

// Folders implements moving.Source.
func (t *Tree) Folders(context.Context) (out []moving.Folder, problems []moving.Problem, err error) {
	for _, b := range t.boxes {
		out = append(out, moving.Folder{Name: b.name, Use: b.use, Subscribed: b.subscribed, Exact: b.exact, Work: b.bytes, At: b})
	}
	problems = slices.Clone(t.problems)
	if t.others > 0 {
		reason := "skipped: not a mail file"
		if t.others > 1 {
			reason = fmt.Sprintf("skipped %d files that are not mail files", t.others)
		}
		problems = append(problems, moving.Problem{Where: strings.Join(t.strange, ", "), Reason: reason, Note: true})
	}
	return out, problems, nil
}

// Items implements moving.Source.
func (t *Tree) Items(ctx context.Context, f moving.Folder, take func([]*moving.Item) error) error {
	b := f.At.(*box)
	list, err := b.list(ctx, b)
	if err != nil {
		return err
	}
	for part := range slices.Chunk(list, moving.BatchItems) {
		items := make([]*moving.Item, len(part))
		for i, m := range part {
			m.At, items[i] = m, &m.Item
		}
		if err := take(items); err != nil {
			return err
		}
	}
	return nil
}

// Contents implements moving.Source.
func (t *Tree) Contents(ctx context.Context, _ moving.Folder, items []*moving.Item, take func(*moving.Item, io.Reader) error) error {
	for _, it := range items {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := content(it, take); err != nil {
			return err
		}
	}
	return nil
}

// content reads one message. An error of the file is the message's problem.
func content(it *moving.Item, take func(*moving.Item, io.Reader) error) error {
	r, err := it.At.(*found).open()
	if err != nil {
		it.Problem = err.Error()
		return take(it, nil)
	}
	defer r.Close()
	in := &watched{r: r}
	err = take(it, in)
	if in.err != nil {
		it.Problem = in.err.Error()
		return take(it, nil)
	}
	return err
}

// watched keeps an error of what is read apart from those of whoever reads.
type watched struct {
	r   io.Reader
	err error
}

// Read implements io.Reader.
func (w *watched) Read(p []byte) (int, error) {
	n, err := w.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		w.err = err
	}
	return n, err
}

func (t *Tree) add(b *box) {
	b.name = cmp.Or(b.name, inbox)
	t.boxes = append(t.boxes, b)
}

const inbox = "INBOX"

// relative is a path as people find it again.
func (t *Tree) relative(path string) string {
	if rel, err := filepath.Rel(t.root, path); err == nil && rel != "." {
		return rel
	}
	return path
}

// folder looks at a folder of the disk. name is the mail folder that it stands for, "" for the top.
func (t *Tree) folder(dir, name string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.problems = append(t.problems, moving.Problem{Where: t.relative(dir), Reason: err.Error()})
		return nil
	}
	if isMaildir(entries) {
		return t.maildir(dir, name, entries)
	}
	if strings.EqualFold(filepath.Ext(dir), ".mbox") {
		return t.appleFolder(dir, name, entries)
	}
	return t.plain(dir, name, entries)
}

// plain looks at a folder that is no format's own: mbox files and folders in it are mail folders, .eml files are messages of this one.
func (t *Tree) plain(dir, name string, entries []os.DirEntry) error {
	messages := &box{name: name, subscribed: true, path: dir, list: listFiles}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if e.IsDir() {
			if ignoredFolder(e.Name()) {
				continue
			}
			inner := below(name, folderName(e.Name()))
			if isAccount(path) {
				inner = name
			}
			if err := t.folder(path, inner); err != nil {
				return err
			}
			continue
		}
		if isMessageFile(path) {
			messages.files = append(messages.files, e.Name())
			messages.bytes += sizeOf(e)
			continue
		}
		t.file(path, name)
	}
	if len(messages.files) > 0 {
		t.add(messages)
	}
	return nil
}

// file looks at a file that is no message: an mbox, something that has to be unpacked, or no mail.
func (t *Tree) file(path, name string) {
	base := filepath.Base(path)
	if advice := adviceFor(path); advice != "" {
		t.problems = append(t.problems, moving.Problem{Where: t.relative(path), Reason: advice})
		return
	}
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return // a socket, or a link that leads nowhere
	}
	switch is, labelled, err := isMbox(path); {
	case err != nil:
		t.problems = append(t.problems, moving.Problem{Where: t.relative(path), Reason: err.Error()})
	case labelled: // each message says where it belongs
		t.add(&box{name: moving.NameOf(moving.UseArchive), subscribed: true, path: path, bytes: info.Size(), list: listMbox})
	case is:
		t.add(&box{name: below(name, t.mboxName(path)), subscribed: true, path: path, bytes: info.Size(), list: listMbox})
	case info.Size() == 0 || ignoredFile(base):
	default:
		if t.others++; len(t.strange) < 3 {
			t.strange = append(t.strange, t.relative(path))
		}
	}
}

// single is for a path that is one file.
func (t *Tree) single(path string) error {
	if isMessageFile(path) {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		t.add(&box{subscribed: true, path: filepath.Dir(path), files: []string{filepath.Base(path)}, bytes: info.Size(), list: listFiles})
		return nil
	}
	t.root = filepath.Dir(path)
	t.file(path, "")
	t.others, t.strange = 0, nil // Open says that there is no mail
	return nil
}

// mboxName is the mail folder for which an mbox file stands.
func (t *Tree) mboxName(path string) string {
	base := filepath.Base(path)
	for _, ext := range []string{".mbox", ".mbx", ".mbs"} {
		if cut := len(base) - len(ext); cut > 0 && strings.EqualFold(base[cut:], ext) {
			base = base[:cut]
		}
	}
	local, _, _ := strings.Cut(t.o.Account, "@")
	spool := filepath.Base(filepath.Dir(path))
	if strings.EqualFold(base, "mbox") || strings.EqualFold(base, local) || strings.EqualFold(base, t.o.Account) || spool == "mail" && filepath.Dir(filepath.Dir(path)) == "/var" {
		return inbox
	}
	return folderName(base)
}

func sizeOf(e os.DirEntry) int64 {
	info, err := e.Info()
	if err != nil {
		return 0
	}
	return info.Size()
}
