package folders

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/uidl"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// isMaildir requires only one of "cur" and "new", because archivers may omit empty directories.
// Without "cur", "new" may also be a user's folder, and its contents decide.
func isMaildir(files listing) bool {
	if cur := files.find("cur"); cur != nil && cur.dir {
		return true
	}
	return slices.ContainsFunc(files, holdsMaildirFiles) && !slices.ContainsFunc(files.subdir("new"), func(e *entry) bool {
		return e.dir || e.name == "mbox" || hasExtension(e.name, ".eml .mbox")
	})
}

func holdsMaildirFiles(e *entry) bool { return e.dir && (e.name == "cur" || e.name == "new") }

// maildir adds a Maildir, and returns the files that remain to be walked. Subfolders are
// ".Sent.2020" in Maildir++, "Sent/2020" in other layouts, and "Sent.sbd" in Thunderbird's.
func (w *walker) maildir(dir *entry, files listing, in folder) (rest listing) {
	b := w.add(&box{folder: in, source: dir, list: w.listMaildir, top: strings.EqualFold(strings.TrimPrefix(dir.name, "."), "Maildir")})
	for _, e := range files {
		switch {
		case holdsMaildirFiles(e):
			messages, _ := e.list() // listMaildir reports an error
			for _, m := range messages {
				b.bytes += m.size
			}
		case e.special && strings.HasPrefix(e.name, ".") && !strings.HasPrefix(e.name, ".dovecot"):
			w.refuse(e, errNotRegular.Error()) // it stands in for a folder
		case !e.dir || e.name != "tmp":
			b.top = b.top || e.dir && strings.HasPrefix(e.name, ".") && !isProgramDirectory(e.name)
			rest = append(rest, e)
		}
	}
	if in.name == "" {
		w.subscribed = readSubscriptions(files)
	}
	return rest
}

// infoPart is the end of a file's name that holds the flags. Systems that allow no ":" there have another character.
var infoPart = lazy.Regexp("[:;!_\\-\uf022\uf03a]2,([A-Za-z]*)$")

// baseOf is the part of a file's name that stays: neither the flags, nor the size that some servers add.
func baseOf(name string) string {
	if at := infoPart().FindStringIndex(name); at != nil {
		name = name[:at[0]]
	}
	base, _, _ := strings.Cut(name, ",")
	return base
}

// maildirFile is a message in a Maildir.
type maildirFile struct {
	*entry
	base, info string
	marked     bool // the flags may be in the header, as in Thunderbird's Maildirs
}

func maildirFiles(dir listing) (files []maildirFile, err error) {
	for _, sub := range dir {
		if !holdsMaildirFiles(sub) {
			continue
		}
		entries, err := sub.list()
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if strings.HasPrefix(e.name, ".") || strings.EqualFold(e.name, "Thumbs.db") || strings.EqualFold(e.name, "desktop.ini") {
				continue
			}
			f := maildirFile{entry: e, base: baseOf(e.name), marked: sub.name == "cur"}
			if info := infoPart().FindStringSubmatch(e.name); info != nil {
				f.info, f.marked = info[1], false
			}
			files = append(files, f)
		}
	}
	return files, nil
}

// listMaildir lists the messages in the order of their UIDs, or else of the times in their names.
// It reads the directories again, because a running server renames files.
func (t *Tree) listMaildir(ctx context.Context, b *box) ([]*found, error) {
	dir, err := b.source.list()
	if err != nil {
		return nil, err
	}
	files, err := maildirFiles(dir)
	if err != nil {
		return nil, err
	}
	index := t.readMaildirIndex(b, dir)
	slices.SortStableFunc(files, func(x, y maildirFile) int {
		return cmp.Or(cmp.Compare(rank(index.uids[x.base]), rank(index.uids[y.base])),
			cmp.Compare(timeIn(x.base), timeIn(y.base)), cmp.Compare(x.base, y.base))
	})
	keys, former := keyMaker{}, keyMaker{}
	var out []*found
	for _, f := range files {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		m, formerDigest := f.read(b.exact)
		if m == nil {
			continue
		}
		if out = append(out, m); m.Problem != "" {
			continue
		}
		if m.Key = keys.next(b.key, m.digest); formerDigest != m.digest {
			m.FormerKeys = []moving.Key{former.next(b.key, formerDigest)}
		}
		index.apply(f, m)
	}
	t.keepUIDLs(b, out, !b.exact && index.uids != nil)
	if note := index.pop3.Note(); note != "" && len(out) > 0 {
		t.report(moving.Problem{Where: inbox, Reason: note, Note: true})
	}
	return out, nil
}

