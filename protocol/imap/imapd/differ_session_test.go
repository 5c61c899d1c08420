package imapd

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
)

// How clients come to a mailbox, leave it and come back.

// open selects a mailbox. extra are parameters.
func (r *mailRun) open(c *mailClient, verb, name, extra string) {
	opening := &cachedBox{readOnly: verb == "EXAMINE"}
	if c.box == nil {
		c.box = opening
	} else {
		c.opening = opening
	}
	answer := c.do(verb, c.mailbox(name)+extra)
	b := r.now.named(name)
	if answer.ok() != (b != nil) || c.opening != nil {
		fail("%s is answered %s [%s]", verb, answer.status, answer.code)
	}
	if b == nil {
		c.box = nil
		r.after(c)
		return
	}
	c.box.id = b.id
	r.valid(b.id, c.box.validity)
	for code, want := range map[string]uint64{"UIDNEXT": uint64(b.next), "HIGHESTMODSEQ": b.modseq} {
		if got := (respWord{text: answer.codes[code]}).numeral(); got != want {
			fail("%s of %s is %d, and should be %d", code, name, got, want)
		}
	}
	if want := map[bool]string{true: "READ-ONLY", false: "READ-WRITE"}[c.box.readOnly]; answer.code != want {
		fail("%s is answered [%s]", verb, answer.code)
	}
	if extra == "" {
		r.after(c)
	}
}

func (r *mailRun) visit(c *mailClient, rnd *rand.Rand) {
	r.open(c, oneOf(rnd, "SELECT", "EXAMINE"), r.someName(rnd, true), "")
}

// leave is CLOSE and UNSELECT (RFC 9051 §6.4.1, §6.4.2).
func (r *mailRun) leave(c *mailClient, rnd *rand.Rand) {
	box, verb := r.mailboxFor(c, rnd, false), oneOf(rnd, "CLOSE", "UNSELECT")
	known, b := r.knownTo(c).byID(box.id), r.now.byID(box.id)
	answer := c.do(verb)
	done(answer, true)
	if b != nil && verb == "CLOSE" && !box.readOnly { // of what other nodes marked meanwhile this one need not know
		marked := known.deleted(func(uint32) bool { return true })
		b.expunge(b.deleted(func(uid uint32) bool { return slices.Contains(marked, uid) }))
	}
	if answer.ok() {
		c.box = nil
	}
	r.after(c)
}

// reconnect is a line that breaks.
func (r *mailRun) reconnect(c *mailClient, _ *rand.Rand) {
	_ = c.conn.Close()
	c.connect()
}

// idle lets others do something while a client waits for news (RFC 9051 §6.3.13).
func (r *mailRun) idle(c *mailClient, rnd *rand.Rand) {
	c.begin("IDLE")
	if c.await() {
		for range 1 + rnd.IntN(2) {
			if other := oneOf(rnd, r.clients...); other != c && !r.inStep {
				oneOf(rnd, (*mailRun).store, (*mailRun).append, (*mailRun).expunge, (*mailRun).copy, (*mailRun).delete)(r, other, rnd)
			}
		}
		r.catchUp(c.node)
		c.send("DONE")
		c.finish()
	}
	r.after(c)
}

// changes asks what became of messages since some time (RFC 7162 §3.2.6).
func (r *mailRun) changes(c *mailClient, rnd *rand.Rand) {
	box := r.mailboxFor(c, rnd, false)
	b := r.knownTo(c).byID(box.id)
	if !c.qresync || b == nil {
		return
	}
	since, counted := 1+uint64(rnd.IntN(int(b.modseq))), box.uids()
	answer := c.do("UID FETCH", fmt.Sprintf("1:* (FLAGS) (CHANGEDSINCE %d VANISHED)", since))
	b.shown(answer, counted, "FLAGS", since)
	for _, uid := range answer.revealed { // the client counted these messages without knowing their UIDs
		if i := slices.Index(counted, 0); i >= 0 {
			counted[i] = uid
		}
	}
	var want []uint32
	for _, m := range b.gone {
		if m.modseq > since && !slices.Contains(counted, m.uid) { // the others are told without EARLIER
			want = append(want, m.uid)
		}
	}
	slices.Sort(want)
	if !slices.Equal(answer.earlier, want) {
		fail("UIDs %v went since %d, and %v are told", want, since, answer.earlier)
	}
	r.after(c)
}

// resync comes back to a mailbox with what a client knew when its line broke (RFC 7162 §3.2.5, §6).
func (r *mailRun) resync(c *mailClient, rnd *rand.Rand) {
	if !c.condStore || len(r.breaks) == 0 {
		return
	}
	former := oneOf(rnd, r.breaks...)
	b := r.now.byID(former.id)
	if b == nil {
		return
	}
	if !c.qresync || former.flags {
		r.resyncFlags(c, former, b.name)
		return
	}
	more := ""
	if last := len(former.mail) - 1; last >= 0 {
		known := fmt.Sprintf(" 1:%d", former.mail[last].uid)
		var seqs, uids []uint32
		for _, uid := range some(rnd, former.uids()) {
			seqs, uids = append(seqs, uint32(former.seqOf(uid))), append(uids, uid)
		}
		more = oneOf(rnd, "", known, known+fmt.Sprintf(" (%v %v)", imap.SetOf(seqs...), imap.SetOf(uids...)))
	}
	r.open(c, oneOf(rnd, "SELECT", "EXAMINE"), b.name, fmt.Sprintf(" (QRESYNC (%d %d%s))", former.validity, former.highest, more))
	c.box.merge(former, c.now.earlier)
	r.after(c)
}

// resyncFlags does it without QRESYNC: the client asks for flags that changed, and which messages are left (RFC 7162 §6).
func (r *mailRun) resyncFlags(c *mailClient, former *cachedBox, name string) {
	r.open(c, "SELECT", name, " (CONDSTORE)")
	c.must(c.do("UID FETCH", fmt.Sprintf("1:* (FLAGS) (CHANGEDSINCE %d)", former.highest)))
	c.must(c.do("UID SEARCH", "ALL"))
	there := c.now.found
	c.box.merge(former, slices.DeleteFunc(former.uids(), func(uid uint32) bool { return slices.Contains(there, uid) }))
	r.after(c)
}

// merge puts together what was known before and what has been told since. New messages come last, and may not be known yet.
func (b *cachedBox) merge(former *cachedBox, vanished []uint32) {
	var all []cachedMail
	for _, m := range former.mail {
		if slices.Contains(vanished, m.uid) {
			continue
		}
		if seq := b.seqOf(m.uid); seq > 0 {
			now := b.mail[seq-1]
			m.flags, m.asOf, m.modseq = now.flags, now.asOf, now.modseq
		}
		all = append(all, m)
	}
	for _, m := range b.mail {
		if m.uid > 0 && former.seqOf(m.uid) == 0 {
			all = append(all, m)
		}
	}
	if len(all) > len(b.mail) {
		fail("there are %d messages, and the client knows %d", len(b.mail), len(all))
	}
	for i, m := range b.mail {
		if i < len(all) && m.uid != 0 && all[i].uid != m.uid {
			fail("the client does not know that message %d has UID %d: it knows %v", i+1, m.uid, all)
		}
	}
	copy(b.mail, all)
}
