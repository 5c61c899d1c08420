package calservice_test

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/store"
)

// keepsLittle checks the memory that stays reachable from the result of f.
func keepsLittle(t *testing.T, what string, f func() any) {
	t.Helper()
	live := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before, result := live(), f()
	if kept := live() - before; kept > 5<<20 {
		t.Errorf("%s keeps %d MiB", what, kept>>20)
	}
	runtime.KeepAlive(result)
}

func TestWorkOnManyObjectsDoesNotKeepThem(t *testing.T) {
	const events = 40
	r, padding := caltest.New(t), "COMMENT:"+strings.Repeat("x", 250_000)
	user, ref := r.User(an), r.Default(an)
	keepsLittle(t, "an import that refuses every event", func() any {
		lines := []string{"BEGIN:VTIMEZONE", "TZID:z", padding, "END:VTIMEZONE"}
		for i := range events {
			lines = append(lines, caltest.Item(fmt.Sprint(i), "SUMMARY:Title", "DTSTART;TZID=z:never"))
		}
		items, err := calservice.SplitFile(nil, caltest.Calendar(lines...))
		if err != nil {
			t.Fatal(err)
		}
		res, err := r.Service.ImportEach(t.Context(), user, ref, items, true)
		if err != nil || len(res.Failed) != events {
			t.Fatalf("%d failed, %v", len(res.Failed), err)
		}
		return []any{items, res}
	})
	v := r.Store.View()
	defer v.Close()
	h, err := r.Service.Open(v, user)
	if err != nil {
		t.Fatal(err)
	}
	keepsLittle(t, "reading events with their own zones and attendees", func() any {
		var file calendar.Joiner
		kept := []any{h, &file}
		for i := range events {
			lines := []string{fmt.Sprintf("ORGANIZER:mailto:o%d@far.test", i)}
			for j := range 1500 {
				lines = append(lines, fmt.Sprintf("ATTENDEE:mailto:a%d.%d@far.test", i, j))
			}
			o, err := calendar.ParseObject(caltest.Calendar("BEGIN:VTIMEZONE", fmt.Sprint("TZID:z", i), padding, "END:VTIMEZONE", caltest.Item("uid", lines...)))
			if err != nil {
				t.Fatal(err)
			}
			last, _ := h.Party(fmt.Sprintf("A%d.1499@far.test", i))
			if h.Attendee(o.Main(), last) == nil {
				t.Fatalf("event %d lacks its last attendee", i)
			}
			file.Append(nil, o.Root)
			kept = append(kept, o.UID, h.Organizer(o))
		}
		return kept
	})
}

func TestAnswerDoesNotCopyTheMasterWithoutBound(t *testing.T) {
	var named []string
	for i := range 100 {
		named = append(named, caltest.Item("uid", "RECURRENCE-ID:"+calendar.InUTC(time.Date(2030, 1, 1+i, 0, 0, 0, 0, time.UTC)).String()))
	}
	message, messageErr := calendar.ParseObject(caltest.Calendar(named...))
	o, err := calendar.ParseObject(caltest.Event("uid", "DTSTART:20300101T000000Z", "RRULE:FREQ=DAILY", "DESCRIPTION:"+strings.Repeat("x", 100_000)))
	if err := errors.Join(messageErr, err); err != nil {
		t.Fatal(err)
	}
	if _, err := calservice.Overrides(o, message); !errors.Is(err, store.ErrTooLarge) {
		t.Errorf("%d items, %v", len(o.Items()), err)
	}
}
