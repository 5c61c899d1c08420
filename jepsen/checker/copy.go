package checker

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// copied is what a client has of a mailbox that does with each response what RFC 9051 §7 says: messages by their sequence numbers.
type copied struct {
	list    []copiedMail
	largest uint32          // UID that the mailbox had given out when the copy was made
	named   map[uint32]bool // UIDs that it was told since
	added   int             // messages of which EXISTS told
}

// copiedMail is a message of which the client knows at least that it is there.
type copiedMail struct {
	history.Message               // UID 0: not told yet
	flagged         bool          // its flags were told
	came            time.Duration // when EXISTS told of it; 0: it was there from the start
}

func newCopied(m *history.Mailbox) *copied {
	c := &copied{named: map[uint32]bool{}}
	if m == nil {
		return c
	}
	for _, msg := range m.Messages {
		c.list = append(c.list, copiedMail{Message: msg, flagged: true})
	}
	c.largest = m.UIDNext - min(1, m.UIDNext)
	return c
}

// effect is what one of the news did to the copy.
type effect struct {
	gone   []copiedMail // messages that are not there any more
	shown  *copiedMail  // a message whose flags were told
	before copiedMail   // what shown was
	wrong  string       // why the client cannot do what it was told; "" where it can
}

// hear does what the client was told.
func (c *copied) hear(n *history.News) (ch effect) {
	switch n.Event {
	case history.Exists:
		if int(n.Number) < len(c.list) {
			ch.wrong = fmt.Sprintf("EXISTS fell from %d to %d without an EXPUNGE", len(c.list), n.Number)
			return ch
		}
		for len(c.list) < int(n.Number) && len(c.list) < maxCopied {
			c.list = append(c.list, copiedMail{came: n.At})
			c.added++
		}
	case history.Expunged:
		if n.Number == 0 || int(n.Number) > len(c.list) {
			ch.wrong = fmt.Sprintf("EXPUNGE of message %d, and there are %d", n.Number, len(c.list))
			return ch
		}
		ch.gone = append(ch.gone, c.list[n.Number-1])
		c.list = slices.Delete(c.list, int(n.Number)-1, int(n.Number))
	case history.Vanished:
		ch.gone, ch.wrong = c.vanish(n.UIDs)
	case history.Earlier: // the client may not know some of them
		c.list = slices.DeleteFunc(c.list, func(m copiedMail) bool {
			if within(n.UIDs, m.UID) {
				ch.gone = append(ch.gone, m)
				return true
			}
			return false
		})
	case history.Shown:
		c.show(n, &ch)
	}
	return ch
}

// maxCopied bounds the messages of a copy, whatever a server says.
const maxCopied = 1 << 20

func within(ranges [][2]uint32, uid uint32) bool {
	return slices.ContainsFunc(ranges, func(r [2]uint32) bool { return r[0] <= uid && uid <= r[1] })
}

// vanish takes out messages by their UIDs.
func (c *copied) vanish(ranges [][2]uint32) (gone []copiedMail, wrong string) {
	for _, r := range ranges {
		if r[1]-r[0] >= maxCopied {
			return gone, fmt.Sprintf("VANISHED of %d to %d", r[0], r[1])
		}
		for uid := r[0]; uid <= r[1]; uid++ {
			i := slices.IndexFunc(c.list, func(m copiedMail) bool { return m.UID == uid })
			if i < 0 && uid > c.largest && !c.named[uid] {
				i = c.unnamedAt(uid)
			}
			c.named[uid] = true
			if i < 0 {
				return gone, fmt.Sprintf("VANISHED of UID %d, which the client does not have", uid)
			}
			m := c.list[i]
			m.UID = uid
			gone = append(gone, m)
			c.list = slices.Delete(c.list, i, i+1)
		}
	}
	return gone, ""
}

// unnamedAt returns the index of a message that EXISTS has counted and that can have a UID, or -1.
// It need not be among the last: a FETCH can name a later message first.
func (c *copied) unnamedAt(uid uint32) int {
	found := -1
	for i, m := range c.list {
		switch {
		case m.UID > uid:
			return found
		case m.UID != 0:
			found = -1
		case found < 0:
			found = i
		}
	}
	return found
}

func (c *copied) show(n *history.News, ch *effect) {
	if n.Number == 0 || int(n.Number) > len(c.list) {
		ch.wrong = fmt.Sprintf("FETCH of message %d, and there are %d", n.Number, len(c.list))
		return
	}
	m := &c.list[n.Number-1]
	switch {
	case m.UID != 0 && n.Message.UID != 0 && m.UID != n.Message.UID:
		ch.wrong = fmt.Sprintf("FETCH says that message %d has UID %d, and it has %d", n.Number, n.Message.UID, m.UID)
		return
	case n.Message.ModSeq != 0 && n.Message.ModSeq < m.ModSeq:
		ch.wrong = fmt.Sprintf("FETCH shows UID %d as it was at MODSEQ %d, after it was shown at %d", m.UID, n.Message.ModSeq, m.ModSeq)
		return
	}
	ch.before = *m
	id := m.ID
	m.Message, m.flagged = *n.Message, true
	if m.ID == "" {
		m.ID = id
	}
	c.named[m.UID] = true
	ch.shown = m
}

// differs tells in what the copy is not what a look at the mailbox showed; "" in nothing. Messages of which the client knows no more than that
// they are there fit any.
func (c *copied) differs(m *history.Mailbox) string {
	var have, are []string
	fits := len(c.list) == len(m.Messages)
	for i, msg := range c.list {
		if fits && (msg.UID != 0 && msg.UID != m.Messages[i].UID || msg.flagged && !slices.Equal(msg.Flags, m.Messages[i].Flags)) {
			fits = false
		}
		have = append(have, inBrief(msg.Message))
	}
	if fits {
		return ""
	}
	for _, msg := range m.Messages {
		are = append(are, inBrief(msg))
	}
	return fmt.Sprintf("the client has [%s], and there are [%s]", strings.Join(have, ", "), strings.Join(are, ", "))
}

func inBrief(m history.Message) string {
	if m.UID == 0 {
		return "?"
	}
	return fmt.Sprintf("%d (%s)", m.UID, strings.Join(m.Flags, " "))
}
