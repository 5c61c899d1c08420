package folders

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/unpack"
)

// Options control how files are read.
type Options struct {
	Account     string       // the owner's address; an mbox file with the owner's name is the INBOX
	GmailLabels *GmailLabels // nil: only the built-in names of Gmail's system labels
}

// Tree is the mail below a path. It is a moving.Source.
type Tree struct {
	o        Options
	boxes    []*box
	problems []moving.Problem
	scratch  unpack.Scratch

	// readpstWritesStatus reports whether any numbered message file has a Status field.
	readpstWritesStatus func() bool

	mu       sync.Mutex
	findings []moving.Problem // made while listing messages; guarded by mu
}

// box holds the messages of one folder.
type box struct {
	folder
	source     *entry
	list       func(ctx context.Context, b *box) ([]*found, error)
	bytes      int64
	use        string
	subscribed bool
	exact      bool // the box is part of a Quorumail export, so nothing is guessed or repaired
	labelled   bool // each message names its own folders
	top        bool // the inbox of a store that has its other folders below it

	files []messageFile // of a directory of message files
}

// found is a message in a box.
type found struct {
	moving.Item
	digest digest
	open   opener // returns the content as it is imported
}

// Open finds the mail at a path. See OpenContext.
func Open(path string, o Options) (*Tree, error) { return OpenContext(context.Background(), path, o) }

// OpenContext finds the mail at a path, which is a file, an archive or a directory. It unpacks
// archives into temporary storage, which Close frees. Of other files it reads only the beginning.
func OpenContext(ctx context.Context, path string, o Options) (*Tree, error) {
	root, err := rootEntry(path)
	if err != nil {
		return nil, err
	}
	t := &Tree{o: o}
	t.readpstWritesStatus = sync.OnceValue(t.findReadpstStatus)
	w := newWalker(t, root)
	err = w.run(ctx, root)
	if err == nil && len(t.boxes) == 0 && w.refused == 0 {
		err = fmt.Errorf(`no mail found in %s: expected a Maildir (a directory with "cur" and "new"), `+
			`mbox files, .eml files, or a tar or zip archive of these`, path)
	}
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	t.arrange()
	return t, nil
}

// rootEntry follows links in the path that the administrator typed.
func rootEntry(path string) (*entry, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	if path, err = filepath.Abs(path); err != nil {
		return nil, err
	}
	return diskEntry(path, info), nil
}

// Unit implements moving.Source.
func (t *Tree) Unit() moving.Unit { return moving.Bytes }

// Close implements moving.Source.
func (t *Tree) Close() error { return t.scratch.Close() }

// Folders implements moving.Source.
func (t *Tree) Folders(context.Context) (out []moving.Folder, problems []moving.Problem, err error) {
	for _, b := range t.boxes {
		out = append(out, moving.Folder{Name: b.name, SourceName: b.original, Use: b.use, Subscribed: b.subscribed,
			Exact: b.exact, Labelled: b.labelled, Work: b.bytes, At: b})
	}
	return out, slices.Clone(t.problems), nil
}

// Review implements moving.Reviewer.
func (t *Tree) Review() []moving.Problem {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.findings)
}

// report records a finding once. A box may be listed more than once.
func (t *Tree) report(p moving.Problem) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.findings, p) {
		t.findings = append(t.findings, p)
	}
}

// flagsLost reports an index file that cannot be read.
func (t *Tree) flagsLost(index *entry, err error) {
	t.report(moving.Problem{Where: index.path, Doubtful: true,
		Reason: "cannot read this index, so the folder's flags may be wrong: " + err.Error()})
}

// Items implements moving.Source.
func (t *Tree) Items(ctx context.Context, f moving.Folder, take func([]*moving.Item) error) error {
	b := f.At.(*box)
	list, err := b.list(ctx, b)
	if err != nil {
		return &moving.FolderError{Err: err}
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

// content reads one message. An error from the file becomes the message's problem.
func content(it *moving.Item, take func(*moving.Item, io.Reader) error) error {
	r, err := it.At.(*found).open()
	if err != nil {
		it.Problem = err.Error()
		return take(it, nil)
	}
	defer r.Close()
	in := &watched{r: io.LimitReader(r, maxMessageBytes+1)} // the file may have changed since the scan
	err = take(it, in)
	if in.err != nil {
		it.Problem = in.err.Error()
		return take(it, nil)
	}
	return err
}

// watched remembers a read error, to tell it from an error of the consumer.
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
