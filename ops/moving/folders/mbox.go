package folders

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// span is where a message lies in an mbox file, below its "From " line.
type span struct {
	from, to int64
	head     string // the "From " line
	counted  bool   // its length was written down (mboxcl2): nothing in it is quoted
	open     bool   // it does not end with a line end
}

// isMbox tells whether a file begins as an mbox does, and whether its messages have Gmail's labels.
func isMbox(path string) (is, labelled bool, err error) {
	f, err := openMail(path)
	if err != nil {
		return false, false, err
	}
	defer f.Close()
	start := make([]byte, 64<<10)
	n, err := io.ReadFull(f, start)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return false, false, err
	}
	if start = start[:n]; bytes.HasPrefix(start, []byte("\xff\xfeF\x00r\x00")) || bytes.HasPrefix(start, []byte("\xfe\xff\x00F\x00r")) {
		return false, false, errors.New("this mbox file was saved as UTF-16: use the original file, or save it as UTF-8")
	}
	header, _, _ := bytes.Cut(bytes.ReplaceAll(start, []byte("\r\n"), []byte("\n")), []byte("\n\n"))
	return bytes.HasPrefix(bytes.TrimPrefix(start, []byte(mark)), fromLine), bytes.Contains(header, []byte("\nX-Gmail-Labels:")), nil
}

const mark = "\ufeff"

// listMbox finds the messages of an mbox file.
func listMbox(ctx context.Context, b *box) ([]*found, error) {
	f, err := openMail(b.path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	spans, err := splitMbox(ctx, f, info.Size())
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", b.path, err)
	}
	keys := map[string]*keeper{}
	var out []*found
	for n, s := range spans {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		out = append(out, mboxMessages(b, f, n, s, keys)...)
	}
	return out, nil
}

// mboxMessages is one message of an mbox file, once for each folder to which its labels belong.
func mboxMessages(b *box, f io.ReaderAt, n int, s span, keys map[string]*keeper) []*found {
	open := func(in io.ReaderAt) (marks, io.Reader, error) { return openSpan(in, s) }
	m := &found{Item: moving.Item{Where: fmt.Sprintf("%s, message %d", b.path, n+1), Work: s.to - s.from + int64(len(s.head))}}
	m.open = func() (io.ReadCloser, error) {
		in, err := openMail(b.path)
		if err != nil {
			return nil, err
		}
		_, r, err := open(in)
		if err != nil {
			return nil, errors.Join(err, in.Close())
		}
		return contentOf{r, in.Close}, nil
	}
	marks, _, err := open(f)
	if err != nil {
		m.Problem = err.Error()
		return []*found{m}
	}
	m.Flags, m.Keywords = marks.flags()
	if marks.deleted {
		return nil
	}
	places := []place{{}}
	labelled := marks.has("x-gmail-labels")
	if labelled {
		places = gmailPlaces(marks.values["x-gmail-labels"], &m.Item)
	}
	var out []*found
	for i, p := range places {
		one := *m
		one.Folder, one.Use = p.name, p.use
		if i > 0 {
			one.Work = 0 // it is counted once
		}
		k := keys[p.name]
		if k == nil {
			k = newKeeper(b.name)
			if labelled {
				k = newKeeper("label " + p.name) // Google writes one message into several files
			}
			keys[p.name] = k
		}
		header, err := k.scan(&one)
		if err != nil {
			one.Problem = err.Error()
		}
		one.Date = mboxDate(marks, header, s.head)
		out = append(out, &one)
	}
	return out
}

// mboxDate is when a message arrived.
func mboxDate(m marks, header []byte, head string) time.Time {
	if t, _ := m.movedDate(); !t.IsZero() {
		return t
	}
	if t := arrival(header); !t.IsZero() {
		return t
	}
	if t, err := mime.ParseDate(dateOf(head)); err == nil && plausible(t) {
		return t
	}
	return time.Now()
}

// openSpan reads a message as it is handed on.
func openSpan(f io.ReaderAt, s span) (marks, io.Reader, error) {
	var in io.Reader = io.NewSectionReader(f, s.from, s.to-s.from)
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
		s.to-- // its last line got an end in the file
		return openSpan(f, s)
	}
	return m, textfile.WireLines(io.MultiReader(bytes.NewReader(header), r)), nil
}

// fromDate is what tells a separator from a sentence that begins with "From".
var fromDate = regexp.MustCompile(`\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun),? .*\d:\d\d.*\b(19|20)\d\d\b`)

// dateOf is the date in a "From " line, "" for none.
func dateOf(line string) string { return fromDate.FindString(line) }

// mboxScanner finds the separators of an mbox file.
type mboxScanner struct {
	f    io.ReaderAt
	size int64
	r    *bufio.Reader
	at   int64 // of the next line
	lax  bool  // "From " lines have no dates in this file
}

func (s *mboxScanner) seek(at int64) {
	s.at = at
	s.r.Reset(io.NewSectionReader(s.f, at, s.size-at))
}

// line reads the next line. Only its beginning is returned if it is very long.
func (s *mboxScanner) line() (start []byte, length int64, err error) {
	for {
		part, err := s.r.ReadSlice('\n')
		if start == nil {
			start = bytes.Clone(part[:min(len(part), 1000)])
		}
		length += int64(len(part))
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		s.at += length
		if errors.Is(err, io.EOF) && length > 0 {
			err = nil
		}
		return start, length, err
	}
}

