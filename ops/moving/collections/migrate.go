package collections

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/xml"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/store/calstore"
)

// fetchedAtOnce is how many objects one REPORT asks for.
const fetchedAtOnce = 100

// Options say what a migration imports.
type Options struct {
	// Exclude has the names of calendars and address books that are left out, in any letter case.
	Exclude []string
	// DryRun only lists the collections, and counts their objects.
	DryRun bool
}

// Result says what became of one calendar or address book.
type Result struct {
	Kind    string `json:"kind"` // "calendar" or "address book"
	Name    string `json:"name"`
	URL     string `json:"url"`
	Objects int    `json:"objects"` // on the source server
	admin.ImportedItems
	Skipped string `json:"skipped,omitempty"` // why it was left out
	Error   string `json:"error,omitempty"`   // why it is incomplete
}

// Migrate imports the calendars and address books of a source into an account. A collection that
// fails has an Error, and does not stop the others.
func Migrate(ctx context.Context, source Source, node Node, address string, o Options) (results []Result, err error) {
	c := newClient(source)
	defer c.close()
	found, err := c.discover(ctx)
	for _, from := range found {
		name := cmp.Or(strings.TrimSpace(from.Name), path.Base(from.url.Path))
		m := migration{c, node, address, from, Result{Kind: "address book", Name: plaintext.Truncate(name, calservice.MaxNameBytes), URL: from.url.Redacted()}}
		if from.isCalendar() {
			m.Kind = "calendar"
		}
		if from.isForeign {
			m.Skipped = "it belongs to another user"
		} else if slices.ContainsFunc(o.Exclude, func(excluded string) bool { return strings.EqualFold(excluded, name) }) {
			m.Skipped = "it is excluded"
		} else if err := m.run(ctx, o.DryRun); err != nil {
			m.Error = err.Error()
		}
		if results = append(results, m.Result); ctx.Err() != nil {
			return results, ctx.Err()
		}
	}
	return results, err
}

// migration imports one collection.
type migration struct {
	client  *client
	node    Node
	address string
	from    collection
	Result
}

func (m *migration) run(ctx context.Context, dryRun bool) error {
	members, err := m.client.query(ctx, "PROPFIND", m.from.url, "1", propfind(`<resourcetype/><getetag/>`))
	members = slices.DeleteFunc(members, func(r resource) bool { return r.Type.Collection != nil || pathOf(r.url) == pathOf(m.from.url) })
	if m.Objects = len(members); err != nil || dryRun {
		return err
	}
	if len(members) == 0 {
		return m.store(ctx, nil)
	}
	for some := range slices.Chunk(members, fetchedAtOnce) {
		objects, err := m.fetch(ctx, some)
		if err == nil {
			err = m.store(ctx, objects)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fetch reads objects with a multiget (RFC 4791 §7.9, RFC 6352 §8.7). What that lacks is read with
// GET, because one damaged object can make a server fail the whole report.
func (m *migration) fetch(ctx context.Context, members []resource) (objects []admin.CalendarObject, err error) {
	answers, err := m.client.query(ctx, "REPORT", m.from.url, "1", m.multiget(members))
	if err != nil && !isLocalFailure(err) {
		return nil, err
	}
	texts := map[string]string{}
	for _, r := range answers {
		texts[pathOf(r.url)] = strings.TrimLeft(r.CalendarData+r.AddressData, " \t\r\n")
	}
	for _, r := range members {
		// XML has turned the line endings into LF.
		o := admin.CalendarObject{Name: path.Base(r.url.Path), Data: []byte(asCRLF.Replace(texts[pathOf(r.url)]))}
		if len(o.Data) == 0 {
			if o.Data, _, err = m.client.do(ctx, http.MethodGet, r.url, "", ""); isLocalFailure(err) {
				m.Refused = append(m.Refused, admin.RefusedItem{Title: o.Name, Reason: err.Error()})
				continue
			} else if err != nil {
				return nil, err
			}
		}
		if len(o.Data) > admin.MaxImportBytes { // at once, because each can be as large as a response
			m.Refused = append(m.Refused, tooLarge(o))
			continue
		}
		if len(o.Name) > calservice.MaxNameBytes {
			o.Name = ""
		}
		objects = append(objects, o)
	}
	return objects, nil
}

var asCRLF = strings.NewReplacer("\r\n", "\r\n", "\n", "\r\n")

func (m *migration) multiget(members []resource) string {
	report, data := "A:addressbook-multiget", "A:address-data"
	if m.from.isCalendar() {
		report, data = "C:calendar-multiget", "C:calendar-data"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "<%s %s><prop><getetag/><%s/></prop>", report, namespaces, data)
	for _, r := range members {
		b.WriteString("<href>")
		_ = xml.EscapeText(&b, []byte(r.url.EscapedPath())) // a Builder cannot fail
		b.WriteString("</href>")
	}
	return b.String() + "</" + report + ">"
}

// id returns the id of the collection here. It follows from the path on the source server, so a second
// run finds the collection again even if the user has renamed it.
func (m *migration) id() string {
	if m.from.isDefault {
		return calstore.DefaultID
	}
	return fmt.Sprintf("m%.8x", sha256.Sum256([]byte(pathOf(m.from.url))))
}

func (m *migration) store(ctx context.Context, objects []admin.CalendarObject) (err error) {
	var res admin.ImportedItems
	if m.from.isCalendar() {
		r := admin.CalendarImportRequest{Address: m.address, Calendar: m.id(), Create: m.calendarProperties(), Replace: true}
		res, err = importObjects(ctx, m.node, r, slices.Values(objects))
	} else {
		p := &admin.AddressBookProperties{Name: m.Name, Description: plaintext.Truncate(m.from.BookDescription, maxDescriptionBytes)}
		res, err = importCards(ctx, m.node, admin.ContactImportRequest{Address: m.address, Book: m.id(), Create: p}, objects)
	}
	m.Add(res)
	return err
}

const maxDescriptionBytes = 1000

var hexColor = lazy.Regexp(`#[0-9A-Fa-f]{3,8}`)

// calendarProperties leaves out what the node would refuse, so that the events still arrive.
func (m *migration) calendarProperties() *admin.CalendarProperties {
	from := m.from
	p := &admin.CalendarProperties{Name: m.Name, Color: hexColor().FindString(from.Color), Transparent: from.Transparent != nil,
		Description: plaintext.Truncate(from.CalendarDescription, maxDescriptionBytes)}
	if order, err := strconv.ParseUint(strings.TrimSpace(from.Order), 10, 31); err == nil {
		p.Order = int(order)
	}
	for _, c := range from.Components {
		if t := strings.ToUpper(c.Name); t == calendar.Event || t == calendar.Task || t == calendar.Journal {
			p.Types = append(p.Types, t)
		}
	}
	if root, err := calendar.Parse([]byte(from.TimeZone)); err == nil {
		for _, z := range root.Components("VTIMEZONE") {
			if zone := calendar.Location(z.Text("TZID")); zone != nil {
				p.TimeZone = zone.String()
			}
		}
	}
	return p
}
