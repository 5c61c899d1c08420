package imapd

import (
	"slices"
	"strconv"
	"strings"
)

// cachedBox is what a client knows of a mailbox.
type cachedBox struct {
	id       int // the model's
	readOnly bool
	validity uint64
	highest  uint64 // it could go on from there after a break (RFC 7162 §6)
	flags    bool   // but for expunges, of which the server need not think where QRESYNC was not enabled
	keywords []string
	mail     []cachedMail // by sequence number
}

// cachedMail is a message; zero is not known yet.
type cachedMail struct {
	uid    uint32
	flags  []string // sorted, without \Recent
	asOf   uint64   // the mod-sequence that the flags were told with; 0: none
	modseq uint64
	date   string
	size   uint64
}

func (b *cachedBox) clone() *cachedBox {
	c := *b
	c.mail = slices.Clone(b.mail)
	return &c
}

// seqOf is a message's sequence number, 0 if it is not known.
func (b *cachedBox) seqOf(uid uint32) int {
	return 1 + slices.IndexFunc(b.mail, func(m cachedMail) bool { return m.uid == uid })
}

func (b *cachedBox) uids() (uids []uint32) {
	for _, m := range b.mail {
		uids = append(uids, m.uid)
	}
	return uids
}

// selected is the mailbox that responses are about.
func (c *mailClient) selected() *cachedBox {
	if c.box == nil {
		fail("news of messages, and no mailbox is selected")
	}
	return c.box
}

// untagged takes in a response.
func (c *mailClient) untagged(s string) {
	verb, rest, _ := strings.Cut(s, " ")
	if n, err := strconv.Atoi(verb); err == nil {
		c.numbered(n, rest)
		return
	}
	switch verb {
	case "OK", "NO", "BAD", "BYE":
		c.told(s)
	case "FLAGS":
		c.selected().keywords = parseWords(rest)[0].words()
	case "LIST", "LSUB":
		w := parseWords(rest)
		name := c.named(w[2].text)
		if _, again := c.now.lists[name]; again {
			fail("%s names %q twice", verb, name)
		}
		c.now.lists[name] = w[0].words()
	case "STATUS":
		c.counted(parseWords(rest))
	case "SEARCH":
		c.foundNumbers(parseWords(rest))
	case "ESEARCH":
		c.foundExtended(parseWords(rest))
	case "VANISHED":
		c.vanished(parseWords(rest))
	case "ENABLED", "CAPABILITY":
	default:
		fail("an unknown response")
	}
}

// told takes in an untagged status response.
func (c *mailClient) told(s string) {
	status, code, _ := statusOf(s)
	name, value, _ := strings.Cut(code, " ")
	c.now.codes[name] = value
	switch {
	case status == "BYE":
		c.now.codes["BYE"] = code
	case name == "CLOSED": // RFC 7162 §3.2.11: what follows is about the new one
		if c.opening == nil {
			fail("CLOSED without a SELECT")
		}
		c.box, c.opening = c.opening, nil
	case name == "UIDVALIDITY":
		c.selected().validity = respWord{text: value}.numeral()
	}
}

// numbered takes in a response that begins with a number.
func (c *mailClient) numbered(n int, rest string) {
	box := c.selected()
	verb, rest, _ := strings.Cut(rest, " ")
	switch verb {
	case "EXISTS":
		if n < len(box.mail) {
			fail("EXISTS takes messages away")
		}
		box.mail = append(box.mail, make([]cachedMail, n-len(box.mail))...)
	case "RECENT":
		if c.rev2 || n > len(box.mail) {
			fail("RECENT has no place here")
		}
	case "EXPUNGE":
		if c.qresync || c.now.still || n < 1 || n > len(box.mail) {
			fail("EXPUNGE has no place here")
		}
		box.mail = slices.Delete(box.mail, n-1, n)
	case "FETCH":
		if n < 1 || n > len(box.mail) {
			fail("FETCH of a message that is not there")
		}
		c.fetched(box, &box.mail[n-1], parseWords(rest)[0].list)
	default:
		fail("an unknown response")
	}
}

// vanished: RFC 7162 §3.2.10.
func (c *mailClient) vanished(w []respWord) {
	box := c.selected()
	if w[0].isList {
		c.now.earlier = append(c.now.earlier, parseSet(w[1].text)...)
		return
	}
	if !c.qresync || c.now.still {
		fail("VANISHED has no place here")
	}
	for _, uid := range parseSet(w[0].text) {
		at := box.placeOf(uid)
		if at < 0 {
			fail("UID %d vanished, which was not there", uid)
		}
		if box.mail[at].uid == 0 {
			c.now.revealed = append(c.now.revealed, uid)
		}
		box.mail = slices.Delete(box.mail, at, at+1)
	}
}

