package folders

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/takeout"
	"github.com/quorumail/quorumail/ops/moving/internal/uidl"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// addMbox adds an mbox file. One that is compressed or in UTF-16 is decoded into scratch storage,
// because its messages are read by position.
func (w *walker) addMbox(ctx context.Context, e *entry, c class, as folder) {
	if c.encoded && !w.probing {
		data, err := w.decodeMbox(ctx, e)
		if err != nil {
			w.refuse(e, err.Error())
			return
		}
		e = &entry{name: e.name, path: e.path, size: data.Size(), unpacked: true, data: data}
	}
	if c.labelled {
		archive := moving.NameOf(moving.UseArchive)
		as = folder{name: archive, key: archive, original: w.relative(e.path)}
	}
	w.add(&box{folder: as, source: e, bytes: e.size, labelled: c.labelled, list: w.listMbox})
}

func (w *walker) decodeMbox(ctx context.Context, e *entry) (*io.SectionReader, error) {
	r, err := decoded(e, func(r *bufio.Reader) (io.Reader, error) {
		if start, _ := r.Peek(4); isUTF16(start) {
			return textfile.Message(r), nil
		}
		return r, nil
	})()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return w.scratch.Store(ctx, r, e.size)
}

// mboxMessage is a message of an mbox file before its folders are known.
type mboxMessage struct {
	found
	labels       []string
	labelled     bool
	deleted      bool
	formerDigest digest // what the first release imported in its place; usually the same
}

// listMbox finds the messages of an mbox file.
func (t *Tree) listMbox(ctx context.Context, b *box) ([]*found, error) {
	f, err := b.source.open()
	if err != nil {
		return nil, err
	}
	defer f.close()
	spans, err := splitMbox(ctx, f, f.Size())
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", b.source.path, err)
	}
	released, err := releasedSpans(ctx, f, f.Size())
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", b.source.path, err)
	}
	var messages []*mboxMessage
	deleted := 0
	for n, s := range spans {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		m := readMboxMessage(b.source, f, n, s)
		if m == nil {
			continue
		}
		if m.deleted {
			deleted++
			continue
		}
		m.formerDigest = m.digest
		if r, ok := released[s.from]; ok && (r.to != s.to || r.counted != s.counted || s.repair) {
			former := found{open: spanOpener(b.source, r)}
			if _, err := former.scan(); err == nil {
				m.formerDigest = former.digest
			}
		}
		messages = append(messages, m)
	}
	if deleted > 0 {
		t.report(moving.Problem{Where: b.source.path, Note: true,
			Reason: fmt.Sprintf("left out deleted messages that the mail program had not yet removed from the file: %d", deleted)})
	}
	out := t.placeMessages(b, messages)
	t.keepUIDLs(b, out, strings.HasPrefix(b.source.path, "/var/"))
	return out, nil
}

func spanOpener(e *entry, s span) opener {
	return func() (io.ReadCloser, error) {
		f, err := e.open()
		if err != nil {
			return nil, err
		}
		_, r, err := openSpan(f, s)
		if err != nil {
			return nil, errors.Join(err, f.close())
		}
		return readCloser{r, f.close}, nil
	}
}

// readMboxMessage returns nil for a server's own record.
func readMboxMessage(e *entry, f io.ReaderAt, n int, s span) *mboxMessage {
	m := &mboxMessage{found: found{open: spanOpener(e, s)}}
	m.Where, m.Work, m.Doubt = fmt.Sprintf("%s, message %d", e.path, n+1), s.to-s.from+int64(len(s.head)), s.doubt
	marks, _, err := openSpan(f, s)
	if err != nil {
		m.Problem = err.Error()
		return m
	}
	if m.Flags, m.Keywords = marks.flags(); marks.deleted {
		m.deleted = true
		return m
	}
	start, err := m.scan()
	header := mime.ParseHeader(headerOf(start))
	switch {
	case err != nil:
		m.Problem = err.Error()
	case marks.moved != "": // an export may hold anything that an account can
	case isFolderInternalData(marks, header, n):
		return nil
	case isCalendarOrContact(start):
		m.Problem, m.Note = calendarLeftOut, true
	case !looksLikeMail(start, 1) && (s.head == "" || !headerLine().Match(start)):
		m.Problem = errNotMessage.Error()
	case marks.partial:
		m.Doubt = partialDownload
	}
	m.Date, m.UIDL = mboxDate(marks, start, s.head), uidl.FromHeader(header)
	m.labels, m.labelled = takeout.Split(marks.values["x-gmail-labels"]), marks.has("x-gmail-labels")
	return m
}

