package dev

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// addSampleCalendars creates two rooms and a few events. Each step can be repeated.
func (l *layout) addSampleCalendars(ctx context.Context) error {
	if l.HasCalendars {
		return nil
	}
	c := l.client(l.Nodes[0].Name)
	an, binh, lotus := "an@"+domain, "binh@"+domain, "lotus@"+domain
	for _, r := range []admin.RoomRequest{
		{Address: lotus, Name: new("Phòng Hoa Sen"), Capacity: new(8), Location: new("Tầng 2")},
		{Address: "hall@" + domain, Name: new("Hội trường"), Capacity: new(60), Location: new("Tầng 1"), NeedsApproval: new(true), Managers: &[]string{an}},
	} {
		// A cluster from an earlier version may lack calendars, or the sample accounts.
		if err := c.Call(ctx, "room.add", r, nil); errors.Is(err, store.ErrConflict) || errors.Is(err, store.ErrNotFound) {
			return nil
		} else if err != nil && !errors.Is(err, store.ErrExists) {
			return fmt.Errorf("create the room %s: %w", r.Address, err)
		}
	}
	meeting := sampleEvent("team", "Họp nhóm", 0, 9, "RRULE:FREQ=WEEKLY\r\nLOCATION:Phòng Hoa Sen\r\nORGANIZER:mailto:"+an+"\r\n"+
		"ATTENDEE;PARTSTAT=ACCEPTED:mailto:"+an+"\r\nATTENDEE;PARTSTAT=ACCEPTED:mailto:"+binh+"\r\nATTENDEE;CUTYPE=ROOM:mailto:"+lotus+"\r\n")
	for _, r := range []admin.CalendarImportRequest{
		{Address: an, Objects: []admin.CalendarObject{meeting, sampleEvent("lunch", "Ăn trưa với khách hàng", 1, 12, "")}},
		{Address: binh, Objects: []admin.CalendarObject{meeting, sampleEvent("review", "Budget review", 1, 14, "")}},
	} {
		if err := c.Call(ctx, "calendar.import", r, nil); store.IgnoreNotFound(err) != nil {
			return fmt.Errorf("add sample events for %s: %w", r.Address, err)
		}
	}
	l.HasCalendars = true
	return l.save()
}

// sampleEvent returns an event of one hour, some days from today.
func sampleEvent(uid, title string, days, hour int, moreLines string) admin.CalendarObject {
	const inUTC = "20060102T150405Z"
	now := time.Now()
	start := time.Date(now.Year(), now.Month(), now.Day()+days, hour, 0, 0, 0, time.Local).UTC()
	return admin.CalendarObject{Data: fmt.Appendf(nil, "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Quorumail//Sample//EN\r\nBEGIN:VEVENT\r\n"+
		"UID:sample-%s@%s\r\nDTSTAMP:%s\r\nDTSTART:%s\r\nDTEND:%s\r\nSUMMARY:%s\r\n%sEND:VEVENT\r\nEND:VCALENDAR\r\n",
		uid, domain, now.UTC().Format(inUTC), start.Format(inUTC), start.Add(time.Hour).Format(inUTC), title, moreLines)}
}
