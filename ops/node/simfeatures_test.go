package node

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// This file holds the clients and the checks for bulk flag changes, calendars, recalls, legal holds
// and the archive.

// attempt runs a client's change on a node, and notes it in the history.
func (s *sim) attempt(n *simNode, what string, change func(*simProcess) error) simOutcome {
	began, err := time.Now(), errNotRunning
	answered := n.do(func(p *simProcess) { err = change(p) })
	outcome := outcomeOf(answered || err == errNotRunning, err)
	s.note(lineClient, "%s: %s: %s", n, what, describeOutcome(outcome, began, err))
	if outcome == refused && err != errNotRunning && !store.IsOutage(err) && !errors.Is(err, store.ErrNoSpace) && !errors.Is(err, store.ErrConflict) {
		s.violation("%s refused to %s, which no fault explains: %v", n, what, err)
	}
	return outcome
}

func (s *sim) attemptCommand(n *simNode, what string, c *storepb.Command) (res *storepb.Result, outcome simOutcome) {
	outcome = s.attempt(n, what, func(p *simProcess) (err error) { res, err = p.propose(c); return err })
	return res, outcome
}

// simRegister is a value that one client overwrites, each time with a new one.
type simRegister struct {
	written      int
	acknowledged string
	unknown      []string // these may take effect at any time
}

// write tries to store a new value.
func (s *sim) write(r *simRegister, try func(value string) simOutcome) {
	var value string
	s.ledger.locked(func() { r.written++; value = fmt.Sprint("value", r.written) })
	outcome := try(value)
	s.ledger.locked(func() {
		switch outcome {
		case acknowledged:
			r.acknowledged = value
		case unknown:
			r.unknown = append(r.unknown, value)
		}
	})
}

// checkRegister must be called by the register's client, or after it has ended.
func (p *simProcess) checkRegister(r *simRegister, what, value string) {
	p.s.ledger.locked(func() {
		if value != r.acknowledged && !slices.Contains(r.unknown, value) {
			p.violation("%s shows %q for %s, but %q was acknowledged", p.on, value, what, r.acknowledged)
		}
	})
}

// checkOn runs a check behind a read barrier.
func checkOn(n *simNode, check func(*simProcess)) {
	n.do(func(p *simProcess) {
		if p.replica.ReadBarrier(p.ctx) == nil {
			check(p)
		}
	})
}

func replaceKeywords(a *simAccount, lastUID store.UID, keyword string) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{Account: uint64(a.id), Mailbox: uint64(a.inbox),
		Uids: store.PackUIDs(store.UIDSet{{First: 1, Last: lastUID}}), Keywords: []string{keyword}}}}
}

// changeAllFlags gives all messages of an inbox one keyword, by a command that waits for admission.
func (s *sim) changeAllFlags(rng *rand.Rand, n *simNode) {
	const moreThanARunDelivers = 2000
	s.write(&s.ledger.flags, func(value string) simOutcome {
		l, last := s.ledger, store.UID(0)
		l.locked(func() {
			for at := range l.uids {
				if at.mailbox == l.users[0].inbox {
					last = max(last, at.uid)
				}
			}
		})
		_, outcome := s.attemptCommand(n, "flag all with "+value, replaceKeywords(&l.users[0], moreThanARunDelivers, value))
		if outcome == acknowledged {
			l.locked(func() { l.flaggedUpTo = last })
		}
		return outcome
	})
	checkOn(pick(rng, s.servers()...), (*simProcess).checkFlags)
}

// checkFlags allows only newer messages to lack the keyword.
func (p *simProcess) checkFlags() {
	v, a := p.machine.View(), &p.s.ledger.users[0]
	defer v.Close()
	unflagged, upTo := false, store.UID(0)
	p.s.ledger.locked(func() { upTo = p.s.ledger.flaggedUpTo })
	_ = v.Entries(a.id, a.inbox, 1, func(uid store.UID, e *storepb.Entry) bool { // checkContents reports a state that cannot be read
		if len(e.Keywords) == 0 && uid > upTo {
			unflagged = true
		} else if p.checkRegister(&p.s.ledger.flags, fmt.Sprint("UID ", uid), strings.Join(e.Keywords, " ")); unflagged {
			p.violation("%s has flagged UID %d, but not all before it", p.on, uid)
		}
		return true
	})
}

const simMeeting = "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:simulator\r\nBEGIN:VEVENT\r\nUID:meeting\r\nDTSTAMP:20000101T000000Z\r\n" +
	"DTSTART:20000301T090000Z\r\nSUMMARY:%s\r\nORGANIZER:mailto:%s\r\nATTENDEE:mailto:%s\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"

var meetingTitle = regexp.MustCompile(`value\d+`)

// changeMeeting renames a meeting of the first user, which the second attends.
func (s *sim) changeMeeting(rng *rand.Rand, n *simNode) {
	organizer, attendee := &s.ledger.users[0], &s.ledger.users[1]
	s.write(&s.ledger.meeting, func(title string) simOutcome {
		return s.attempt(n, "name the meeting "+title, func(p *simProcess) error {
			return p.calendars.Update(p.ctx, calservice.User{Account: organizer.id}, func(tx *calservice.Tx) error {
				c, err := tx.Calendar(calstore.Ref{Owner: organizer.id, ID: calstore.DefaultID})
				if err == nil {
					_, err = tx.Put(c, "meeting.ics", fmt.Appendf(nil, simMeeting, title, organizer.address, attendee.address), calservice.Options{})
				}
				return err
			})
		})
	})
	checkOn(pick(rng, s.servers()...), (*simProcess).checkMeeting)
}

