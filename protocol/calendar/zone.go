package calendar

import (
	"path"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // A machine need not have the zones.

	ics "github.com/arran4/golang-ical"
)

// zone returns the offset from UTC, in seconds, at an instant in Unix time.
type zone func(instant int64) int64

func zoneOf(l *time.Location) zone {
	return func(instant int64) int64 {
		_, offset := time.Unix(instant, 0).In(l).Zone()
		return int64(offset)
	}
}

// instant returns when the zone's clocks show wall. RFC 5545 §3.3.5: a time that occurs twice means
// the first, and a time that is skipped takes the offset from before the gap.
func (z zone) instant(wall int64) int64 {
	before, after := z(wall-daySeconds), z(wall+daySeconds)
	if before != after && z(wall-before) != before && z(wall-after) == after {
		return wall - after
	}
	return wall - before
}

func (z zone) wall(instant int64) int64 { return instant + z(instant) }

// locations caches the zones of the IANA database by name, because loading one reads a file.
var locations sync.Map

// ianaLocation returns the zone with a name from the IANA database, or nil.
func ianaLocation(name string) *time.Location {
	if l, ok := locations.Load(name); ok {
		return l.(*time.Location)
	}
	// "Local" and "localtime" would differ between nodes, and unclean paths would fill the cache.
	if name == "" || name[0] < 'A' || name[0] > 'Z' || name == "Local" || strings.Contains(name, " ") || path.Clean(name) != name {
		return nil
	}
	name = strings.Clone(name) // the cache must not keep the file that the name is a part of
	l, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	locations.Store(name, l)
	return l
}

// windowsLocations caches the zones by their names in Windows.
var windowsLocations sync.Map

// Location returns the IANA zone that a TZID names, or nil. It also knows the names of Windows, and
// IANA names behind a vendor's prefix, such as "/mozilla.org/20070129_1/Europe/Berlin".
func Location(tzid string) *time.Location {
	if l := ianaLocation(tzid); l != nil {
		return l
	}
	if l, ok := windowsLocations.Load(tzid); ok {
		return l.(*time.Location)
	}
	if l := ics.WindowsTimezoneToIANA(tzid); l != nil {
		windowsLocations.Store(strings.Clone(tzid), l)
		return l
	}
	parts := strings.Split(tzid, "/")
	for n := min(3, len(parts)-1); n > 0; n-- {
		if l := ianaLocation(strings.Join(parts[len(parts)-n:], "/")); l != nil {
			return l
		}
	}
	return nil
}

// maxZones bounds the TZIDs of one object. Looking for an unknown one tries several files.
const maxZones = 256

// zones resolves the TZIDs of one calendar.
type zones struct {
	root  *Component
	known map[string]zone       // nil for a TZID that is unknown
	names map[string]string     // the results of ZoneName
	byID  map[string]*Component // the VTIMEZONE components; nil until one is needed
	// work is for the object's lifetime, because methods such as Instant take no budget. Results are
	// cached, so only an absurd zone uses it up. Offsets are wrong from then on, and expansion fails.
	work Budget
}

func newZones(root *Component) zones {
	return zones{root: root, known: map[string]zone{}, work: Budget{left: ObjectSteps}}
}

// find returns the zone of a TZID, or nil. An IANA name of a place comes first, because clients
// shorten its rules. The calendar's own VTIMEZONE comes before other names: Outlook translates those
// of Windows and makes up others, and a client's "EST" may have summer time, which IANA's has not.
func (zs *zones) find(tzid string) (z zone) {
	if z, ok := zs.known[tzid]; ok {
		return z
	}
	if len(zs.known) >= maxZones {
		zs.work.exhaust()
	}
	if !zs.work.Spend(10) {
		return nil
	}
	if l := ianaLocation(tzid); l != nil && strings.Contains(tzid, "/") {
		z = zoneOf(l)
	} else if custom := zs.defined(tzid); custom != nil {
		z = custom.offset
	} else if l := Location(tzid); l != nil {
		z = zoneOf(l)
	} else {
		zs.work.Spend(500)
	}
	zs.known[tzid] = z
	return z
}

// defined returns the zone that the calendar defines for a TZID, or nil.
func (zs *zones) defined(tzid string) *customZone {
	if zs.byID == nil {
		zs.byID = definedZones(zs.root)
	}
	if c := zs.byID[tzid]; c != nil {
		return newCustomZone(c, &zs.work)
	}
	return nil
}

// definedZones returns the VTIMEZONE components of a calendar by their TZID.
func definedZones(root *Component) map[string]*Component {
	byID := map[string]*Component{}
	for _, c := range root.Components("VTIMEZONE") {
		byID[c.Text("TZID")] = c
	}
	return byID
}