// splitMbox finds the messages of an mbox file. A "From " line separates if it stands behind an empty line, has a date, and a header follows.
func splitMbox(ctx context.Context, f io.ReaderAt, size int64) (out []span, err error) {
	s := &mboxScanner{f: f, size: size, r: bufio.NewReaderSize(nil, 64<<10)}
	s.seek(0)
	blank := int64(0) // length of the empty line before
	next := true      // a message can begin here
	for {
		at := s.at
		line, length, err := s.line()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if len(out) == 0 {
			line = bytes.TrimPrefix(line, []byte(mark))
			s.lax = dateOf(string(line)) == ""
		}
		if len(out) > 0 && !s.separates(line, next) {
			if blank = 0; len(bytes.TrimRight(line, "\r\n")) == 0 {
				blank = length
			}
			next = blank > 0
			continue
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if len(out) > 0 {
			out[len(out)-1].to = at - blank
		}
		out = append(out, span{from: s.at, head: string(line)})
		blank, next = 0, false
		if end, ok := s.counted(); ok {
			blank, next, out[len(out)-1].counted = s.blankAt(end), true, true
			s.seek(end + blank)
		}
	}
	if n := len(out); n > 0 {
		out[n-1].to = size - blank
	}
	return out, nil
}

// separates tells whether a line begins the next message. Thunderbird leaves out the empty line at times.
func (s *mboxScanner) separates(line []byte, blank bool) bool {
	if !bytes.HasPrefix(line, fromLine) || !blank && !bytes.HasPrefix(line, []byte("From - ")) || !s.lax && dateOf(string(line)) == "" {
		return false
	}
	next, _ := s.r.Peek(200)
	return headerLine.Match(next)
}

// headerLine is the beginning of a header field, or of what old programs put above it.
var headerLine = regexp.MustCompile(`^([!-9;-~]+[ \t]*:|>From )`)

// counted is where the message that begins here ends by its Content-Length. False: it has none, or neither does the next message begin there, nor does the
// file end.
func (s *mboxScanner) counted() (end int64, ok bool) {
	raw := s.bytesAt(s.at, 64<<10)
	header, _, found := bytes.Cut(raw, []byte("\n\n"))
	body := len(header) + 2
	if windows, _, ok := bytes.Cut(raw, []byte("\n\r\n")); ok && len(windows) < len(header) {
		header, body, found = windows, len(windows)+3, true
	}
	fields := mime.ParseHeader(header)
	length, err := strconv.ParseInt(fields.Get("Content-Length"), 10, 64)
	if !found || fields.Get(movedField) != "" || // the length is the message's own
		err != nil || length < 0 || length > s.size {
		return 0, false
	}
	end = s.at + int64(body) + length
	behind := end + s.blankAt(end)
	return end, behind == s.size || behind < s.size && bytes.HasPrefix(s.bytesAt(behind, len(fromLine)), fromLine)
}

func (s *mboxScanner) bytesAt(at int64, n int) []byte {
	b := make([]byte, n)
	n, _ = s.f.ReadAt(b, at) // an error shows when the file is read
	return b[:n]
}

// blankAt is the length of the empty line at a place, 0 for none.
func (s *mboxScanner) blankAt(at int64) int64 {
	b := s.bytesAt(at, 2)
	return int64(len(b) - len(bytes.TrimPrefix(bytes.TrimPrefix(b, []byte("\r\n")), []byte("\n"))))
}

// place is a folder for a message's label.
type place struct{ name, use string }

// gmailFlags are the labels of Google Takeout that are no folders, in lower case.
var gmailFlags = map[string]string{
	"opened": "", "geöffnet": "", "đã mở": "", "ouvert": "", "abiertos": "", "abierto": "", "aperti": "",
	"unread": "unseen", "ungelesen": "unseen", "chưa đọc": "unseen", "non lus": "unseen", "no leídos": "unseen", "da leggere": "unseen",
	"starred": "flagged", "markiert": "flagged", "có gắn dấu sao": "flagged", "gắn dấu sao": "flagged", "suivis": "flagged", "destacados": "flagged", "speciali": "flagged",
	"important": "", "wichtig": "", "quan trọng": "", "importants": "", "importantes": "", "importanti": "",
	"archived": "", "archiviert": "", "đã lưu trữ": "", "archivés": "", "archivados": "", "chat": "", "chats": "",
}

// gmailPlaces reads X-Gmail-Labels: flags, and the folders where Gmail's IMAP would show the message. What has no label is archived.
func gmailPlaces(labels string, it *moving.Item) (out []place) {
	it.Flags |= store.FlagSeen
	for _, label := range strings.Split(mime.DecodeHeader(labels), ",") {
		label = strings.Trim(strings.TrimSpace(label), `"`)
		lower := strings.ToLower(label)
		flag, isFlag := gmailFlags[lower]
		switch {
		case flag == "unseen":
			it.Flags &^= store.FlagSeen
		case flag == "flagged":
			it.Flags |= store.FlagFlagged
		case label == "" || isFlag || strings.HasPrefix(lower, "category ") || strings.HasPrefix(lower, "kategorie") || strings.HasPrefix(lower, "danh mục") || strings.HasPrefix(lower, "catégorie"):
		case moving.IsInbox(label):
			out = append(out, place{name: inbox})
		case moving.UseOf(label) != "":
			if moving.UseOf(label) == moving.UseDrafts {
				it.Flags |= store.FlagDraft
			}
			out = append(out, place{moving.NameOf(moving.UseOf(label)), moving.UseOf(label)})
		default:
			out = append(out, place{name: gmailFolder(label)})
		}
	}
	if len(out) == 0 {
		out = []place{{moving.NameOf(moving.UseArchive), moving.UseArchive}}
	}
	return out
}

// gmailFolder: Gmail nests labels by "/".
func gmailFolder(label string) string {
	var levels []string
	for _, l := range strings.Split(label, "/") {
		if l = moving.CleanLevel(l); l != "" {
			levels = append(levels, l)
		}
	}
	return strings.Join(levels, "/")
}