// isFolderInternalData recognizes the pseudo message in which UW IMAP, Pine and Dovecot keep a
// folder's UID counters.
func isFolderInternalData(m marks, header mime.Header, n int) bool {
	return strings.Contains(header.Get("Subject"), "FOLDER INTERNAL DATA") &&
		(m.has("x-imap") || n == 0 && strings.Contains(header.Get("From"), "Mail System Internal Data"))
}

// placeMessages gives the messages their keys. A message with Gmail's labels is listed once for
// each of its folders.
func (t *Tree) placeMessages(b *box, messages []*mboxMessage) (out []*found) {
	var all [][]string
	for _, m := range messages {
		if m.labelled {
			all = append(all, m.labels)
		}
	}
	labels := takeout.New(all, t.o.GmailLabels.given())
	for _, p := range labels.Problems() {
		p.Where = b.source.path
		t.report(p)
	}
	keys, former := keyMaker{}, keyMaker{}
	for _, m := range messages {
		switch {
		case m.Problem != "":
			out = append(out, &m.found)
		case m.labelled:
			out = append(out, m.copies(labels.Of(m.labels), keys, former)...)
		default:
			if m.setKeys(&m.found, b.key, keys, former); b.labelled {
				m.Folder, m.Use = b.name, moving.UseArchive
			}
			out = append(out, &m.found)
		}
	}
	return out
}

func (m *mboxMessage) setKeys(to *found, folder string, keys, former keyMaker) {
	if to.Key = keys.next(folder, m.digest); m.formerDigest != m.digest {
		to.FormerKeys = append(to.FormerKeys, former.next(folder, m.formerDigest))
	}
}

// labelKey precedes a folder in the key. The file is left out, because Takeout can write one
// message into several files.
const labelKey = "label "

func (m *mboxMessage) copies(said takeout.Message, keys, former keyMaker) (out []*found) {
	m.Flags, m.Keywords = m.Flags|said.Flags, append(m.Keywords, said.Keywords...)
	for i, f := range said.Folders {
		one := m.found
		if one.Folder, one.Use = f.Name, f.Use; i > 0 {
			one.Work = 0 // progress counts the bytes of the file
		}
		m.setKeys(&one, labelKey+f.Name, keys, former)
		for _, name := range releasedFolders(said.Folders, i) {
			one.FormerKeys = append(one.FormerKeys, former.next(labelKey+name, m.formerDigest))
		}
		out = append(out, &one)
	}
	return out
}

// mboxDate returns when a message arrived.
func mboxDate(m marks, header []byte, separator string) time.Time {
	if t, _ := m.movedDate(); !t.IsZero() {
		return t
	}
	if t := arrival(header); !t.IsZero() {
		return t
	}
	if t, err := mime.ParseDate(separatorDate().FindString(separator)); err == nil && plausible(t) {
		return t
	}
	return time.Now()
}

// openSpan returns the status fields of a message, and its content as it is imported.
func openSpan(f io.ReaderAt, s span) (marks, io.Reader, error) {
	var in io.Reader = io.NewSectionReader(f, s.from, s.to-s.from)
	if s.repair {
		in = textfile.Message(in)
	}
	if !s.counted {
		in = newUnquoter(in)
	}
	r := bufio.NewReaderSize(in, 64<<10)
	m, header, err := takeMarks(r)
	if err != nil {
		return m, nil, err
	}
	if _, open := m.movedDate(); open && !s.open {
		s.open = true
		s.to-- // the export added a line end to the last line
		return openSpan(f, s)
	}
	return m, textfile.WireLines(io.MultiReader(bytes.NewReader(header), r)), nil
}

// keepUIDLs removes the POP3 unique-ids outside INBOX. If the box is a server's inbox, it warns
// about messages that have none.
func (t *Tree) keepUIDLs(b *box, messages []*found, onServer bool) {
	for _, m := range messages {
		if b.name != inbox {
			m.UIDL = ""
		} else if onServer && m.UIDL == "" && m.Problem == "" {
			t.report(moving.Problem{Where: inbox, Reason: uidl.Warning, Note: true})
			return
		}
	}
}
