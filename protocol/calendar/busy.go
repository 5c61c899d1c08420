package calendar

import (
	"cmp"
	"slices"
	"time"
)

// BusyType is the FBTYPE of a period (RFC 5545 §3.2.9).
type BusyType string

// The types of busy time.
const (
	Busy      BusyType = "BUSY"
	Tentative BusyType = "BUSY-TENTATIVE"
)

// Period is a time in which somebody is busy.
type Period struct {
	Start, End time.Time
	Type       BusyType
}

// MergePeriods sorts periods by their start, and joins those of one type that overlap or touch.
func MergePeriods(periods []Period) (merged []Period) {
	slices.SortFunc(periods, func(a, b Period) int { return cmp.Or(a.Start.Compare(b.Start), cmp.Compare(a.Type, b.Type)) })
	last := map[BusyType]int{}
	for _, p := range periods {
		if i, ok := last[p.Type]; !ok || p.Start.After(merged[i].End) {
			last[p.Type], merged = len(merged), append(merged, p)
		} else if p.End.After(merged[i].End) {
			merged[i].End = p.End
		}
	}
	return merged
}

// FreeBusy returns a VFREEBUSY for a range (RFC 5545 §3.6.4).
func FreeBusy(r Range, periods []Period, now time.Time) *Component {
	c := &Component{Name: "VFREEBUSY"}
	c.SetTime("DTSTAMP", InUTC(now))
	c.SetTime("DTSTART", InUTC(r.Start))
	c.SetTime("DTEND", InUTC(r.End))
	for _, p := range periods {
		c.Add("FREEBUSY", InUTC(p.Start).String()+"/"+InUTC(p.End).String()).SetParam("FBTYPE", string(p.Type))
	}
	return c
}
