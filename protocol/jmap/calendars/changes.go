package calendars

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store/calstore"
)

// changeBytes is the memory for one change while they are listed.
const changeBytes = 600

// change is the last thing that happened to a record.
type change struct {
	cursor
	isNew, isGone bool
}

// history is what happened in the user's calendars after a state.
type history struct {
	*overview
	since   position
	now     string
	isNew   map[calstore.Ref]bool // the calendars that the state does not cover
	changes map[string]change     // of events, by id
}

func errUnknownState() error {
	return jmap.Fail("cannotCalculateChanges", "the changes since this state are not known: read everything again")
}

func (x *session) history(typeName, sinceState string) (*history, error) {
	v, err := x.overview()
	if err != nil {
		return nil, err
	}
	since, ok := parseState(sinceState)
	if !ok || since.revision > v.stateOf(typeName, v.calendars).revision {
		return nil, errUnknownState()
	}
	h := &history{overview: v, since: since, now: v.state(typeName), isNew: map[calstore.Ref]bool{}, changes: map[string]change{}}
	var known []*calservice.Calendar
	for _, c := range v.calendars {
		list, err := x.home.Changes(c, since.revision)
		if h.isNew[c.Ref] = errors.Is(err, calstore.ErrChangesUnknown); h.isNew[c.Ref] {
			list, err = x.allAsChanges(c)
		} else {
			known = append(known, c)
		}
		if err := cmp.Or(err, x.call.Memory().Grow(changeBytes*int64(len(list)))); err != nil {
			return nil, err
		}
		h.add(c, list)
	}
	// A calendar without a history is new, unless the state's digest has it: then its history is lost.
	if v.stateOf(typeName, known).scope != since.scope {
		return nil, errUnknownState()
	}
	return h, nil
}

func (x *session) allAsChanges(c *calservice.Calendar) (list []calstore.Change, err error) {
	err = x.home.Entries(c, func(e *calservice.Entry) (bool, error) {
		list = append(list, calstore.Change{Entry: e})
		return true, nil
	})
	return list, err
}

// add merges by id, so that a move between calendars is an update.
func (h *history) add(c *calservice.Calendar, list []calstore.Change) {
	for _, e := range list {
		if e.Type != "" && e.Type != calendar.Event {
			continue
		}
		id := EventID(c.Owner, e.Entry)
		earlier, isListed := h.changes[id]
		h.changes[id] = change{cursor{max(e.Revision, earlier.revision), id}, e.Created > h.since.revision, e.Deleted && (!isListed || earlier.isGone)}
	}
}

func (x *session) eventChanges(args *jmap.ChangesArgs) (*jmap.ChangesResult, error) {
	h, err := x.history("CalendarEvent", args.SinceState)
	if err != nil {
		return nil, err
	}
	return h.answer(args, slices.Collect(maps.Values(h.changes))), nil
}

// calendarChanges also reports a calendar when only its events have changed.
func (x *session) calendarChanges(args *jmap.ChangesArgs) (*jmap.ChangesResult, error) {
	h, err := x.history("Calendar", args.SinceState)
	if err != nil {
		return nil, err
	}
	var list []change
	for _, c := range h.calendars {
		revision := c.Revision
		if c.Level < calstore.Owner {
			revision = max(revision, h.ownRevision)
		}
		if revision > h.since.revision && c.Takes(calendar.Event) {
			list = append(list, change{cursor: cursor{revision, calendarID(c.Ref)}, isNew: h.isNew[c.Ref]})
		}
	}
	return h.answer(args, list), nil
}

func (a cursor) compare(b cursor) int {
	return cmp.Or(cmp.Compare(a.revision, b.revision), cmp.Compare(a.id, b.id))
}

func (h *history) answer(args *jmap.ChangesArgs, list []change) *jmap.ChangesResult {
	list = slices.DeleteFunc(list, func(c change) bool {
		// An earlier page may have reported the creation of a record that is gone now.
		return c.compare(h.since.after) <= 0 || c.isNew && c.isGone && h.since.after.id == ""
	})
	slices.SortFunc(list, func(a, b change) int { return a.compare(b.cursor) })
	res := &jmap.ChangesResult{AccountID: args.AccountID, OldState: args.SinceState, NewState: h.now, HasMoreChanges: len(list) > args.Max()}
	if res.HasMoreChanges {
		list = list[:args.Max()]
		res.NewState = position{h.since.scope, h.since.revision, list[len(list)-1].cursor}.String()
	}
	for _, c := range list {
		switch {
		case c.isGone:
			res.Destroyed = append(res.Destroyed, c.id)
		case c.isNew:
			res.Created = append(res.Created, c.id)
		default:
			res.Updated = append(res.Updated, c.id)
		}
	}
	return res
}

// unchanged answers a /changes for a type that has no history.
func unchanged(args *jmap.ChangesArgs, state string) (*jmap.ChangesResult, error) {
	if args.SinceState != state {
		return nil, errUnknownState()
	}
	return &jmap.ChangesResult{AccountID: args.AccountID, OldState: state, NewState: state}, nil
}
