package vcard

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
)

// fullParams is the member of a name that has the parameters of FN. Those of N are in vCardParams.
const fullParams = "quorumail:fullParams"

const basicTime = "20060102T150405Z"

var (
	// allNameKinds includes the fields that RFC 9554 §2.2 adds to N.
	allNameKinds = append(slices.Clone(nameKinds), "surname2", "generation")
	validID      = lazy.Regexp(`^[\w-]{1,255}$`) // RFC 9553 §1.4.1
)

// JSContact converts the card as RFC 9555 describes. Properties without a JSContact form go into
// vCardProps, and such parameters into vCardParams. The card has no uid if the vCard has no UID.
func (d *Document) JSContact() map[string]any {
	r := &cardReader{card: object{"@type": "Card", "version": "1.0"}, grouped: map[string]object{}, lastID: map[string]int{}}
	r.isGroup = strings.EqualFold(d.first("KIND").text(), "group") || strings.EqualFold(d.first(applePrefix+"KIND").text(), "group")
	r.bareUIDs = BareUID(d.UID()) == d.UID()
	var others []property
	for _, p := range d.properties {
		if !r.take(toVersion4(p)) {
			others = append(others, p)
		}
	}
	for _, p := range others {
		if !r.takeLabel(p) {
			r.card["vCardProps"] = append(asList(r.card["vCardProps"]), []any{strings.ToLower(p.name), p.jsonParams(), "unknown", p.value})
		}
	}
	applyPatches(r.card, r.patches)
	return r.card
}

// cardReader builds one JSContact card.
type cardReader struct {
	card    object
	isGroup bool
	// bareUIDs says that the client writes UID without "urn:uuid:", although it has that in MEMBER.
	bareUIDs bool
	hasN     bool
	grouped  map[string]object // the first entry of each property group
	lastID   map[string]int    // by list
	patches  []patch
}

// take converts a property of vCard 4.0, and reports whether the card has a place for it.
func (r *cardReader) take(p property) bool {
	p.remove("value", "text") // Thunderbird names the default
	bare := len(p.params) == 0 && p.group == ""
	switch p.name {
	case "UID":
		return r.setOnce("uid", p.text())
	case "KIND":
		return r.setOnce("kind", strings.ToLower(p.text()))
	case "PRODID":
		return r.setOnce("prodId", p.text())
	case "REV":
		if t, err := time.Parse(basicTime, p.value); err == nil && !t.IsZero() {
			r.card["updated"] = t.Format(time.RFC3339)
		}
		return true // any other form would be wrong after the next change
	case "FN":
		return r.takeFullName(p)
	case "N":
		return r.takeNameComponents(p)
	case "MEMBER":
		return r.isGroup && r.takeMember(p)
	case "CATEGORIES":
		return bare && r.takeKeywords(p)
	case "JSPROP":
		found, ok := readPatch(p)
		if ok {
			r.patches = append(r.patches, found)
		}
		return ok
	case "NICKNAME":
		// Two bytes of a list become a whole entry, so only the first lists are split.
		if names := splitValue(p.value, ','); bare && len(names) > 1 && len(asObject(r.card["nicknames"])) < maxFields {
			for _, name := range names {
				r.takeEntry(property{name: p.name, value: name})
			}
			return true
		}
	}
	return r.takeEntry(p)
}

func (r *cardReader) setOnce(name, value string) bool {
	if r.card[name] == nil && value != "" {
		r.card[name] = value
	}
	return value == "" || r.card[name] == value
}

func (r *cardReader) takeFullName(p property) bool {
	if p.text() == "" {
		return true
	}
	name := member(r.card, "name")
	if name["full"] != nil {
		return false
	}
	name["full"] = p.text()
	p.keepParams(name, fullParams)
	return true
}

func (r *cardReader) takeNameComponents(p property) bool {
	var list []any
	for i, field := range splitValue(p.value, ';') {
		for _, value := range splitValue(field, ',') {
			if value == "" {
				continue
			}
			if i >= len(allNameKinds) {
				return false
			}
			list = append(list, object{"kind": allNameKinds[i], "value": unescaper.Replace(value)})
		}
	}
	if r.hasN || list == nil {
		return list == nil
	}
	name := member(r.card, "name")
	r.hasN, name["components"] = true, list
	p.keepParams(name, "vCardParams")
	return true
}

func (r *cardReader) takeMember(p property) bool {
	uid := p.text()
	if r.bareUIDs {
		uid = BareUID(uid)
	}
	if uid != "" {
		member(r.card, "members")[uid] = true
	}
	return true
}

func (r *cardReader) takeKeywords(p property) bool {
	keywords := p.fields(',')
	if len(keywords) > maxFields {
		return false
	}
	for _, keyword := range keywords {
		if keyword != "" {
			member(r.card, "keywords")[keyword] = true
		}
	}
	return true
}

func (r *cardReader) takeEntry(p property) bool {
	m, found := findMapping(func(m mapping) bool { return m.name == p.name })
	if !found || strings.Trim(p.value, "; ") == "" {
		return found // an empty value says nothing, and phones would show it instead of a new one
	}
	entry := m.read(p.value)
	if entry == nil {
		return false
	}
	if m.kind != "" {
		entry["kind"] = m.kind
	}
	if !m.plain {
		p.takeUsage(entry)
		if p.group != "" && r.grouped[p.group] == nil {
			r.grouped[p.group] = entry
		}
	}
	member(r.card, m.list)[r.takeID(p, m.list)] = entry
	p.keepParams(entry, "vCardParams")
	return true
}

// takeID returns the PROP-ID of p (RFC 9555 §2.3.18), or else the next free one of k1, k2 and so on.
func (r *cardReader) takeID(p property, list string) string {
	id, entries := strings.Join(p.params["prop-id"], ""), member(r.card, list)
	delete(p.params, "prop-id")
	for !validID().MatchString(id) || entries[id] != nil {
		r.lastID[list]++
		id = "k" + strconv.Itoa(r.lastID[list])
	}
	return id
}

// takeUsage moves the parameters that say how a value is used into its entry.
func (p property) takeUsage(entry object) {
	for name, context := range contextOfType {
		if p.remove("type", name) {
			member(entry, "contexts")[context] = true
		}
	}
	if p.name == "TEL" {
		p.remove("value", "uri") // the number shows it
		for name, feature := range featureOfType {
			if p.remove("type", name) {
				member(entry, "features")[feature] = true
			}
		}
	}
	if pref, err := strconv.Atoi(strings.Join(p.params["pref"], ",")); err == nil && pref >= 1 && pref <= 100 {
		entry["pref"] = float64(pref)
		delete(p.params, "pref")
	}
}

// takeLabel gives an X-ABLabel to the entry of its group (RFC 9555 §2.11.11).
func (r *cardReader) takeLabel(p property) bool {
	entry := r.grouped[p.group]
	if p.name != "X-ABLABEL" || len(p.params) > 0 || p.text() == "" || entry == nil || entry["label"] != nil {
		return false
	}
	entry["label"] = p.text()
	return true
}

func (p property) keepParams(o object, name string) {
	if params := p.jsonParams(); len(params) > 0 {
		o[name] = params
	}
}

// jsonParams returns the parameters and the group in the form of jCard (RFC 7095 §3.4).
func (p property) jsonParams() object {
	params := object{}
	for name, values := range p.params {
		for _, value := range values {
			params[name] = append(asList(params[name]), value)
		}
		if len(values) == 1 {
			params[name] = values[0]
		}
	}
	if p.group != "" {
		params["group"] = p.group
	}
	return params
}
