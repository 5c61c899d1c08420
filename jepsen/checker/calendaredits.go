package checker

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// editedEvent is an event to which clients append with If-Match. Each version must therefore be a
// prefix of every later one.
type editedEvent struct {
	history.CalendarEvent
	calendar string
	longest  []string        // the edits of the longest version
	known    []time.Duration // for each of them, when it was first acknowledged or seen
}

func (c *calendarCheck) noteEdit(op *history.Op) {
	e := op.Calendar.Events[0]
	if c.edited[e.UID] == nil {
		c.edited[e.UID] = &editedEvent{CalendarEvent: e, calendar: op.Box}
	}
	switch op.Outcome {
	case history.OK:
		c.learnVersion(op, c.edited[e.UID], e)
	case history.Fail:
		c.refusedEdits[e.Edits[len(e.Edits)-1]] = true
	}
}

// learnVersion notes a version that was acknowledged or seen.
func (c *calendarCheck) learnVersion(op *history.Op, e *editedEvent, version history.CalendarEvent) {
	for i, id := range version.Edits {
		if i == len(e.longest) {
			e.longest, e.known = append(e.longest, id), append(e.known, op.Return)
		}
		if e.longest[i] != id {
			c.edits.add("lost update", op.Return, "the edits %s and %s of %s both replaced version %d", e.longest[i], id, e.UID, i)
			return
		}
		e.known[i] = min(e.known[i], op.Return)
	}
}

// checkEdits verifies that a read shows all edits that were known when it started, and none that was
// refused.
func (c *calendarCheck) checkEdits(v calendarView) {
	for _, e := range v.Calendar.Events {
		if i := slices.IndexFunc(e.Edits, func(id string) bool { return c.refusedEdits[id] }); i >= 0 {
			c.edits.add("refused, yet applied", v.Return, "%s shows the refused edit %s of %s", v, e.Edits[i], e.UID)
		}
	}
	for _, e := range c.edited {
		if v.Box != e.calendar || !v.covers(e.CalendarEvent) {
			continue
		}
		if n := len(v.events[e.UID].Edits); n < len(e.known) && e.known[n] < v.Invoke {
			c.report(v, &c.edits, "old version", fmt.Sprintf("lacks the edit %s of %s, which was known at %s", e.longest[n], e.UID, at(e.known[n])))
		}
	}
}
