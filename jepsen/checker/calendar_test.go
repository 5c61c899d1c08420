package checker

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

func TestCalendars(t *testing.T) {
	type ops = []history.Op
	const ok, fail, unknown = history.OK, history.Fail, history.Unknown
	op := func(kind history.Kind, outcome history.Outcome, calendar string, events ...history.CalendarEvent) history.Op {
		return history.Op{Kind: kind, Outcome: outcome, Box: calendar, Calendar: &history.Calendar{Events: events}}
	}
	book := func(e history.CalendarEvent, outcome history.Outcome) history.Op {
		o := op(history.Book, outcome, "an", e)
		o.Dest, o.Value = "binh", "room"
		return o
	}
	cancel := func(e history.CalendarEvent, outcome history.Outcome) history.Op {
		return history.Op{Kind: history.Cancel, Outcome: outcome, ID: e.UID}
	}
	query := func(calendar string, events ...history.CalendarEvent) history.Op {
		return op(history.Query, ok, calendar, events...)
	}
	sync := func(events ...history.CalendarEvent) history.Op { return op(history.Sync, ok, "an", events...) }
	with := func(o history.Op, change func(*history.Calendar)) history.Op { change(o.Calendar); return o }
	answered := func(e history.CalendarEvent, answer string) history.CalendarEvent { e.Room = answer; return e }
	version := func(edits string) history.CalendarEvent {
		return history.CalendarEvent{UID: "e", Edits: strings.Fields(edits)}
	}
	edit := func(edits string, outcome history.Outcome) history.Op {
		return op(history.Edit, outcome, "an", version(edits))
	}
	fetch := func(edits string) history.Op { o := op(history.Fetch, ok, "an", version(edits)); o.ID = "e"; return o }
	overlapping := func(o history.Op) history.Op { o.Invoke = -3; return o } // starts before the previous one

	single := history.CalendarEvent{UID: "single", Days: []int{3}, Room: history.Accepted}
	series := history.CalendarEvent{UID: "series", Days: []int{1, 3, 5}, Room: history.Accepted}
	declined := answered(series, history.Declined)
	cancelled := history.CalendarEvent{UID: "single", Cancelled: true}
	refusedToken := history.Op{Kind: history.Sync, Outcome: fail, Error: history.TokenRefused}

	for _, c := range []struct {
		name, want string
		ops        ops
	}{
		{"one of two is accepted", "", ops{book(single, ok), book(series, ok), query("an", single, declined), query("room", single)}},
		{"booked again after a cancellation", "", ops{book(single, ok), query("room", single), cancel(single, unknown), book(series, ok), query("binh", cancelled, series)}},
		{"twice in the room's calendar", "rooms: double booking", ops{book(single, unknown), book(series, ok), query("room", single, series)}},
		{"twice in the organizer's calendar", "rooms: double booking", ops{book(single, ok), book(series, ok), query("an", single, series)}},
		{"cancelled too late", "rooms: double booking", ops{book(single, ok), query("an", single), book(series, ok), cancel(single, ok), query("an", series)}},
		{"declined, but booked", "rooms: answers differ", ops{book(single, ok), book(series, ok), query("an", single, declined), query("room", single, series)}},
		{"declined for no reason", "rooms: declined while free", ops{book(single, fail), book(series, ok), query("an", declined)}},
		{"no answer", "rooms: not answered", ops{book(single, ok), query("an", answered(single, "NEEDS-ACTION"))}},

		{"an unknown outcome takes effect late", "", ops{book(single, unknown), query("an"), query("room", single), query("an", single)}},
		{"a read during the request", "", ops{book(single, ok), overlapping(query("binh"))}},
		{"a query of another day", "", ops{book(series, ok), with(query("an"), func(c *history.Calendar) { c.Day = 2 })}},
		{"acknowledged, but lost", "meetings: copy missing", ops{book(single, ok), query("an")}},
		{"not in the attendee's calendar", "meetings: copy missing", ops{book(single, unknown), query("an", single), query("binh")}},
		{"not in the room's calendar", "meetings: copy missing", ops{book(single, unknown), query("an", single), query("room")}},
		{"only in the room's calendar", "meetings: copy missing", ops{book(single, unknown), query("room", single), query("an")}},
		{"half cancelled", "meetings: copy left over", ops{book(single, ok), cancel(single, unknown), query("an"), query("room", single)}},
		{"a refused meeting", "meetings: refused, yet created", ops{book(single, fail), query("an", single)}},
		{"other days", "meetings: altered", ops{book(series, ok), query("an", history.CalendarEvent{UID: "series", Days: []int{1}, Room: history.Accepted})}},
		{"nobody's meeting", "meetings: never created", ops{query("an", single)}},

		{"one of two edits wins", "", ops{edit("a", ok), edit("a b", unknown), fetch("a"), edit("a c", fail), fetch("a b")}},
		{"both edits win", "event edits: lost update", ops{edit("a", ok), edit("a b", ok), edit("a c", ok)}},
		{"an unknown outcome overwrites", "event edits: lost update", ops{edit("a", unknown), edit("b", ok), fetch("a")}},
		{"an edit disappears", "event edits: old version", ops{edit("a", ok), edit("a b", unknown), fetch("a b"), fetch("a")}},
		{"a refused edit", "event edits: refused, yet applied", ops{edit("a", fail), fetch("a")}},

		{"all changes are reported", "", ops{book(single, ok), sync(single), sync(), cancel(single, ok), with(sync(), func(c *history.Calendar) { c.Removed = []string{"single"} })}},
		{"a new copy", "", ops{book(single, ok), sync(single), cancel(single, ok), with(sync(), func(c *history.Calendar) { c.First = true })}},
		{"a new meeting is not reported", "calendar sync: change not reported", ops{sync(), book(single, ok), sync()}},
		{"a deletion is not reported", "calendar sync: change not reported", ops{book(single, ok), sync(single), cancel(single, ok), sync()}},
		{"an edit is not reported", "calendar sync: change not reported", ops{edit("a", ok), sync(version("a")), edit("a b", ok), sync()}},
		{"a refused token", "calendar sync: token refused", ops{refusedToken}},
	} {
		for i := range c.ops {
			c.ops[i].Invoke, c.ops[i].Return = c.ops[i].Invoke+time.Duration(2*i), time.Duration(2*i+1)
		}
		var got []string
		for _, r := range Calendars(&history.History{Ops: c.ops}) {
			for _, v := range r.Violations {
				got = append(got, r.Checker+": "+v.Kind)
			}
		}
		if text := strings.Join(slices.Compact(got), "; "); text != c.want {
			t.Errorf("%s: got %q, want %q", c.name, text, c.want)
		}
	}
}

func TestCalendarsNeedEvidence(t *testing.T) {
	for _, r := range Calendars(&history.History{Run: history.Run{Workload: []string{"calendar"}}}) {
		if r.Verdict != Unsure {
			t.Errorf("%s without operations: %s", r.Checker, r.Verdict)
		}
	}
}

func TestARecoveryInvalidatesASyncTokenOnce(t *testing.T) {
	refused := history.Op{Kind: history.Sync, Outcome: history.Fail, Error: history.TokenRefused, Return: 20}
	h := &history.History{Faults: []history.Fault{{Name: history.MajorityLost, Start: 10}}, Ops: []history.Op{refused, refused}}
	if r := Calendars(h)[3]; len(r.Violations) != 1 {
		t.Errorf("two refusals after one recovery: %+v", r)
	}
}
