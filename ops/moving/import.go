package moving

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving/internal/uidl"
	"github.com/quorumail/quorumail/store"
)

// Options control an import.
type Options struct {
	Into      string // a folder below which everything is put; "" keeps the source's layout
	Seen      bool   // mark everything as read
	OverQuota bool   // import even if the account exceeds its quota
	Again     bool   // forget earlier imports, which duplicates messages that still exist
	Parallel  int    // number of folders that are read concurrently; default 1
	Progress  *Progress
	Exclude   *Exclusions // folders to leave out; nil for none
	DryRun    bool        // produce the report, but change nothing and do not call Source.Contents
}

// maxFolderBatch bounds the folders of one request.
const maxFolderBatch = 200

// Import copies all mail of a source into an account. Whatever is skipped or doubtful is listed in
// the report and does not end the import. An error ends it, and the same import can be run again.
// The error wraps store.ErrOverQuota, or store.ErrUnavailable if the node stayed down.
func Import(ctx context.Context, src Source, c Caller, address string, o Options) (Report, error) {
	n := &node{c: c, waiting: o.Progress.wait}
	if o.DryRun {
		return newImporting(src, newPreview(n), o).run(ctx, address)
	}
	return newImporting(src, n, o).run(ctx, address)
}

// Plan returns what Import would do with a source if the account were empty.
func Plan(ctx context.Context, src Source, o Options) ([]Planned, []Problem, error) {
	o.DryRun = true
	r, err := newImporting(src, newPreview(nil), o).run(ctx, "")
	return r.Folders, r.Problems, err
}

// destination receives an import. It is a node, or the preview of a dry run.
type destination interface {
	folders(ctx context.Context, address string, folders []admin.MovedFolder) (admin.AccountFolders, error)
	forget(ctx context.Context, address string) error
	known(ctx context.Context, account uint64, items []*Item) ([]bool, error)
	add(ctx context.Context, m admin.MovedMessage, s *spool) (admin.ImportedMessage, error)
}

// importing is one run of an import.
type importing struct {
	src     Source
	to      destination
	o       Options
	account uint64

	mu       sync.Mutex
	boxes    map[string]admin.MovedFolder // by use and name; guarded by mu
	report   Report                       // guarded by mu
	reported map[Problem]bool             // the problems passed to reportOnce; guarded by mu
	matched  map[string]bool              // the exclusion patterns that matched; guarded by mu
}

func newImporting(src Source, to destination, o Options) *importing {
	return &importing{src: src, to: to, o: o, boxes: map[string]admin.MovedFolder{},
		reported: map[Problem]bool{}, matched: map[string]bool{}}
}

// job is the import of one source folder. Only the goroutine that reads the folder uses it.
type job struct {
	Folder                           // with the name and use of the destination
	sourceFolder string              // the Name at the source
	source       string              // how reports name the folder
	counts       map[string]*Planned // by destination
}

func (im *importing) run(ctx context.Context, address string) (Report, error) {
	im.report.Address = address
	if err := im.findAccount(ctx); err != nil {
		return im.report, err
	}
	jobs, err := im.plan(ctx)
	if err != nil {
		return im.report, err
	}
	err = im.copyFolders(ctx, jobs)
	im.summarize(jobs, err == nil)
	return im.report, err
}

// findAccount runs before the source is read, so that a wrong address fails at once.
func (im *importing) findAccount(ctx context.Context) error {
	found, err := im.to.folders(ctx, im.report.Address, nil)
	if im.o.DryRun && errors.Is(err, store.ErrNotFound) { // a preview is useful before the account exists
		im.report.add(Problem{Where: im.report.Address, Reason: err.Error(), Note: true})
		return im.to.forget(ctx, im.report.Address)
	}
	if err != nil {
		return err
	}
	im.account, im.report.Address = found.Account, found.Address
	if im.o.Again {
		return im.to.forget(ctx, found.Address)
	}
	return nil
}

// plan lists the source's folders and decides the destination of each.
func (im *importing) plan(ctx context.Context) ([]*job, error) {
	if w, ok := im.src.(Waiter); ok {
		w.OnWait(im.o.Progress.wait)
	}
	if e, ok := im.src.(Excluder); ok {
		e.SetExcluded(func(f Folder) bool { return im.excludes(cmp.Or(f.SourceName, f.Name), f.Name, NameOf(f.Use)) })
	}
	folders, problems, err := im.src.Folders(ctx)
	if err != nil {
		return nil, err
	}
	for _, p := range problems {
		if !im.excludes(p.Where, p.Folder) {
			im.report.add(p)
		}
	}
	var jobs []*job
	for i, f := range assignUses(folders) {
		source := cmp.Or(f.SourceName, folders[i].Name)
		if !f.Labelled && im.excludes(source, folders[i].Name, f.Name) {
			continue
		}
		if im.o.Into != "" {
			f.Name, f.Use = im.into(folders[i].Name), ""
		}
		j := &job{Folder: f, sourceFolder: folders[i].Name, source: source, counts: map[string]*Planned{}}
		if !f.Labelled {
			j.count(f.Name).Work = f.Work
		}
		im.o.Progress.expect(f.Work)
		jobs = append(jobs, j)
	}
	return jobs, nil
}

const inbox = "INBOX"

// into returns the name of a folder below Options.Into.
func (im *importing) into(name string) string {
	top, below, _ := strings.Cut(name, "/")
	if !strings.EqualFold(top, inbox) {
		below = name
	}
	return strings.Trim(im.o.Into, "/") + strings.TrimSuffix("/"+below, "/")
}

