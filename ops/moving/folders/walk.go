package folders

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/unpack"
)

// walker fills a Tree. Every file that it meets becomes mail, is named as a problem, or is a known
// program file that holds no user data.
type walker struct {
	*Tree
	root       string
	refused    int                   // problems with what is or may be mail
	unknown    []moving.Problem      // files that were not recognized
	exported   map[string]exportedAs // by path
	zimbra     map[string]*box       // by key name
	notMailIn  map[string][]string   // names of files that are not mail, by directory
	subscribed map[string]bool       // from the server's list, if there is one
	probing    bool                  // only the presence of mail matters
}

func newWalker(t *Tree, root *entry) *walker {
	return &walker{Tree: t, root: root.path, exported: map[string]exportedAs{}, zimbra: map[string]*box{}, notMailIn: map[string][]string{}}
}

func (w *walker) run(ctx context.Context, root *entry) error {
	var err error
	if root.dir {
		err = w.top(ctx, root)
	} else {
		w.root = filepath.Dir(root.path)
		err = w.single(ctx, root)
	}
	w.problems = append(w.problems, w.unknown...)
	w.reportNotMail()
	w.applySubscriptions()
	w.nameExported()
	return cmp.Or(err, ctx.Err())
}

// top walks the directory that the administrator named. Archives are unpacked only if there is
// nothing else, as with the parts of a Takeout. Otherwise they may have been extracted already.
func (w *walker) top(ctx context.Context, dir *entry) error {
	files, err := dir.list()
	if err != nil {
		return err
	}
	files = slices.DeleteFunc(files, func(e *entry) bool { return !e.dir && isProgramFile(e.name) })
	if slices.ContainsFunc(files, func(e *entry) bool { return e.dir || !hasArchiveName(e.name) }) {
		files = nil
	}
	if len(files) == 0 {
		return w.directory(ctx, dir, folder{})
	}
	for _, e := range files {
		if err := w.single(ctx, e); err != nil {
			return err
		}
	}
	return nil
}

// single handles a file that is imported on its own.
func (w *walker) single(ctx context.Context, e *entry) error {
	if start, _, err := readStart(e); err != nil || !unpack.IsArchive(start) || extension(e.name) == ".olm" {
		return w.files(ctx, e, listing{e}, folder{})
	}
	f, err := e.open()
	if err != nil {
		return err
	}
	defer f.close()
	members, err := w.scratch.Archive(ctx, f.SectionReader)
	if err != nil {
		w.refuse(e, fmt.Sprintf("the archive was read only up to file %d: %v", len(members), err))
	}
	return w.directory(ctx, archiveEntry(e, members), folder{})
}

