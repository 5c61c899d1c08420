package imapclient

import (
	"cmp"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/mime"
)

// Message is what the server has sent about one message so far.
type Message struct {
	UID      uint32
	Flags    []string
	HasFlags bool
	Date     time.Time // zero if INTERNALDATE is missing or invalid
	Size     int64
	Labels   []string // Gmail's X-GM-LABELS
	// Body is the requested section, or nil. It can be read only until the callback returns.
	Body *io.SectionReader
}

// Fetch sends UID FETCH and calls take for each response about one of the UIDs. A server may split
// the data of a message over several responses, so take may be called again with more data.
func (c *Client) Fetch(uids []uint32, items string, take func(Message) error) error {
	var unparsed error
	bySequence := map[uint32]Message{}
	err := c.run("UID FETCH "+imap.SetOf(uids...).String()+" (UID "+items+")", func(r *response) error {
		if r.kind == "EXPUNGE" || len(bySequence) > 2*len(uids)+1000 {
			clear(bySequence)
		}
		if r.kind != "FETCH" {
			return nil
		}
		m := bySequence[r.number]
		if !m.parse(r) {
			if unparsed = syntaxError("* FETCH " + r.text); len(r.literals) > 0 {
				return unparsed // the following lines may be message text
			}
			return nil
		}
		if m.UID == 0 && m.Body != nil && len(uids) == 1 {
			m.UID = uids[0]
		}
		kept := m
		kept.Body = nil
		if bySequence[r.number] = kept; !slices.Contains(uids, m.UID) {
			return nil
		}
		return take(m)
	})
	return cmp.Or(err, unparsed)
}

// parse adds the data of a FETCH response to m.
func (m *Message) parse(r *response) bool {
	p := r.parser()
	items := p.next()
	if p.failed || !p.atEnd() || !items.isList || len(items.list)%2 != 0 {
		return false
	}
	for pair := range slices.Chunk(items.list, 2) {
		if uid, ok := parseNumber(pair[1].atom); ok && strings.EqualFold(pair[0].atom, "UID") && uid != m.UID {
			if m.UID != 0 { // the server has reused the sequence number
				*m = Message{}
			}
			m.UID = uid
		}
	}
	for pair := range slices.Chunk(items.list, 2) {
		switch name, v := strings.ToUpper(pair[0].atom), pair[1]; {
		case name == "FLAGS":
			m.Flags, m.HasFlags = v.texts(), true
		case name == "INTERNALDATE":
			m.Date = parseDate(v.text())
		case name == "RFC822.SIZE":
			m.Size, _ = strconv.ParseInt(v.atom, 10, 64) // 0 means unknown
		case name == "X-GM-LABELS":
			m.Labels = v.texts()
		case name == "RFC822" || strings.HasPrefix(name, "BODY[") || strings.HasPrefix(name, "BODY.PEEK["):
			m.Body = v.data
		}
	}
	return true
}

// parseDate accepts IMAP's date-time, also without a zone, and the dates of message headers.
func parseDate(text string) time.Time {
	if t, err := time.Parse("2-Jan-2006 15:04:05 -0700", strings.TrimSpace(text)); err == nil {
		return t
	}
	t, err := mime.ParseCalendarDate(text)
	if err != nil {
		return time.Time{}
	}
	return t
}
