package moving

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// Options say how mail comes in.
type Options struct {
	Into      string // a folder under which everything is put; "": where it was
	Seen      bool   // mark everything as read
	OverQuota bool   // take what the account's quota has no room for
	Again     bool   // forget what came before: what is still here comes a second time
	Parallel  int    // folders at the same time; default 4
	Progress  *Progress
}

// maxFolderBatch bounds the folders of one request.
const maxFolderBatch = 200

// Import brings all mail of a source into an account. What it cannot take stands in the report, and does not end it; an error does, and the same import can
// be run again. store.ErrOverQuota; store.ErrUnavailable when the node did not come back for a while.
func Import(ctx context.Context, src Source, c Caller, address string, o Options) (Report, error) {
	im := &importing{src: src, node: &node{c: c, waiting: o.Progress.wait}, o: o, boxes: map[string]admin.MovedFolder{}, report: Report{Address: address}}
	err := im.run(ctx, address)
	return im.report, err
}

// Planned is a folder of a source, and where its messages would go.
type Planned struct {
	Folder string `json:"folder"`
	Into   string `json:"into"`
	Work   int64  `json:"size"` // in the source's Unit
}

// Plan tells what Import would do with the folders of a source.
func Plan(ctx context.Context, src Source, o Options) ([]Planned, []Problem, error) {
	folders, problems, err := src.Folders(ctx)
	if err != nil {
		return nil, nil, err
	}
	out := []Planned{}
	for i, f := range (&importing{o: o}).place(folders) {
		out = append(out, Planned{folders[i].Name, f.Name, f.Work})
	}
	return out, problems, nil
}

type importing struct {
	src     Source
	node    *node
	o       Options
	account uint64

	mu     sync.Mutex
	boxes  map[string]admin.MovedFolder // by use and name; guarded by mu
	report Report                       // guarded by mu
}