// read returns nil for a deleted message. formerDigest is that of the file without repairs, which
// is what the first release imported.
func (f maildirFile) read(exact bool) (m *found, formerDigest digest) {
	m = &found{Item: moving.Item{Where: f.path, Work: f.size}}
	m.open = decoded(f.entry, func(r *bufio.Reader) (io.Reader, error) {
		_, content, err := f.content(r)
		return content, err
	})
	start, err := m.scan()
	formerDigest = m.digest
	if err == nil && !exact && (!looksLikeMail(start, 1) || needsRepair(start)) {
		utf16 := isUTF16(start)
		m.open = decoded(f.entry, asSavedByEditor)
		if start, err = m.scan(); err == nil && !looksLikeMail(start, 1) {
			m.Problem = whyNotMail(f.entry)
		}
		if utf16 { // the first release stored something that was not the message
			formerDigest = m.digest
		}
	}
	if err != nil {
		m.Problem = err.Error()
	}
	if m.Problem != "" {
		return m, formerDigest
	}
	if f.marked && f.readMarks(m) {
		return nil, formerDigest
	}
	if size := sizeInName().FindStringSubmatch(f.name); size != nil {
		if recorded, _ := strconv.ParseInt(size[1], 10, 64); max(m.Size, f.size) < recorded {
			m.Doubt = "the file is shorter than its name says, so the message may be truncated"
		}
	}
	m.Date, m.UIDL = maildirDate(arrival(start), f.modified, timeIn(f.base)), uidl.FromHeader(mime.ParseHeader(headerOf(start)))
	return m, formerDigest
}

var sizeInName = lazy.Regexp(`,S=(\d+)`)

// needsRepair reports whether a message has a byte-order mark, or lines that all end in CR or in
// CR CR LF.
func needsRepair(start []byte) bool {
	return bytes.HasPrefix(start, []byte(mark)) ||
		bytes.Contains(start, []byte("\r")) && bytes.Count(start, []byte("\n")) == bytes.Count(start, []byte("\r\r\n"))
}

// content returns Thunderbird's status fields, if the file has them, and the message without them.
func (f maildirFile) content(r *bufio.Reader) (marks, io.Reader, error) {
	if first, _ := r.Peek(len(fromLine)); f.marked && bytes.Equal(first, fromLine) {
		_, _ = r.ReadSlice('\n') // an mbox separator; an error is returned by the next read
	}
	if start, _ := r.Peek(100); !f.marked || !bytes.Contains(start, []byte("X-Mozilla-Status:")) {
		return marks{}, textfile.WireLines(r), nil
	}
	found, header, err := takeMarks(r)
	return found, textfile.WireLines(io.MultiReader(bytes.NewReader(header), r)), err
}

// readMarks applies Thunderbird's status fields to m, and reports whether the message is deleted.
func (f maildirFile) readMarks(m *found) (deleted bool) {
	var found marks
	r, err := decoded(f.entry, func(r *bufio.Reader) (content io.Reader, err error) {
		found, content, err = f.content(r)
		return content, err
	})()
	if err != nil {
		m.Problem = err.Error()
		return false
	}
	defer r.Close()
	if m.Flags, m.Keywords = found.flags(); found.partial {
		m.Doubt = partialDownload
	}
	return found.deleted
}

var maildirFlags = map[rune]store.Flags{'S': store.FlagSeen, 'R': store.FlagAnswered, 'F': store.FlagFlagged, 'D': store.FlagDraft, 'T': store.FlagDeleted}

// rank puts files without a UID behind all others.
func rank(uid uint32) uint64 {
	if uid == 0 {
		return 1 << 32
	}
	return uint64(uid)
}

// timeIn is the time with which a file's name begins, in seconds; 0: it does not.
func timeIn(name string) int64 {
	digits, _, _ := strings.Cut(name, ".")
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n < 1e8 || n > 1e10 {
		return 0
	}
	return n
}

// maildirDate is when a message arrived: servers keep it as the time at which the file changed. A copy made without the times has a later one than the name
// says; where the name says nothing, the header does.
func maildirDate(header, changed time.Time, named int64) time.Time {
	if named == 0 {
		if !header.IsZero() {
			return header
		}
		return changed
	}
	if name := time.Unix(named, 0); changed.After(name.Add(time.Hour)) {
		return name
	}
	return changed
}
