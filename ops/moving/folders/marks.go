package folders

import (
	"bufio"
	"bytes"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// Programs keep a message's flags in header fields of its own where the format has no other place. They are no part of the message, and change while it stays
// the same: the first of each is taken out.
var markFields = []string{"status", "x-status", "x-keywords", "x-uid", "x-imap", "x-imapbase", "content-length", "x-mozilla-status", "x-mozilla-status2", "x-mozilla-keys", "x-gmail-labels"}

// movedField stands behind the marks that Mbox writes, with the date: whatever comes after it is the message.
const movedField = "X-Quorumail-Moved"

// maxHeader bounds the header in which marks are looked for.
const maxHeader = 1 << 20

// marks are what a program wrote into a message.
type marks struct {
	values  map[string]string // by lower-case name
	moved   string
	deleted bool // it is gone, and its place was not cleared yet
	partial bool // Thunderbird downloaded only the beginning
	read    bool // a further Status field says so
}

const partialDownload = "Thunderbird downloaded only a part of this message; import it from the server if it is still there"

// hasStatus reports whether there is a Status field as mail clients write it.
func (m *marks) hasStatus() bool {
	return m.has("status") && strings.Trim(m.values["status"], "ROUN") == "" || m.read
}

func (m *marks) has(name string) bool { _, ok := m.values[name]; return ok }

// takeMarks reads the header of a message, and returns it without the marks. What is left in r is the rest.
func takeMarks(r *bufio.Reader) (m marks, header []byte, err error) {
	m.values = map[string]string{}
	var raw []byte
	for len(raw) < maxHeader {
		line, err := r.ReadSlice('\n')
		raw = append(raw, line...)
		if err == bufio.ErrBufferFull {
			continue
		}
		if err != nil && err != io.EOF {
			return m, nil, err
		}
		if err == io.EOF || len(bytes.TrimRight(line, "\r\n")) == 0 {
			break
		}
	}
	rest := raw
	for _, f := range mime.ParseHeader(raw) {
		if len(header) == 0 && f.Name == movedField {
			line, _, _ := bytes.Cut(f.Raw, []byte("\n")) // what seems to go on with it is the message's
			m.moved, rest = mime.Field{Name: f.Name, Raw: line}.Value(), rest[min(len(line)+1, len(rest)):]
			break
		}
		rest = rest[len(f.Raw):]
		name := strings.ToLower(f.Name)
		if slices.Contains(markFields, name) && !m.has(name) {
			m.values[name] = f.Value()
			continue
		}
		m.read = m.read || name == "status" && f.Value() == "RO" // readpst adds it to the original fields
		header = append(header, f.Raw...)
	}
	return m, append(header, rest...), nil
}

// flags are what the marks say.
func (m *marks) flags() (flags store.Flags, keywords []string) {
	if m.read {
		flags = store.FlagSeen
	}
	for _, c := range m.values["status"] + m.values["x-status"] {
		flags |= map[rune]store.Flags{'R': store.FlagSeen, 'A': store.FlagAnswered, 'F': store.FlagFlagged, 'T': store.FlagDraft, 'D': store.FlagDeleted}[c]
	}
	keywords = append(strings.Fields(m.values["x-keywords"]), strings.Fields(m.values["x-mozilla-keys"])...)
	return flags | m.mozilla(&keywords), keywords
}

// Bits of X-Mozilla-Status.
const (
	mozillaRead      = 0x0001
	mozillaReplied   = 0x0002
	mozillaMarked    = 0x0004
	mozillaExpunged  = 0x0008
	mozillaPartial   = 0x0400
	mozillaForwarded = 0x1000
)

func (m *marks) mozilla(keywords *[]string) (flags store.Flags) {
	bits, err := strconv.ParseUint(m.values["x-mozilla-status"], 16, 32)
	if err != nil {
		return 0
	}
	for bit, f := range map[uint64]store.Flags{mozillaRead: store.FlagSeen, mozillaReplied: store.FlagAnswered, mozillaMarked: store.FlagFlagged} {
		if bits&bit != 0 {
			flags |= f
		}
	}
	if bits&mozillaForwarded != 0 {
		*keywords = append(*keywords, forwarded)
	}
	m.deleted, m.partial = bits&mozillaExpunged != 0, bits&mozillaPartial != 0
	return flags
}

const forwarded = "$Forwarded"

// movedDate is when a message arrived, as Mbox wrote it; open tells that it does not end with a line end.
func (m *marks) movedDate() (date time.Time, open bool) {
	text, more, _ := strings.Cut(m.moved, " ")
	date, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return time.Time{}, false
	}
	return date, more == openEnd
}

const openEnd = "open"

// arrival is when a message arrived, by its header: the last server that took it says so, else who wrote it. Zero: neither does.
func arrival(header []byte) time.Time {
	h := mime.ParseHeader(header)
	received := h.Get("Received")
	_, received, _ = lastCut(received, ";")
	for _, text := range []string{received, h.Get("Delivery-Date"), h.Get("Date")} {
		if t, err := mime.ParseDate(text); err == nil && plausible(t) {
			return t
		}
	}
	return time.Time{}
}

func lastCut(s, sep string) (before, after string, found bool) {
	if i := strings.LastIndex(s, sep); i >= 0 {
		return s[:i], s[i+len(sep):], true
	}
	return s, "", false
}

// plausible: what clocks that ran empty wrote is no date, and neither is one that lies ahead.
func plausible(t time.Time) bool { return t.Year() > 1970 && t.Before(time.Now().Add(48*time.Hour)) }
