package calendar

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Split divides calendars, as ParseAll returns them for a file, into one VCALENDAR for each UID.
// Each has the time zones that it uses, and no duplicates (see RemoveDuplicates). An item without a
// UID gets one that follows from its content, so that a second import of the file finds it again.
// So does an item that shares its UID with an unrelated one.
func Split(calendars ...*Component) (objects []*Component) {
	var parts []*part
	byUID := map[string]*part{}
	for _, root := range calendars {
		defined := definedZones(root)
		for _, item := range root.Children {
			if !isItem(item) {
				continue
			}
			uid := strings.TrimSpace(item.Text("UID"))
			if uid == "" || byUID[uid] != nil && areUnrelated(byUID[uid].first, identify(item)) {
				uid = fmt.Sprintf("%.16x", sha256.Sum256(item.Encode()))
				item.Set("UID", uid)
			}
			if byUID[uid] == nil {
				byUID[uid] = &part{first: identify(item), hasZone: map[string]bool{}}
				parts = append(parts, byUID[uid])
			}
			byUID[uid].add(item, defined)
		}
	}
	for _, p := range parts {
		root := NewCalendar(append(p.zones, p.items...)...)
		if o, err := NewObject(root); err == nil { // the caller reports the error when it reads the object
			o.RemoveDuplicates()
		}
		objects = append(objects, root)
	}
	return objects
}

// part collects the components of one object.
type part struct {
	first        identity
	zones, items []*Component
	hasZone      map[string]bool
}

func (p *part) add(item *Component, defined map[string]*Component) {
	for _, prop := range item.Props {
		if tzid := prop.Param("TZID"); tzid != "" && defined[tzid] != nil && !p.hasZone[tzid] {
			p.hasZone[tzid], p.zones = true, append(p.zones, defined[tzid])
		}
	}
	p.items = append(p.items, item)
}

// identity is what tells an item from others with the same UID.
type identity struct {
	version
	isMaster     bool
	title, start string
}

func identify(item *Component) identity {
	return identity{versionOf(item), item.Prop("RECURRENCE-ID") == nil, item.Value("SUMMARY"), item.Value("DTSTART")}
}

// areUnrelated reports whether two masters are different events, and not versions of one. Some
// generators of timetables give all events the same UID.
func areUnrelated(a, b identity) bool {
	return a.isMaster && b.isMaster && a.version == b.version && a.start != b.start
}

// version orders the versions of an item (RFC 5546 §2.1.5). An export gives all items the same
// DTSTAMP, so LAST-MODIFIED decides then.
type version struct {
	sequence        int
	stamp, modified int64
}

func versionOf(item *Component) version {
	sequence, _ := strconv.Atoi(item.Keyword("SEQUENCE")) // RFC 5545 §3.8.7.4: 0 by default
	return version{sequence, item.Time("DTSTAMP").Wall.Unix(), item.Time("LAST-MODIFIED").Wall.Unix()}
}

func (v version) compare(other version) int {
	return cmp.Or(cmp.Compare(v.sequence, other.sequence), cmp.Compare(v.stamp, other.stamp), cmp.Compare(v.modified, other.modified))
}

// RemoveDuplicates keeps only the newest master, and the newest override of each instance: the one
// with the highest SEQUENCE, then the latest DTSTAMP, then the latest LAST-MODIFIED, then the last.
func (o *Object) RemoveDuplicates() {
	items := o.Items()
	if len(items) < 2 {
		return
	}
	slices.Reverse(items)
	versions := map[*Component]version{}
	for _, item := range items {
		versions[item] = versionOf(item)
	}
	slices.SortStableFunc(items, func(a, b *Component) int { return versions[b].compare(versions[a]) })
	x := Index{series: &series{clock: o.clock(Options{})}}
	if i := slices.IndexFunc(items, func(c *Component) bool { return c.Prop("RECURRENCE-ID") == nil }); i >= 0 {
		x.series.master, _ = x.series.readTiming(items[i]) // Validate reports malformed times
	}
	seen, outdated := map[Key]bool{}, map[*Component]bool{}
	for _, item := range items {
		if id, err := item.Prop("RECURRENCE-ID").Time(); err == nil {
			key := x.Key(id)
			outdated[item], seen[key] = seen[key], true
		}
	}
	o.Root.RemoveComponents(func(c *Component) bool { return outdated[c] })
}
