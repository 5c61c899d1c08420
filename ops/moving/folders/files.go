package folders

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// messageFile is a file with one message, outside a Maildir.
type messageFile struct {
	*entry
	record       *record  // from the folder's index, if it has one
	meta         *entry   // Zimbra's record
	attachments  []*entry // from readpst -S
	formerFolder string   // the key name of earlier versions, if it differs from the box's
}

// record is what a server's index says about a message.
type record struct {
	flags    store.Flags
	keywords []string
	date     time.Time // zero if unknown
}

// addMessages adds the message files of a directory.
func (w *walker) addMessages(dir *entry, siblings listing, messages []messageFile, in folder) {
	w.readMDaemonIndex(siblings, messages)
	w.readMHSequences(siblings, messages)
	if index := siblings.find("cyrus.index"); index != nil {
		w.flagsLost(index, errors.New("the format of Cyrus is not supported; to keep the flags, use quorumail import imap"))
	}
	b := w.zimbra[in.key]
	if b == nil {
		b = w.add(&box{folder: in, source: dir, list: w.listFiles, top: isMDaemonUser(dir, siblings)})
	}
	if isZimbraDirectory(siblings) { // a large folder continues in further directories
		w.zimbra[in.key] = b
	}
	b.files = append(b.files, messages...)
	for _, m := range messages {
		b.bytes += m.size
	}
}

// listFiles lists the message files of a box in the order of their arrival.
func (t *Tree) listFiles(ctx context.Context, b *box) ([]*found, error) {
	var out, silent []*found // silent: nothing says whether the message was read
	keys, former := keyMaker{}, keyMaker{}
	statusSeen := false
	for _, file := range b.files {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		m, status := readMessageFile(file)
		if m == nil {
			continue
		}
		if out = append(out, m); m.Problem != "" {
			continue
		}
		if m.Key = keys.next(b.key, m.digest); file.formerFolder != "" {
			m.FormerKeys = []moving.Key{former.next(file.formerFolder, m.digest)}
		}
		statusSeen = statusSeen || status == statusInHeader
		if status == statusUnknown && !(isReadpstName(file.name) && t.readpstWritesStatus()) {
			silent = append(silent, m)
		}
	}
	// Where other messages have a Status field, those without one are unread. Otherwise the files
	// have no flags at all, and old mail is more likely read than not.
	for _, m := range silent {
		if !statusSeen {
			m.Flags |= store.FlagSeen
		}
	}
	slices.SortStableFunc(out, func(x, y *found) int { return x.Date.Compare(y.Date) })
	return out, nil
}

// statusSource says how it is known whether a message was read.
type statusSource int

const (
	statusUnknown statusSource = iota
	statusInHeader
	statusOther
)

// readMessageFile returns nil for a deleted message.
func readMessageFile(file messageFile) (*found, statusSource) {
	if extension(file.name) == ".emlx" {
		return appleMessage(file.entry), statusOther
	}
	m := &found{Item: moving.Item{Where: file.path, Work: file.size}, open: decoded(file.entry, asSavedByEditor)}
	start, err := m.scan()
	switch {
	case err != nil:
		m.Problem = err.Error()
	case isCalendarOrContact(start):
		m.Problem, m.Note = calendarLeftOut, true
	case !looksLikeMail(start, 1):
		m.Problem = whyNotMail(file.entry)
	case len(file.attachments) > 0:
		m.reattach(start, file.attachments)
	case !headerLine().Match(start) && countSeparators(start) > 1:
		m.Doubt = "this file seems to hold several messages, but was imported as one; rename it to NAME.mbox"
	}
	if m.Problem != "" {
		return m, statusOther
	}
	if m.Date = arrival(start); m.Date.IsZero() {
		m.Date = file.modified
	}
	r := file.record
	if file.meta != nil {
		if r, err = readZimbraRecord(file.meta); err != nil {
			m.Doubt = "cannot read the message's .meta file, so its flags may be wrong: " + err.Error()
		}
	}
	if r == nil {
		return m, m.flagsFromHeader(start)
	}
	if m.Flags, m.Keywords = r.flags, r.keywords; plausible(r.date) {
		m.Date = r.date
	}
	return m, statusOther
}

// asSavedByEditor converts a message that may be in UTF-16 or have unusual line ends.
func asSavedByEditor(r *bufio.Reader) (io.Reader, error) {
	return textfile.WireLines(skipBlankLines(textfile.Message(r))), nil
}

// flagsFromHeader reads the status fields of a message file. They stay in the message.
func (m *found) flagsFromHeader(start []byte) statusSource {
	marks, _, _ := takeMarks(bufio.NewReader(bytes.NewReader(start))) // reading from memory cannot fail
	m.Flags, m.Keywords = marks.flags()
	header := mime.ParseHeader(headerOf(start))
	if header.Get("X-Unsent") == "1" {
		m.Flags |= store.FlagDraft
	}
	switch {
	case marks.hasStatus():
		return statusInHeader
	case marks.has("x-mozilla-status"), strings.Contains(header.Get("Content-Type"), readpstBoundary):
		return statusOther
	}
	return statusUnknown
}
