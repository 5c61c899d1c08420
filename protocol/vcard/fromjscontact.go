package vcard

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
)

// FromJSContact converts a card that was decoded from JSON, as RFC 9555 §3 describes. Values without
// a vCard form become JSPROP properties.
func FromJSContact(card map[string]any) *Document {
	d := &Document{version: Version4, properties: writeCard(card, false)}
	patches := missingFrom(d.JSContact(), card)
	if len(patches) == 0 {
		return d
	}
	// The patches name entries by id, so the ids must hold if a client reorders the properties.
	d.properties = writeCard(card, true)
	for _, p := range patches {
		d.properties = append(d.properties, p.property())
	}
	return d
}

// cardWriter collects the vCard 4.0 properties of one JSContact card.
type cardWriter struct {
	properties []property
	allIDs     bool
	labels     map[int]string // by the index of the labelled property
}

func writeCard(card object, allIDs bool) []property {
	w := &cardWriter{allIDs: allIDs, labels: map[int]string{}}
	w.add("PRODID", escaper.Replace(asText(card["prodId"])))
	w.add("UID", uriEscaper.Replace(asText(card["uid"])))
	w.add("KIND", escaper.Replace(asText(card["kind"])))
	w.addName(card)
	for i, m := range mappings {
		if i == 0 || mappings[i-1].list != m.list {
			w.addEntries(m.list, asObject(card[m.list]))
		}
	}
	w.add("CATEGORIES", joinFields(",", slices.Sorted(maps.Keys(asObject(card["keywords"])))...))
	for _, uid := range slices.Sorted(maps.Keys(asObject(card["members"]))) {
		w.add("MEMBER", uriEscaper.Replace(memberURI(uid)))
	}
	for _, jCard := range asList(card["vCardProps"]) {
		if p, ok := fromJCard(asList(jCard)); ok {
			w.properties = append(w.properties, p)
		}
	}
	if t, err := time.Parse(time.RFC3339, asText(card["updated"])); err == nil {
		w.add("REV", t.UTC().Format(basicTime))
	}
	return w.withLabels()
}

var hasScheme = lazy.Regexp(`^(?i:urn|mailto|tel|sips?|xmpp|https?):`)

// memberURI returns a uid as the URI that MEMBER requires (RFC 6350 §6.6.5).
func memberURI(uid string) string {
	if hasScheme().MatchString(uid) {
		return uid
	}
	return uuidPrefix + uid
}

func (w *cardWriter) add(name, value string) {
	if value != "" {
		w.properties = append(w.properties, property{name: name, value: value})
	}
}

func (w *cardWriter) addName(card object) {
	name := asObject(card["name"])
	c := &Card{Name: *withComponents(name)}
	w.properties = append(w.properties, newProperty("FN", name[fullParams], escaper.Replace(c.FullName())))
	fields := make([]string, len(allNameKinds))
	for i, kind := range allNameKinds {
		var values []string
		for _, component := range c.Name.Components {
			if component.Kind == kind {
				values = append(values, component.Value)
			}
		}
		fields[i] = joinFields(",", values...)
	}
	switch {
	case cmp.Or(fields...) != "" || hasOrganization(card, c.Name.Full): // a company has no personal name
	case card["kind"] == "group": // Apple's clients take the name of a group from the first field
		fields[0] = escaper.Replace(c.Name.Full)
	default: // phones show N rather than FN
		fields[1] = escaper.Replace(c.Name.Full)
	}
	if cmp.Or(fields[len(nameKinds):]...) == "" {
		fields = fields[:len(nameKinds)]
	}
	w.properties = append(w.properties, newProperty("N", name["vCardParams"], strings.Join(fields, ";")))
}

func hasOrganization(card object, name string) bool {
	for _, organization := range asObject(card["organizations"]) {
		if asText(asObject(organization)["name"]) == name {
			return true
		}
	}
	return false
}

func (w *cardWriter) addEntries(list string, entries object) {
	written, withIDs := 0, w.allIDs
	for _, id := range sortedKeys(entries) {
		entry := asObject(entries[id])
		m, found := findMapping(func(m mapping) bool {
			return m.list == list && (m.kind == "" || m.kind == cmp.Or(asText(entry["kind"]), "title")) // RFC 9553 §2.2.5
		})
		if !found {
			continue
		}
		p := newProperty(m.name, entry["vCardParams"], m.write(entry))
		if strings.Trim(p.value, "; ") == "" {
			continue
		}
		written++
		if withIDs = withIDs || id != "k"+strconv.Itoa(written); withIDs && validID().MatchString(id) {
			p.params["prop-id"] = []string{id}
		}
		if !m.plain {
			p.addUsage(entry)
			w.labels[len(w.properties)] = asText(entry["label"])
		}
		w.properties = append(w.properties, p)
	}
}

// addUsage is the reverse of takeUsage.
func (p property) addUsage(entry object) {
	for _, name := range slices.Sorted(maps.Keys(contextOfType)) {
		if asObject(entry["contexts"])[contextOfType[name]] == true {
			p.addType(strings.ToUpper(name))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(featureOfType)) {
		if p.name == "TEL" && asObject(entry["features"])[featureOfType[name]] == true {
			p.addType(strings.ToUpper(name))
		}
	}
	if p.name == "TEL" && hasScheme().MatchString(p.value) {
		p.params["value"] = []string{"uri"}
	}
	if pref := asInt(entry["pref"]); pref > 0 {
		p.params["pref"] = []string{strconv.Itoa(pref)}
	}
}

// withLabels returns the properties with an X-ABLabel after each that has a label. A labelled
// property without a group gets one that no other property has.
func (w *cardWriter) withLabels() (all []property) {
	used, n := map[string]bool{}, 0
	for _, p := range w.properties {
		used[strings.ToLower(p.group)] = true
	}
	for i, p := range w.properties {
		if w.labels[i] == "" {
			all = append(all, p)
			continue
		}
		for !validName().MatchString(p.group) {
			if n++; !used["item"+strconv.Itoa(n)] {
				p.group = "item" + strconv.Itoa(n)
			}
		}
		all = append(all, p, property{group: p.group, name: "X-ABLABEL", value: escaper.Replace(w.labels[i])})
	}
	return all
}