// checkMeeting requires the same title in both calendars.
func (p *simProcess) checkMeeting() {
	v := p.machine.View()
	defer v.Close()
	first, err := p.meetingTitle(v, &p.s.ledger.users[0])
	second, otherErr := p.meetingTitle(v, &p.s.ledger.users[1])
	if err := errors.Join(err, otherErr); err != nil || first != second {
		p.violation("%s shows the meeting as %q to its organizer and as %q to its attendee (error %v)", p.on, first, second, err)
	}
	p.checkRegister(&p.s.ledger.meeting, "the meeting", first)
}

func (p *simProcess) meetingTitle(v *state.View, a *simAccount) (title string, err error) {
	home, err := p.calendars.Open(v, calservice.User{Account: a.id})
	if err != nil {
		return "", err
	}
	c, err := home.Calendar(calstore.Ref{Owner: a.id, ID: calstore.DefaultID})
	if err != nil {
		return "", err
	}
	err = home.Entries(c, func(e *calservice.Entry) (bool, error) {
		data, err := home.Data(c, e)
		title += string(meetingTitle.Find(data))
		return true, err
	})
	return title, err
}

func (c *simCopy) recallRefs() []*storepb.RecallRef {
	return []*storepb.RecallRef{{Account: uint64(c.account.id), Place: uint32(state.InMailbox), Container: uint64(c.at.mailbox), Number: uint32(c.at.uid)}}
}

// recallAndUndo takes a message out of its mailbox for longer than garbage collection needs, and then
// puts it back. It gets a new UID, so the clients do not change it again. Messages in the first user's
// inbox are left alone, because they would come back with an old keyword.
func (s *sim) recallAndUndo(rng *rand.Rand, n *simNode) {
	l := s.ledger
	m, c, _ := l.beginChange(rng)
	if m == nil {
		return
	}
	suitable := c.at.mailbox != l.users[0].inbox
	if l.locked(func() {
		if c.moving, c.expunging = suitable, false; suitable {
			c.absentUntil = math.MaxInt
		}
	}); !suitable {
		return
	}
	const recall, keepMs = 2, 24 * 3600 * 1000
	if _, outcome := s.attemptCommand(n, "recall "+m.name, &storepb.Command{Op: &storepb.Command_RecallMessages{
		RecallMessages: &storepb.RecallMessages{Recall: recall, Copies: c.recallRefs(), KeepMs: keepMs}}}); outcome != acknowledged {
		if outcome == refused {
			l.locked(func() { c.moving, c.absentUntil = false, 0 })
		}
		return
	}
	s.sleep(upTo(rng, 4*s.plan.limits.Collect))
	var res *storepb.Result
	outcome := refused
	for try := 0; try < 10 && outcome == refused && s.sleep(time.Second); try++ {
		res, outcome = s.attemptCommand(pick(rng, s.servers()...), "undo the recall of "+m.name, &storepb.Command{Op: &storepb.Command_EndRecall{
			EndRecall: &storepb.EndRecall{Recall: recall, Copies: c.recallRefs(), Restore: true}}})
	}
	if outcome != acknowledged {
		return
	}
	if l.locked(func() { c.absentUntil = l.tick() }); res.Count != 1 {
		s.violation("lost: the undo of the recall of %s restored %d messages", m, res.Count)
	}
}

// placeHold places one legal hold on the second user.
func (s *sim) placeHold(_ *rand.Rand, n *simNode) {
	l, tried := s.ledger, false
	if l.locked(func() { tried = l.holdTriedAt > 0 }); tried {
		return
	}
	l.locked(func() { l.holdTriedAt = l.tick() })
	_, outcome := s.attemptCommand(n, "place a legal hold", &storepb.Command{Op: &storepb.Command_PutLegalHold{
		PutLegalHold: &storepb.PutLegalHold{Create: true, Hold: &storepb.LegalHold{Name: "case", Accounts: []uint64{uint64(l.users[1].id)}}}}})
	l.locked(func() {
		if l.holdPlaced = outcome == acknowledged; outcome == refused {
			l.holdTriedAt = 0
		}
	})
}

// mayKeep reports whether a body may outlast its copies. It needs the ledger's mutex.
func (s *sim) mayKeep(m *simMessage) bool {
	l := s.ledger
	return m.kept || l.holdTriedAt > 0 && slices.ContainsFunc(m.copies, func(c *simCopy) bool { return c.account == &l.users[1] && c.expungedAt > l.holdTriedAt })
}

// checkFeatures runs on every node when the clients have ended.
func (p *simProcess) checkFeatures() {
	p.checkFlags()
	p.checkMeeting()
	archived, v := map[string]int{}, p.machine.View()
	defer v.Close()
	if err := v.ArchiveEntries(0, func(e *storepb.ArchiveEntry) bool { archived[e.Content.GetQueueId()]++; return true }); err != nil {
		p.violation("%s cannot read the archive: %v", p.on, err)
	}
	p.s.ledger.locked(func() {
		for _, m := range p.s.ledger.messages {
			switch times := archived[m.name]; {
			case times > 1, times == 1 && m.outcome == refused, times == 0 && m.outcome == acknowledged && p.s.plan.load.Archive:
				p.violation("%s has %s, which was %s, %d times in the archive", p.on, m, m.outcome, times)
			case m.wanted() && !p.isLive(m.body):
				p.violation("lost: %s no longer refers to the body of %s, which must be kept", p.on, m)
			}
		}
	})
}