func (im *importing) run(ctx context.Context, address string) error {
	first, err := im.node.folders(ctx, address, nil) // before the source is asked for anything: is there such an account?
	if err != nil {
		return err
	}
	im.account, im.report.Address = first.Account, first.Address
	if im.o.Again {
		if err := im.node.forget(ctx, address); err != nil {
			return err
		}
	}
	folders, problems, err := im.src.Folders(ctx)
	if err != nil {
		return err
	}
	for _, p := range problems {
		im.report.add(p)
	}
	folders = im.place(folders)
	for _, f := range folders {
		im.o.Progress.expect(f.Work)
	}
	for part := range slices.Chunk(folders, maxFolderBatch) { // also the empty ones, in the order of the source
		if err := im.prepare(ctx, part); err != nil {
			return err
		}
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(max(1, im.o.Parallel))
	for _, f := range folders {
		g.Go(func() error {
			if err := im.folder(ctx, f); err != nil {
				return fmt.Errorf("folder %s: %w", f.Name, err)
			}
			return nil
		})
	}
	return g.Wait()
}

// place says into which folder here each one goes.
func (im *importing) place(folders []Folder) []Folder {
	if im.o.Into == "" {
		return assignUses(folders)
	}
	out := slices.Clone(folders)
	for i, f := range out {
		out[i].Name, out[i].Use = im.into(f.Name), ""
	}
	return out
}

func (im *importing) into(name string) string {
	top, below, _ := strings.Cut(name, "/")
	if !strings.EqualFold(top, inbox) {
		below = name
	}
	return strings.Trim(im.o.Into, "/") + strings.TrimSuffix("/"+below, "/")
}

const inbox = "INBOX"

// prepare finds or makes the mailboxes of folders.
func (im *importing) prepare(ctx context.Context, folders []Folder) error {
	var ask []admin.MovedFolder
	for _, f := range folders {
		ask = append(ask, admin.MovedFolder{Name: f.Name, Use: f.Use, Subscribed: f.Subscribed})
	}
	got, err := im.node.folders(ctx, im.report.Address, ask)
	if err != nil {
		return err
	}
	im.mu.Lock()
	defer im.mu.Unlock()
	for i, f := range got.Folders {
		if f.Error != "" {
			im.report.add(Problem{Where: folders[i].Name, Reason: "cannot create the folder: " + f.Error})
		}
		im.boxes[f.Use+" "+f.Name] = f
	}
	return nil
}

// mailbox is where a message goes; 0: its folder cannot be made.
func (im *importing) mailbox(ctx context.Context, f Folder, it *Item) (uint64, error) {
	if it.Folder != "" {
		f = Folder{Name: it.Folder, Use: it.Use, Subscribed: true}
		if im.o.Into != "" {
			f.Name, f.Use = im.into(f.Name), ""
		}
	}
	find := func() (admin.MovedFolder, bool) {
		im.mu.Lock()
		defer im.mu.Unlock()
		box, ok := im.boxes[f.Use+" "+f.Name]
		return box, ok
	}
	box, ok := find()
	if !ok {
		if err := im.prepare(ctx, []Folder{f}); err != nil {
			return 0, err
		}
		box, _ = find()
	}
	return box.Mailbox, nil
}

// folder brings in the messages of one folder, in their order.
func (im *importing) folder(ctx context.Context, f Folder) error {
	im.o.Progress.begin(f.Name)
	return im.src.Items(ctx, f, func(items []*Item) error {
		good := make([]*Item, 0, len(items))
		for _, it := range items {
			if it.Problem != "" {
				im.refused(it)
				continue
			}
			good = append(good, it)
		}
		return im.batch(ctx, f, good)
	})
}

func (im *importing) refused(it *Item) {
	im.o.Progress.done(it.Work, 0)
	im.mu.Lock()
	defer im.mu.Unlock()
	im.report.add(Problem{Where: it.Where, Reason: it.Problem})
}

// batch brings in those of some messages that did not come before.
func (im *importing) batch(ctx context.Context, f Folder, items []*Item) error {
	if len(items) == 0 {
		return nil
	}
	known, err := im.node.known(ctx, im.account, items)
	if err != nil {
		return err
	}
	var missing []*Item
	for i, it := range items {
		if !known[i] {
			missing = append(missing, it)
			continue
		}
		im.count(it, &im.report.Known, 0)
	}
	if len(missing) == 0 {
		return nil
	}
	s := &spool{}
	defer s.close()
	return im.src.Contents(ctx, f, missing, func(it *Item, r io.Reader) error {
		if it.Problem != "" {
			im.refused(it)
			return nil
		}
		if err := s.fill(r); err != nil {
			return err
		}
		return im.message(ctx, f, it, s)
	})
}

func (im *importing) count(it *Item, n *int64, bytes int64) {
	im.o.Progress.done(it.Work, 1)
	im.mu.Lock()
	defer im.mu.Unlock()
	*n++
	im.report.Bytes += bytes
}

// message hands one message to the node.
func (im *importing) message(ctx context.Context, f Folder, it *Item, s *spool) error {
	box, err := im.mailbox(ctx, f, it)
	if err != nil {
		return err
	}
	if box == 0 {
		it.Problem = "the message's folder could not be created"
		im.refused(it)
		return nil
	}
	if im.o.Seen {
		it.Flags |= store.FlagSeen
	}
	_, zone := it.Date.Zone()
	err = im.node.add(ctx, admin.MovedMessage{Account: im.account, Mailbox: box, Key: it.Key[:], Flags: uint32(it.Flags & store.AllFlags), Keywords: keywords(it.Keywords),
		DateUnix: it.Date.Unix(), ZoneMinutes: int32(zone / 60), OverQuota: im.o.OverQuota}, s)
	switch {
	case err == nil:
		im.count(it, &im.report.Imported, s.size)
	case errors.Is(err, store.ErrExists):
		im.count(it, &im.report.Known, 0)
	case errors.Is(err, store.ErrOverQuota):
		return store.Errorf(err, "%s is over quota; raise the quota (quorumail account set %s --quota ...) or add --ignore-quota, then run the same command again",
			im.report.Address, im.report.Address)
	case errors.Is(err, store.ErrTooLarge), errors.Is(err, store.ErrInvalid), errors.Is(err, store.ErrNotFound):
		it.Problem = err.Error()
		im.refused(it)
	default:
		return err
	}
	return nil
}

// keywords leaves out what no message here can have (RFC 9051 §9, flag-keyword).
func keywords(in []string) (out []string) {
	for _, k := range in {
		ok := k != "" && len(k) <= store.MaxKeywordBytes && !strings.ContainsFunc(k, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`(){%*"\]`, r) })
		if ok && len(out) < store.MaxKeywords && !slices.ContainsFunc(out, func(have string) bool { return strings.EqualFold(have, k) }) {
			out = append(out, k)
		}
	}
	return out
}
