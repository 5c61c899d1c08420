package workload

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/history"
)

const (
	// bookingsPerDay is after how many requests the contested days move on, so that free days remain.
	bookingsPerDay = 2
	// editsPerEvent is after how many attempts the clients turn to a new event, which bounds its size.
	editsPerEvent = 30
)

// planner is a process of the workload "calendar".
type planner struct {
	*proc
	w       *calendarLoad
	clients map[Account]*client.CalDAV
	copies  map[calendarOf]*calendarCopy

	hasBooked bool
}

// calendarCopy is what a client remembers between two synchronizations.
type calendarCopy struct {
	token string
	uids  map[string]string // by path
}

func (w *calendarLoad) newPlanner(env *Env, process int) *planner {
	return &planner{proc: newProc(env, w.Name(), process), w: w, clients: map[Account]*client.CalDAV{}, copies: map[calendarOf]*calendarCopy{}}
}

func (p *planner) clientOf(a Account) *client.CalDAV {
	if p.clients[a] == nil {
		p.clients[a] = client.NewCalDAV(p.env.options(), a.Address, a.Password)
	}
	return p.clients[a]
}

func (p *planner) closeClients() {
	for _, c := range p.clients {
		c.Close()
	}
}

func (p *planner) start(kind history.Kind, n client.Node, c calendarOf, events ...history.CalendarEvent) history.Op {
	op := p.startOperation(kind, n.Name)
	op.Box, op.Calendar = c.owner, &history.Calendar{Events: events}
	return op
}

// step writes at the process's node, and then synchronizes a calendar at another.
func (p *planner) step(ctx context.Context) error {
	n, err := p.node()
	if err != nil {
		return err
	}
	write := p.edit
	if !p.hasBooked || p.rng.IntN(3) == 0 { // even a short run begins with a race for the room
		write = p.book
	}
	err = write(ctx, n)
	if other, noNode := p.other(n.Name); noNode == nil {
		_ = p.sync(ctx, other, p.w.calendars[p.rng.IntN(len(p.w.calendars))]) // recorded; it says nothing about the own node
	}
	return err
}

// book asks for the room, and sometimes cancels the meeting again. It looks at the copies after
// each request, above all if the outcome is unknown.
func (p *planner) book(ctx context.Context, n client.Node) error {
	i := p.rng.IntN(organizers)
	organizer, attendee, room := p.w.calendars[i], p.w.calendars[(i+1)%organizers], p.w.room()
	first := 1 + int(p.w.bookings.Add(1))/bookingsPerDay + p.rng.IntN(2)
	e := history.CalendarEvent{UID: p.newID(), Days: []int{first}}
	if p.rng.IntN(3) == 0 {
		e.Days = evenDays(first, 1+p.rng.IntN(3), 3)
	}
	dav, path := p.clientOf(organizer.reader), organizer.path+e.UID+".ics"
	look := func(err error) error {
		if client.Outcome(err) != history.Fail {
			p.lookAt(ctx, e.Days[p.rng.IntN(len(e.Days))], organizer, attendee, room)
		}
		return err
	}

	op := p.start(history.Book, n, organizer, e)
	op.ID, op.Dest, op.Value = e.UID, attendee.owner, room.owner
	err := look(p.recordOutcome(op, dav.Put(ctx, n, path, "", formatEvent(e, p.rng.IntN(60), "ORGANIZER:mailto:"+organizer.owner,
		"ATTENDEE;RSVP=TRUE:mailto:"+attendee.owner, "ATTENDEE;CUTYPE=ROOM;RSVP=TRUE:mailto:"+room.owner))))
	p.hasBooked = p.hasBooked || err == nil
	if err != nil || p.rng.IntN(4) > 0 {
		return err
	}
	op = p.start(history.Cancel, n, organizer)
	op.ID = e.UID
	return look(p.recordOutcome(op, dav.Delete(ctx, n, path)))
}

// lookAt queries a day of the calendars, in any order and at any nodes, until a query fails.
func (p *planner) lookAt(ctx context.Context, day int, calendars ...calendarOf) {
	for _, i := range p.rng.Perm(len(calendars)) {
		if n, err := p.other(""); err != nil || p.query(ctx, n, calendars[i], day) != nil {
			return
		}
	}
}

// edit appends an id to the event that all processes edit. Losing the race is not an error.
func (p *planner) edit(ctx context.Context, n client.Node) error {
	c := p.w.managers()
	e := history.CalendarEvent{UID: fmt.Sprint("edited-", p.w.edits.Add(1)/editsPerEvent), Days: []int{1}}
	dav, path := p.clientOf(c.reader), c.path+e.UID+".ics"

	op := p.start(history.Fetch, n, c)
	op.ID = e.UID
	data, etag, err := dav.Get(ctx, n, path)
	if err == nil {
		e = parseEvent(data, "")
		op.Calendar.Events = []history.CalendarEvent{e}
	} else if client.IsDAVStatus(err, http.StatusNotFound) {
		err = nil
	}
	if p.recordOutcome(op, err) != nil {
		return err
	}

	e.Edits = append(e.Edits, p.newID())
	op = p.start(history.Edit, n, c, e)
	err = p.recordOutcome(op, dav.Put(ctx, n, path, etag, formatEvent(e, 0)))
	if client.IsDAVStatus(err, http.StatusPreconditionFailed) {
		return nil
	}
	return err
}

// query reads one day of a calendar, or all days if day is 0.
func (p *planner) query(ctx context.Context, n client.Node, c calendarOf, day int) error {
	var from, to time.Time
	if day > 0 {
		from, to = startOfDay(day), startOfDay(day+1)
	}
	op := p.start(history.Query, n, c)
	op.Calendar.Day = day
	objects, err := p.clientOf(c.reader).Query(ctx, n, c.path, from, to)
	for _, data := range objects {
		op.Calendar.Events = append(op.Calendar.Events, parseEvent(data, p.w.room().owner))
	}
	return p.recordOutcome(op, err)
}

// sync updates the process's copy of a calendar. After a refused token it starts a new copy.
func (p *planner) sync(ctx context.Context, n client.Node, c calendarOf) error {
	own := cmp.Or(p.copies[c], &calendarCopy{uids: map[string]string{}})
	op := p.start(history.Sync, n, c)
	op.Calendar.First = own.token == ""
	changed, token, err := p.clientOf(c.reader).Sync(ctx, n, c.path, own.token)
	if err != nil {
		if strings.HasPrefix(err.Error(), history.TokenRefused) {
			delete(p.copies, c)
		}
		return p.recordOutcome(op, err)
	}
	for path, data := range changed {
		if data != "" {
			e := parseEvent(data, p.w.room().owner)
			op.Calendar.Events, own.uids[path] = append(op.Calendar.Events, e), e.UID
		} else if uid, known := own.uids[path]; known {
			op.Calendar.Removed = append(op.Calendar.Removed, uid)
			delete(own.uids, path)
		}
	}
	own.token, p.copies[c] = token, own
	return p.recordOutcome(op, nil)
}
