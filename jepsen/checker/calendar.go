package checker

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// Calendars runs the four checkers of the workload "calendar": "rooms", "meetings", "event edits" and
// "calendar sync".
//
// A change is known from the moment when it is acknowledged or a read of any calendar has shown it.
// Every read that starts later must show it. A change with an unknown outcome need not appear until
// it is known in that way.
func Calendars(h *history.History) []Result {
	c := &calendarCheck{meetings: map[string]*meeting{}, byCalendar: map[string][]*meeting{}, edited: map[string]*editedEvent{}, refusedEdits: map[string]bool{}}
	for i := range h.Ops {
		c.noteWrite(&h.Ops[i])
	}
	eachView(h, c.learn)
	eachView(h, c.learnRemovals)
	eachView(h, c.checkMeetings)
	eachView(h, c.checkEdits)
	c.checkRooms()
	syncs := c.checkTokens(h)

	answers, edits := map[string]int{}, 0
	for _, m := range c.meetings {
		if m.answer != "" {
			answers[strings.ToLower(m.answer)]++
		}
	}
	for _, e := range c.edited {
		edits += len(e.longest)
	}
	result := func(f *findings, name string, looked int, untested string, counts map[string]int) Result {
		if looked > 0 || !slices.Contains(h.Run.Workload, "calendar") {
			untested = ""
		}
		return f.result(name, looked, untested, counts)
	}
	return []Result{
		result(&c.rooms, "rooms", answers["accepted"], "the room accepted no meeting", answers),
		result(&c.copies, "meetings", len(c.meetings), "no meeting was requested", map[string]int{"requested": len(c.meetings)}),
		result(&c.edits, "event edits", edits, "no edit took effect", map[string]int{"applied": edits, "refused": len(c.refusedEdits)}),
		result(&c.syncs, "calendar sync", syncs, "no sync with a token succeeded", map[string]int{"syncs": syncs}),
	}
}

type calendarCheck struct {
	meetings     map[string]*meeting     // by UID
	byCalendar   map[string][]*meeting   // by the address of each participant
	edited       map[string]*editedEvent // by UID
	refusedEdits map[string]bool

	rooms, copies, edits, syncs findings
}

func (c *calendarCheck) noteWrite(op *history.Op) {
	switch op.Kind {
	case history.Book:
		c.noteBooking(op)
	case history.Cancel:
		if m := c.meetings[op.ID]; m != nil && op.Outcome != history.Fail {
			m.mayEnd, m.ended = min(m.mayEnd, op.Invoke), min(m.ended, acknowledgedAt(op))
		}
	case history.Edit:
		c.noteEdit(op)
	}
}

func acknowledgedAt(op *history.Op) time.Duration {
	if op.Outcome == history.OK {
		return op.Return
	}
	return forever
}

// learn notes what the events that a read has returned prove.
func (c *calendarCheck) learn(v calendarView) {
	for _, e := range v.Calendar.Events {
		if m := c.meetings[e.UID]; m != nil {
			c.learnMeeting(v, m, e)
		} else if edited := c.edited[e.UID]; edited != nil {
			c.learnVersion(v.Op, edited, e)
		} else {
			c.copies.add("never created", v.Return, "%s shows %q, which no client created", v, e.UID)
		}
	}
}

// report records that a read does not show what is known. For a copy that is kept with a token, the
// cause is a change that the server did not report.
func (c *calendarCheck) report(v calendarView, f *findings, kind, text string) {
	if v.Kind == history.Sync && !v.Calendar.First {
		f, kind = &c.syncs, "change not reported"
	}
	f.add(kind, v.Return, "%s %s", v, text)
}

// checkTokens reports refused tokens, and counts the accepted ones.
func (c *calendarCheck) checkTokens(h *history.History) (accepted int) {
	refusals := map[copyKey]int{}
	for _, op := range h.Ops {
		key := copyKey{op.Process, op.Box}
		switch {
		case op.Kind != history.Sync:
		case op.Outcome == history.OK && !op.Calendar.First:
			accepted++
		case strings.HasPrefix(op.Error, history.TokenRefused):
			if refusals[key]++; refusals[key] > recoveries(h, op.Return) {
				c.syncs.add("token refused", op.Return, "%s refused a sync token for the calendar of %s", op.Node, op.Box)
			}
		}
	}
	return accepted
}

// calendarView is what a client knows of a calendar after a successful read.
type calendarView struct {
	*history.Op
	events map[string]history.CalendarEvent // by UID; after a Sync, the client's whole copy
}

func (v calendarView) String() string {
	return "a " + string(v.Kind) + " of the calendar of " + v.Box + " at " + v.Node + " from " + at(v.Invoke)
}

// covers reports whether the read had to return an event, if that exists.
func (v calendarView) covers(e history.CalendarEvent) bool {
	if v.Kind == history.Fetch {
		return v.ID == e.UID
	}
	return v.Calendar.Day == 0 || slices.Contains(e.Days, v.Calendar.Day)
}

type copyKey struct {
	process  int
	calendar string
}

// eachView calls visit for each successful read, in the order of their returns.
func eachView(h *history.History, visit func(calendarView)) {
	copies := map[copyKey]map[string]history.CalendarEvent{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK || op.Kind != history.Fetch && op.Kind != history.Query && op.Kind != history.Sync {
			continue
		}
		events := map[string]history.CalendarEvent{}
		if key := (copyKey{op.Process, op.Box}); op.Kind == history.Sync {
			if !op.Calendar.First && copies[key] != nil {
				events = copies[key]
			}
			copies[key] = events
		}
		for _, uid := range op.Calendar.Removed {
			delete(events, uid)
		}
		for _, e := range op.Calendar.Events {
			events[e.UID] = e
		}
		visit(calendarView{op, events})
	}
}
