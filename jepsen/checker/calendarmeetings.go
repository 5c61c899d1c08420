package checker

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// meeting is what is known of one request for the room. A time is forever until there is evidence.
type meeting struct {
	history.CalendarEvent
	request *history.Op
	answer  string        // of the room; "" if no copy was seen
	created time.Duration // it was created by then
	mayEnd  time.Duration // it was not cancelled before
	ended   time.Duration // it was cancelled by then
}

func (c *calendarCheck) noteBooking(op *history.Op) {
	m := &meeting{CalendarEvent: op.Calendar.Events[0], request: op, created: acknowledgedAt(op), mayEnd: forever, ended: forever}
	c.meetings[m.UID] = m
	for _, owner := range []string{op.Box, op.Dest, op.Value} {
		c.byCalendar[owner] = append(c.byCalendar[owner], m)
	}
}

func (c *calendarCheck) learnMeeting(v calendarView, m *meeting, e history.CalendarEvent) {
	m.created = min(m.created, v.Return)
	if m.request.Outcome == history.Fail {
		c.copies.add("refused, yet created", v.Return, "%s shows %s, which was refused: %s", v, m.UID, m.request.Error)
	}
	if e.Cancelled {
		return
	}
	if !slices.Equal(e.Days, m.Days) {
		c.copies.add("altered", v.Return, "%s shows %s on the days %v instead of %v", v, m.UID, e.Days, m.Days)
	}
	if v.Box == m.request.Value {
		e.Room = history.Accepted // the room keeps no meeting that it has declined
	}
	switch {
	case e.Room != history.Accepted && e.Room != history.Declined:
		c.rooms.add("not answered", v.Return, "%s shows %s without the room's answer", v, m.UID)
	case m.answer == "":
		m.answer = e.Room
	case m.answer != e.Room:
		c.rooms.add("answers differ", v.Return, "%s shows %s as %s, but another copy as %s", v, m.UID, e.Room, m.answer)
	}
}

// eachMeeting calls visit for the meetings that a read must show while they exist.
func (c *calendarCheck) eachMeeting(v calendarView, visit func(m *meeting, shown bool)) {
	for _, m := range c.byCalendar[v.Box] {
		if m.request.Invoke < v.Return && v.covers(m.CalendarEvent) && (v.Box != m.request.Value || m.answer == history.Accepted) {
			e, found := v.events[m.UID]
			visit(m, found && !e.Cancelled)
		}
	}
}

// learnRemovals notes when a cancellation with an unknown outcome was first seen.
func (c *calendarCheck) learnRemovals(v calendarView) {
	c.eachMeeting(v, func(m *meeting, shown bool) {
		if !shown && m.created < v.Invoke && m.mayEnd < v.Return {
			m.ended = min(m.ended, v.Return)
		}
	})
}

// checkMeetings verifies that the copies of a meeting appear and disappear together.
func (c *calendarCheck) checkMeetings(v calendarView) {
	c.eachMeeting(v, func(m *meeting, shown bool) {
		switch {
		case !shown && m.created < v.Invoke && v.Return < m.mayEnd:
			c.report(v, &c.copies, "copy missing", "lacks "+m.UID+", which existed at "+at(m.created))
		case shown && m.ended < v.Invoke:
			c.report(v, &c.copies, "copy left over", "shows "+m.UID+", which was cancelled at "+at(m.ended))
		}
	})
}

// checkRooms compares the room's answers to all requests for the same day.
func (c *calendarCheck) checkRooms() {
	uids, byDay := slices.Sorted(maps.Keys(c.meetings)), map[int][]*meeting{}
	for _, uid := range uids {
		for _, day := range c.meetings[uid].Days {
			byDay[day] = append(byDay[day], c.meetings[uid])
		}
	}
	for _, uid := range uids {
		m, contested := c.meetings[uid], false
		for _, day := range m.Days {
			for _, other := range byDay[day] {
				contested = contested || other != m && other.mayHoldRoom(m.request.Invoke, m.created)
				if m.UID < other.UID && m.heldRoomWith(other) {
					c.rooms.add("double booking", max(m.created, other.created), "%s and %s both hold the room on day %d", m.UID, other.UID, day)
				}
			}
		}
		if m.answer == history.Declined && !contested {
			c.rooms.add("declined while free", m.created, "the room declined %s, although nothing held it on the days %v", m.UID, m.Days)
		}
	}
}

// mayHoldRoom reports whether the meeting may have held the room at some moment between two times.
func (m *meeting) mayHoldRoom(from, to time.Duration) bool {
	return m.request.Outcome != history.Fail && m.answer != history.Declined && m.request.Invoke < to && from < m.ended
}

// heldRoomWith reports whether the room accepted both meetings, and neither can have been cancelled
// before the other was created.
func (m *meeting) heldRoomWith(other *meeting) bool {
	return m.answer == history.Accepted && other.answer == history.Accepted && other.created < m.mayEnd && m.created < other.mayEnd
}