// directory walks a directory that stands for the folder in.
func (w *walker) directory(ctx context.Context, dir *entry, in folder) error {
	files, err := dir.list()
	if err != nil {
		w.refuse(dir, err.Error())
		return nil
	}
	if err := w.readManifest(dir, files, in); err != nil {
		return err
	}
	all := files
	switch {
	case isMaildir(files):
		files = w.maildir(dir, files, in)
	case isKerioFolder(files):
		files = w.kerioFolder(files, in)
	case extension(dir.name) == ".mbox":
		return w.appleFolder(ctx, dir, files, in)
	case isThunderbirdProfile(files):
		files = slices.DeleteFunc(slices.Clone(files), func(e *entry) bool {
			return !slices.Contains([]string{"Mail", "ImapMail", "News"}, e.name) && !w.holdsMail(ctx, e)
		})
	}
	if err := w.files(ctx, dir, files, in); err != nil {
		return err
	}
	for _, e := range files {
		if e.dir {
			if err := w.subdirectory(ctx, e, all, in); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *walker) subdirectory(ctx context.Context, dir *entry, siblings listing, in folder) error {
	inner, err := dir.list()
	if err != nil {
		w.refuse(dir, err.Error())
		return nil
	}
	hidden, isHidden := strings.CutPrefix(dir.name, ".")
	kmail, isKMail := strings.CutSuffix(hidden, ".directory")
	switch {
	case isProgramDirectory(dir.name), isWorldClient(dir, inner, siblings):
		return nil
	case strings.EqualFold(dir.name, ".maildir") && siblings.find("cur") == nil:
		in = in.child(hidden)
	case isHidden && isMaildir(inner):
		in = in.plus(hidden)
	case isHidden && isKMail:
		in = in.child(kmail)
	case isHidden:
		if w.holdsMail(ctx, dir) {
			w.refuse(dir, "this hidden directory contains mail; import it separately, or leave it out with --exclude")
		}
		return nil
	case isThunderbirdAccount(dir, inner):
		in.imap = in.imap || filepath.Base(filepath.Dir(dir.path)) == "ImapMail"
	case isZimbraDirectory(inner), zimbraChunk().MatchString(dir.name) && isZimbraDirectory(siblings.subdir(zimbraChunk().ReplaceAllString(dir.name, ""))):
		in = in.zimbraChild(dir.name)
	case dir.name == "new": // the first release took its parent for a Maildir
		former := cmp.Or(in.key, inbox)
		in = in.child(dir.name)
		in.former = former
	default:
		in = in.child(dir.name)
	}
	return w.directory(ctx, dir, in)
}

// holdsMail reports whether there is mail in a file or directory that normally has none.
func (w *walker) holdsMail(ctx context.Context, e *entry) bool {
	if !e.dir {
		return !e.special && classify(e).isMail()
	}
	probe := newWalker(&Tree{o: w.o}, e)
	probe.probing = true
	return probe.directory(ctx, e, folder{}) != nil || len(probe.boxes) > 0
}

// files handles the files of a directory. Message files belong to the folder in, and mbox files
// are folders below it.
func (w *walker) files(ctx context.Context, dir *entry, files listing, in folder) error {
	var messages []messageFile
	numbered := map[string]int{} // indexes in messages; the listing has "7" before "7-report.pdf"
	for _, e := range files {
		if err := ctx.Err(); err != nil {
			return err
		}
		number, _, isAttachment := strings.Cut(e.name, "-")
		i, hasMessage := numbered[number]
		switch {
		case e.dir || w.zimbraFile(e, files) || isReadpstExtra(e, files):
		case in.imap && isIndexWithoutMail(e, files):
			w.problems = append(w.problems, moving.Problem{Where: w.relative(e.path), Note: true,
				Reason: "Thunderbird has no local copy of this IMAP folder; if it has mail, import it from the server"})
		case isAttachment && hasMessage:
			messages[i].attachments = append(messages[i].attachments, e)
		case w.file(ctx, e, files, in):
			if isNumber(e.name) {
				numbered[e.name] = len(messages)
			}
			messages = append(messages, messageFile{entry: e, meta: files.find(e.name + zimbraMeta), formerFolder: in.former})
		}
	}
	if len(messages) > 0 {
		w.addMessages(dir, files, messages, in)
	}
	return nil
}

// file handles a file that is not a single message. It reports whether the file is one.
func (w *walker) file(ctx context.Context, e *entry, siblings listing, in folder) (isMessage bool) {
	c := classify(e)
	if c.separated && isNumberedFolder(e, siblings) {
		c.kind = kindMbox
	}
	switch c.kind {
	case kindMessage:
		return true
	case kindMbox:
		w.addMbox(ctx, e, c, in.mbox(e, w.o.Account))
	case kindRefused:
		w.refuse(e, c.reason)
		w.problems[len(w.problems)-1].Folder = in.name
	case kindNotMail:
		w.notMail(e)
	case kindUnknown:
		w.unknown = append(w.unknown, moving.Problem{Where: w.relative(e.path), Folder: in.name,
			Reason: "skipped: not a mail file in any known format; if it holds no mail, leave it out with --exclude"})
	}
	return false
}

// isNumberedFolder tells a folder such as "12" from the twelfth message of an MH folder. It has
// Thunderbird's index, is one of the months "01" to "12", or is the only file with a number.
func isNumberedFolder(e *entry, siblings listing) bool {
	if !isNumber(e.name) || siblings.find(".mh_sequences") != nil {
		return false
	}
	isMonth := len(e.name) == 2 && slices.ContainsFunc([]string{"01", "02", "03", "04", "05", "06", "07", "08", "09"},
		func(name string) bool { return siblings.find(name) != nil })
	return isMonth || siblings.find(e.name+".msf") != nil ||
		!slices.ContainsFunc(siblings, func(s *entry) bool { return s != e && isNumber(s.name) && !isYear(s.name) })
}

func (w *walker) add(b *box) *box {
	b.name, b.key = cmp.Or(b.name, inbox), cmp.Or(b.key, inbox)
	w.boxes = append(w.boxes, b)
	return b
}

const inbox = "INBOX"

func (w *walker) refuse(e *entry, reason string) {
	w.refused++
	w.problems = append(w.problems, moving.Problem{Where: w.relative(e.path), Reason: reason})
}

// notMail records user data that is certainly not mail, such as a contact or a document.
func (w *walker) notMail(e *entry) {
	dir := w.relative(filepath.Dir(e.path))
	w.notMailIn[dir] = append(w.notMailIn[dir], e.name)
}

// reportNotMail adds one note for each directory, because a calendar has thousands of files.
func (w *walker) reportNotMail() {
	const named = 5
	for _, dir := range slices.Sorted(maps.Keys(w.notMailIn)) {
		names := w.notMailIn[dir]
		list := strings.Join(names[:min(len(names), named)], ", ")
		if len(names) > named {
			list += fmt.Sprintf(" and %d more", len(names)-named)
		}
		w.problems = append(w.problems, moving.Problem{Where: dir, Note: true,
			Reason: "left out calendars, contacts or other files that are not mail: " + list})
	}
}

// relative returns a path as reports show it.
func (w *walker) relative(path string) string {
	if rel, err := filepath.Rel(w.root, path); err == nil && rel != "." {
		return rel
	}
	return path
}
