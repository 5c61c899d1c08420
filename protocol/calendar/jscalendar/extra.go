package jscalendar

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// reserved are the properties, besides fields and collections, that no JSPROP may stand for: they
// have a mapping, are renamed by Normalize, or belong to JMAP.
var reserved = slices.Concat(timingNames, seriesNames, []string{"@type", "uid", "updated", "organizerCalendarAddress",
	"method", "excluded", "excludedRecurrenceRules", "recurrenceRules", "replyTo",
	"id", "baseEventId", "calendarIds", "isDraft", "isOrigin", "utcStart", "utcEnd"})

// isMapped reports whether a property of an Event has another place in iCalendar than a JSPROP.
func isMapped(name string) bool {
	return members[name] != nil || slices.Contains(reserved, name) || slices.ContainsFunc(fields, func(f field) bool { return f.name == name })
}

// extraOf returns what an Event has beyond the mapped properties of its item, by path.
func extraOf(mapped, event Object) Object {
	extra := Object{}
	for name, value := range event {
		if !isMapped(name) {
			extra[pointerEncoder.Replace(name)] = value
		} else if members[name] != nil {
			for id, entry := range object(value) {
				addExtraMembers(extra, name, id, object(object(mapped[name])[id]), object(entry))
			}
		}
	}
	return extra
}

func addExtraMembers(extra Object, collection, id string, mapped, entry Object) {
	path := collection + "/" + id
	if mapped == nil {
		extra[path] = entry
		return
	}
	for member, value := range entry {
		if members[collection][member] == nil && value != nil {
			extra[path+"/"+pointerEncoder.Replace(member)] = value
		}
	}
	for role, value := range object(entry["roles"]) {
		if collection == "participants" && value == true && isExtraRole(role) {
			extra[path+"/roles/"+pointerEncoder.Replace(role)] = true
		}
	}
}

func isExtraRole(name string) bool {
	return name != "owner" && name != "attendee" && !slices.ContainsFunc(roles, func(role [2]string) bool { return role[1] == name })
}

func writeExtra(item *calendar.Component, extra Object) error {
	item.Remove("JSPROP")
	for _, path := range sortedKeys(extra) {
		raw, err := json.Marshal(extra[path])
		if err != nil || path == "" {
			return invalid(path, "cannot be stored")
		}
		item.Add("JSPROP", calendar.EscapeText(string(raw))).SetParam("JSPTR", path)
	}
	return nil
}

// readExtra adds the values of the JSPROP properties to an Event. Anybody can send those in an
// invitation, and other clients do not keep them up to date, so they never replace a mapped value.
func readExtra(item *calendar.Component, event Object) {
	for _, p := range item.All("JSPROP") {
		var value any
		path := p.Param("JSPTR")
		if json.Unmarshal([]byte(p.Text()), &value) != nil || value == nil || !isExtra(strings.SplitN(path, "/", 5), value) {
			continue
		}
		if top, _, _ := strings.Cut(path, "/"); members[top] != nil && event[top] == nil && strings.Count(path, "/") == 1 {
			event[top] = Object{}
		}
		if parent, name := locate(event, path); parent != nil && parent[name] == nil {
			parent[name] = value
		}
	}
}

// isExtra reports whether extraOf could have returned a value for the steps of a path.
func isExtra(steps []string, value any) bool {
	name := pointerDecoder.Replace(steps[0])
	switch {
	case len(steps) == 1:
		return name != "" && !isMapped(name) && !equal(value, defaults[name])
	case members[name] == nil:
		return false
	case len(steps) == 2:
		return checkEntry(name, steps[1], value) == nil && !needsMapping(name, object(value))
	case len(steps) == 3:
		return members[name][steps[2]] == nil && steps[2] != "sendTo"
	}
	return len(steps) == 4 && name == "participants" && steps[2] == "roles" && value == true && isExtraRole(steps[3])
}

// needsMapping reports whether an entry would have an effect, and so cannot hide in a JSPROP.
func needsMapping(collection string, entry Object) bool {
	switch collection {
	case "participants":
		return entry["calendarAddress"] != nil || entry["sendTo"] != nil || strings.Contains(text(entry["email"]), "@")
	case "alerts":
		return hasKnownTrigger(entry)
	}
	return false
}