func (im *importing) copyFolders(ctx context.Context, jobs []*job) error {
	var folders []Folder
	for _, j := range jobs {
		if !j.Labelled {
			folders = append(folders, j.Folder)
		}
	}
	for part := range slices.Chunk(folders, maxFolderBatch) { // also the empty ones, in source order
		if err := im.prepare(ctx, part); err != nil {
			return err
		}
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(max(1, im.o.Parallel))
	for _, j := range jobs {
		g.Go(func() error {
			err := im.folder(ctx, j)
			if _, ok := errors.AsType[*FolderError](err); ok && ctx.Err() == nil {
				im.problem(Problem{Where: j.source, Reason: "cannot read the folder: " + err.Error()})
			} else if err != nil {
				return fmt.Errorf("folder %s: %w", j.Name, err)
			}
			return nil
		})
	}
	return g.Wait()
}

// prepare finds or creates the mailboxes for folders.
func (im *importing) prepare(ctx context.Context, folders []Folder) error {
	var ask []admin.MovedFolder
	for _, f := range folders {
		ask = append(ask, admin.MovedFolder{Name: f.Name, Use: f.Use, Subscribed: f.Subscribed})
	}
	got, err := im.to.folders(ctx, im.report.Address, ask)
	if err != nil {
		return err
	}
	for i, f := range got.Folders {
		if f.Error != "" {
			im.reportOnce(Problem{Where: folders[i].Name, Reason: "cannot create the folder: " + f.Error})
		}
		im.mu.Lock()
		im.boxes[f.Use+" "+f.Name] = f
		im.mu.Unlock()
	}
	return nil
}

// target returns the destination folder of a message.
func (im *importing) target(j *job, it *Item) Folder {
	switch {
	case it.Folder == "":
		return j.Folder
	case im.o.Into != "":
		return Folder{Name: im.into(it.Folder), Subscribed: true}
	}
	return Folder{Name: it.Folder, Use: it.Use, Subscribed: true}
}

// mailbox returns the ID of a destination folder, or 0 if the folder cannot be created.
func (im *importing) mailbox(ctx context.Context, f Folder) (uint64, error) {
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

// folder imports the messages of one folder in their order.
func (im *importing) folder(ctx context.Context, j *job) error {
	im.o.Progress.begin(j.Name)
	return im.src.Items(ctx, j.Folder, func(items []*Item) error {
		good := make([]*Item, 0, len(items))
		for _, it := range items {
			switch {
			case it.Folder != "" && im.excludes(it.Folder):
				im.o.Progress.done(it.Work, 0)
			case it.Problem != "":
				im.skipped(it)
			default:
				good = append(good, it)
			}
		}
		return im.batch(ctx, j, good)
	})
}

// batch imports the items that were not imported before.
func (im *importing) batch(ctx context.Context, j *job, items []*Item) error {
	if len(items) == 0 {
		return nil
	}
	known, err := im.to.known(ctx, im.account, items)
	if err != nil {
		return err
	}
	var missing []*Item
	for i, it := range items {
		if known[i] {
			im.countKnown(j, it)
		} else {
			missing = append(missing, it)
		}
	}
	if im.o.DryRun {
		for _, it := range missing {
			if err := im.message(ctx, j, it, &spool{size: it.Size}); err != nil {
				return err
			}
		}
		return nil
	}
	if len(missing) == 0 {
		return nil
	}
	s := &spool{}
	defer s.close()
	return im.src.Contents(ctx, j.Folder, missing, func(it *Item, r io.Reader) error {
		if it.Problem != "" {
			im.skipped(it)
			return nil
		}
		if err := s.fill(r); err != nil {
			return err
		}
		return im.message(ctx, j, it, s)
	})
}

// message stores one message.
func (im *importing) message(ctx context.Context, j *job, it *Item, s *spool) error {
	box, err := im.mailbox(ctx, im.target(j, it))
	if err != nil {
		return err
	}
	if box == 0 {
		it.Problem = "the message's folder could not be created"
		im.skipped(it)
		return nil
	}
	if im.o.Seen {
		it.Flags |= store.FlagSeen
	}
	_, zone := it.Date.Zone()
	stored, err := im.to.add(ctx, admin.MovedMessage{
		Account: im.account, Mailbox: box, Key: it.Key[:], UIDL: it.UIDL,
		Flags: uint32(it.Flags & store.AllFlags), Keywords: im.storedKeywords(it),
		DateUnix: it.Date.Unix(), ZoneMinutes: int32(zone / 60), OverQuota: im.o.OverQuota,
	}, s)
	if stored.UIDLDropped {
		im.reportOnce(Problem{Where: "POP3", Reason: uidl.Warning + " (is a rolling upgrade unfinished?)", Note: true})
	}
	switch {
	case err == nil:
		im.countImported(j, it, s.size)
	case errors.Is(err, store.ErrExists):
		im.countKnown(j, it)
	case errors.Is(err, store.ErrOverQuota):
		return store.Errorf(err, "%s is over quota; raise the quota (quorumail account set %s --quota ...) or add --ignore-quota, then run the same command again",
			im.report.Address, im.report.Address)
	case errors.Is(err, store.ErrTooLarge), errors.Is(err, store.ErrInvalid), errors.Is(err, store.ErrNotFound):
		it.Problem = err.Error()
		im.skipped(it)
	default:
		return err
	}
	return nil
}