// placeOf is where a message stands, or might: of those that were announced a moment ago the client does not know the UIDs yet. Below 0: nowhere.
func (b *cachedBox) placeOf(uid uint32) int {
	unknown := -1
	for i, m := range b.mail {
		switch {
		case m.uid == uid:
			return i
		case m.uid > uid:
			return unknown
		case m.uid == 0 && unknown < 0:
			unknown = i
		case m.uid != 0:
			unknown = -1
		}
	}
	return unknown
}

// fetched takes in a FETCH response.
func (c *mailClient) fetched(box *cachedBox, m *cachedMail, list []respWord) {
	items := map[string]respWord{}
	for i := 0; i+1 < len(list); i += 2 {
		if _, twice := items[list[i].text]; twice {
			fail("FETCH says %s twice", list[i].text)
		}
		items[list[i].text] = list[i+1]
	}
	if uid, said := items["UID"]; said {
		if n := uint32(uid.numeral()); m.uid == 0 {
			m.uid = n
		} else if m.uid != n {
			fail("the message has UID %d, not %d", m.uid, n)
		}
	}
	_, hasUID := items["UID"]
	modseq, hasModSeq := items["MODSEQ"]
	if c.condStore && !strings.HasSuffix(c.now.verb, "FETCH") && !(hasUID && hasModSeq) {
		fail("RFC 7162 §3.2.4: UID and MODSEQ belong into each such response")
	}
	was := m.modseq
	if hasModSeq {
		if m.modseq = modseq.only(); m.modseq < was {
			fail("the mod-sequence of UID %d goes back from %d", m.uid, was)
		}
		c.now.modseq = max(c.now.modseq, m.modseq)
	}
	if flags, said := items["FLAGS"]; said {
		now := c.flagsIn(box, flags.words())
		if hasModSeq && m.asOf == m.modseq && !slices.Equal(now, m.flags) {
			fail("the flags of UID %d were %q, and its mod-sequence is the same", m.uid, m.flags)
		}
		if m.flags, m.asOf = now, 0; hasModSeq {
			m.asOf = m.modseq
		}
	}
	if date, said := items["INTERNALDATE"]; said {
		m.date = date.text
	}
	if size, said := items["RFC822.SIZE"]; said {
		m.size = size.numeral()
	}
	if c.now.items[m.uid] == nil {
		c.now.items[m.uid] = map[string]respWord{}
	}
	for name, value := range items {
		c.now.items[m.uid][name] = value
	}
}

// flagsIn are flags as the cache has them.
func (c *mailClient) flagsIn(box *cachedBox, flags []string) []string {
	now := []string{}
	for _, f := range flags {
		switch {
		case f == `\Recent`:
			if c.rev2 {
				fail(`IMAP4rev2 knows no \Recent`)
			}
			continue
		case !hasWord(box.keywords, f): // RFC 9051 §7.3.5
			fail("FLAGS did not list %s", f)
		case hasWord(now, f):
			fail("%s is there twice", f)
		}
		now = append(now, f)
	}
	slices.Sort(now)
	return now
}

func (c *mailClient) counted(w []respWord) {
	counts := map[string]uint64{}
	for i := 0; i+1 < len(w[1].list); i += 2 {
		counts[w[1].list[i].text] = w[1].list[i+1].numeral()
	}
	c.now.counts[c.named(w[0].text)] = counts
}

func (c *mailClient) foundNumbers(w []respWord) {
	if c.rev2 {
		fail("RFC 9051 §6.4.4: ESEARCH is the answer")
	}
	c.now.found = []uint32{}
	for _, x := range w {
		if !x.isList {
			c.now.found = append(c.now.found, uint32(x.numeral()))
		}
	}
}

func (c *mailClient) foundExtended(w []respWord) {
	if got := w[0].words(); got[1] != c.now.tag {
		fail("ESEARCH is for %q", got)
	}
	w = w[1:]
	uid := len(w) > 0 && w[0].text == "UID"
	if uid {
		w = w[1:]
	}
	if uid != strings.HasPrefix(c.now.verb, "UID ") {
		fail("ESEARCH and UID")
	}
	c.now.found, c.now.searched = []uint32{}, map[string]string{}
	for i := 0; i+1 < len(w); i += 2 {
		c.now.searched[w[i].text] = w[i+1].text
	}
	if all := c.now.searched["ALL"]; all != "" {
		c.now.found = parseSet(all)
	}
}
