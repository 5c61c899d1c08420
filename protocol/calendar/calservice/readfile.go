package calservice

import (
	"bytes"
	"iter"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

// Each object is stored with its time zones (RFC 4791 §4.1). These bound the copies that one file makes.
const (
	zoneBytesPerItem = 32 << 10 // enough for a zone with its whole history
	zoneBytesPerFile = 32 << 20 // in addition
)

// splitBytes is the memory for making an item of a file an object of its own.
const splitBytes = 600

// SplitFile divides an .ics file in any common encoding into its objects. The text of each is produced
// only when it is needed, because all together can be far larger than the file. The lease, which may be
// nil, is charged for the parsed file.
func SplitFile(lease *membudget.Lease, raw []byte) (iter.Seq[ImportItem], error) {
	meter := lease.Meter("the events of this file")
	if err := meter.Add(treeBytes(raw)); err != nil {
		return nil, err
	}
	calendars, err := parseFile(raw)
	if err != nil {
		return nil, err
	}
	var items int64
	for _, root := range calendars {
		items += int64(len(root.Children))
	}
	if err := meter.Add(splitBytes * items); err != nil {
		return nil, err
	}
	if size := zoneCopyBytes(calendars); size > zoneBytesPerFile+zoneBytesPerItem*items {
		return nil, i18n.Errorf(store.ErrTooLarge, "calendar.file-zones-too-large",
			"nothing was imported: each event is stored with its time zones, which would take %d MiB for this file; shorten its VTIMEZONE components", size>>20)
	}
	objects := calendar.Split(calendars...)
	return func(yield func(ImportItem) bool) {
		for _, root := range objects {
			if !yield(ImportItem{Data: root.Encode()}) {
				return
			}
		}
	}, nil
}

// ReadFile returns all objects of SplitFile at once. It is not for files from clients.
func ReadFile(raw []byte) (items []ImportItem, err error) {
	all, err := SplitFile(nil, raw)
	if err != nil {
		return nil, err
	}
	return slices.Collect(all), nil
}

func parseFile(raw []byte) ([]*calendar.Component, error) {
	if bytes.HasPrefix(raw, []byte("PK\x03\x04")) { // Google Calendar exports a ZIP archive
		return nil, i18n.Errorf(calendar.ErrSyntax, "calendar.file-is-zip", "the file is a ZIP archive: unpack it, and import each .ics file in it")
	}
	calendars, err := calendar.ParseAll(raw)
	if err != nil {
		return nil, i18n.Errorf(nil, "calendar.file-unreadable", "the file cannot be read as an .ics file: %w", err)
	}
	// Other files of that version are close enough to iCalendar. This text would be stored encoded.
	if calendars[0].Keyword("VERSION") == "1.0" && bytes.Contains(raw, []byte("QUOTED-PRINTABLE")) {
		return nil, i18n.Errorf(calendar.ErrSyntax, "calendar.file-is-vcalendar", "the file has the old format vCalendar 1.0 (.vcs): export it as iCalendar (.ics)")
	}
	return calendars, nil
}

// treeBytes estimates the memory for a parsed file.
func treeBytes(raw []byte) (n int64) {
	for _, b := range raw {
		if n += 2; b == '\n' || b == '\r' || b == ';' || b == ',' {
			n += 50
		}
	}
	return n
}

// zoneCopyBytes adds up the sizes of the time zones that each item uses.
func zoneCopyBytes(calendars []*calendar.Component) (total int64) {
	for _, root := range calendars {
		sizes, lastUser := map[string]int{}, map[string]*calendar.Component{}
		for _, zone := range root.Components("VTIMEZONE") {
			sizes[zone.Text("TZID")] = sizeOf(zone)
		}
		for _, item := range root.Children {
			for _, p := range item.Props {
				if tzid := p.Param("TZID"); sizes[tzid] > 0 && lastUser[tzid] != item {
					total, lastUser[tzid] = total+int64(sizes[tzid]), item
				}
			}
		}
	}
	return total
}
