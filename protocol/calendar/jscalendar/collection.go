package jscalendar

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// collection maps a JSCalendar property whose entries have ids to the iCalendar properties with one name.
type collection struct {
	name, prop, entryType string
	// params maps members of an entry to parameters.
	params []param
	// identity returns the text from which the id of a property without a JSID is derived. It is the
	// same in the master and in the overrides.
	identity  func(*calendar.Property) string
	readEntry func(*calendar.Property, Object)
	// writeEntry writes the members that differ, apart from params. old is nil for a new property.
	writeEntry func(p *calendar.Property, old, want Object)
	// accepts reports whether an entry of an Event becomes a property. Others are kept as JSPROP.
	accepts func(entry, event Object) bool
	single  bool // an item can have only one such property
}

// param maps a member of an entry to a parameter.
type param struct {
	member, name string
	// values has the member's values by those of the parameter. If it is nil, any text is valid.
	values map[string]string
}

var collections = []*collection{&participants, &locations, &virtualLocations, &links}

// members has the members with a mapping, and their JSON types, for each property whose entries have ids.
var members = map[string]Object{
	"participants": {"@type": "", "calendarAddress": "", "name": "", "email": "", "kind": "", "roles": Object{}, "participationStatus": "",
		"expectReply": false, "scheduleAgent": "", "scheduleStatus": []any{}, "scheduleForceSend": false},
	"locations":        {"@type": "", "name": ""},
	"virtualLocations": {"@type": "", "name": "", "uri": ""},
	"links":            {"@type": "", "href": "", "rel": "", "title": "", "contentType": ""},
	"alerts":           {"@type": "", "trigger": Object{}, "action": "", "acknowledged": ""},
}

func checkCollections(event Object) error {
	for name := range members {
		if event[name] != nil && object(event[name]) == nil {
			return invalid(name, "must be an object")
		}
		for id, entry := range object(event[name]) {
			if err := checkEntry(name, id, entry); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkEntry(collection, id string, entry any) error {
	if !isID(id) || object(entry) == nil {
		return invalid(collection, "must map ids to objects")
	}
	for member, value := range object(entry) {
		if like := members[collection][member]; like != nil && value != nil && reflect.TypeOf(like) != reflect.TypeOf(value) {
			return invalid(collection+"/"+id+"/"+member, "has the wrong type")
		}
	}
	if address := text(object(entry)["calendarAddress"]); collection == "participants" && address != "" && !strings.Contains(address, ":") {
		return invalid(collection+"/"+id+"/calendarAddress", "must be a URI such as mailto:an@example.org")
	}
	return nil
}

// keyring gives out the ids of one collection.
type keyring map[string]int

// id returns the given id if it is valid, or else a derived one. A duplicate gets a suffix.
func (k keyring) id(given, identity string) string {
	if !isID(given) {
		given = derivedID(identity)
	}
	for k[given]++; k[given] > 1; k[given]++ {
		given = derivedID(fmt.Sprint(given, " ", k[given]))
	}
	return given
}

func derivedID(identity string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(identity))) }

func (c *collection) props(item *calendar.Component) map[string]*calendar.Property {
	found, ids := map[string]*calendar.Property{}, keyring{}
	for _, p := range item.All(c.prop) {
		if strings.TrimSpace(p.Value) != "" {
			found[ids.id(p.Param("JSID"), c.identity(p))] = p
		}
	}
	return found
}

func (c *collection) read(item *calendar.Component) Object {
	entries := Object{}
	for id, p := range c.props(item) {
		entry := Object{"@type": c.entryType}
		for _, m := range c.params {
			if value := p.Param(m.name); m.values == nil {
				put(entry, m.member, value)
			} else {
				put(entry, m.member, m.values[strings.ToUpper(value)])
			}
		}
		c.readEntry(p, entry)
		entries[id] = entry
	}
	return entries
}

func (c *collection) write(item *calendar.Component, old, want, event Object) {
	props, gone := c.props(item), map[*calendar.Property]bool{}
	for id, p := range props {
		if gone[p] = !equal(old[id], want[id]) && !c.accepts(object(want[id]), event); gone[p] {
			delete(props, id)
		}
	}
	item.Props = slices.DeleteFunc(item.Props, func(p *calendar.Property) bool { return gone[p] || c.single && p.Name == c.prop && p.Value == "" })
	for _, id := range sortedKeys(want) {
		p, before, entry := props[id], object(old[id]), object(want[id])
		if p == nil && c.accepts(entry, event) && (!c.single || len(props) == 0) {
			p, before = item.Add(c.prop, ""), nil
			props[id] = p
		}
		if p != nil && !equal(before, entry) {
			c.writeProp(p, id, before, entry)
		}
	}
}

func (c *collection) writeProp(p *calendar.Property, id string, old, want Object) {
	for _, m := range c.params {
		if value := want[m.member]; differ(old, want, m.member) && m.values == nil {
			p.SetParam(m.name, text(value))
		} else if differ(old, want, m.member) {
			p.SetParam(m.name, keywordFor(m.values, value))
		}
	}
	if c.writeEntry(p, old, want); id != derivedID(c.identity(p)) {
		p.SetParam("JSID", id)
	}
}

func valueOf(p *calendar.Property) string { return p.Value }

var locations = collection{name: "locations", prop: "LOCATION", entryType: "Location", single: true,
	identity:  func(*calendar.Property) string { return "" },
	accepts:   func(entry, _ Object) bool { return strings.TrimSpace(text(entry["name"])) != "" },
	readEntry: func(p *calendar.Property, entry Object) { entry["name"] = p.Text() },
	writeEntry: func(p *calendar.Property, old, want Object) {
		if differ(old, want, "name") {
			p.SetParam("ALTREP").Value = calendar.EscapeText(text(want["name"]))
		}
	},
}

// virtualLocations follows RFC 7986 §5.11.
var virtualLocations = collection{name: "virtualLocations", prop: "CONFERENCE", entryType: "VirtualLocation", identity: valueOf,
	params:     []param{{"name", "LABEL", nil}},
	accepts:    func(entry, _ Object) bool { return text(entry["uri"]) != "" },
	readEntry:  func(p *calendar.Property, entry Object) { entry["uri"] = p.Value },
	writeEntry: func(p *calendar.Property, _, want Object) { p.SetParam("VALUE", "URI").Value = text(want["uri"]) },
}

// links has the attachments. One that is inline becomes a data: URI.
var links = collection{name: "links", prop: "ATTACH", entryType: "Link", identity: valueOf,
	params:  []param{{"title", "FILENAME", nil}, {"contentType", "FMTTYPE", nil}},
	accepts: func(entry, _ Object) bool { return entry["rel"] == "enclosure" && text(entry["href"]) != "" },
	readEntry: func(p *calendar.Property, entry Object) {
		if entry["rel"], entry["href"] = "enclosure", p.Value; strings.EqualFold(p.Param("ENCODING"), "BASE64") {
			entry["href"] = "data:" + cmp.Or(p.Param("FMTTYPE"), "application/octet-stream") + ";base64," + p.Value
		}
	},
	writeEntry: func(p *calendar.Property, old, want Object) {
		if !differ(old, want, "href") {
			return
		}
		p.SetParam("ENCODING").SetParam("VALUE").Value = text(want["href"])
		if head, data, ok := strings.Cut(p.Value, ";base64,"); ok && strings.HasPrefix(head, "data:") {
			p.SetParam("FMTTYPE", cmp.Or(p.Param("FMTTYPE"), head[len("data:"):])).SetParam("ENCODING", "BASE64").SetParam("VALUE", "BINARY").Value = data
		}
	},
}
