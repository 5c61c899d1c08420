package jscalendar

import (
	"cmp"
	"maps"
	"strings"
)

// defaults has the default values of the properties of an Event (RFC 8984 §4, §5.1).
var defaults = Object{"title": "", "description": "", "descriptionContentType": "text/plain", "showWithoutTime": false,
	"duration": "PT0S", "status": "confirmed", "freeBusyStatus": "busy", "privacy": "public", "priority": 0.0, "sequence": 0.0,
	"excluded": false, "useDefaultAlerts": false, "mayInviteSelf": false, "mayInviteOthers": false, "hideAttendees": false}

// Default returns the value of a property that an Event does not have. For most it is nil.
func Default(property string) any { return defaults[property] }

// Normalize returns a copy of an Event in the form that this package reads: with the property names
// of JSCalendar 2.0, and without the properties that have their default value.
func Normalize(event Object) (Object, error) {
	event = Clone(event)
	if event["@type"] = cmp.Or[any](event["@type"], "Event"); event["@type"] != "Event" {
		return nil, invalid("@type", `must be "Event"`)
	}
	if err := renameOlder(event); err != nil {
		return nil, err
	}
	maps.DeleteFunc(event, func(name string, value any) bool {
		return value == nil || equal(value, defaults[name]) || isMapped(name) && equal(value, Object{})
	})
	for _, name := range []string{"method", "excluded", "excludedRecurrenceRules"} {
		if event[name] != nil {
			return nil, invalid(name, "cannot be set on a stored event")
		}
	}
	return event, nil
}

// renameOlder replaces the properties of RFC 8984 that JSCalendar 2.0 has renamed.
func renameOlder(event Object) error {
	if given := event["recurrenceRules"]; given != nil {
		rules, ok := given.([]any)
		if !ok || len(rules) > 1 {
			return invalid("recurrenceRules", "must be a list of at most one rule")
		}
		if event["recurrenceRule"] = nil; len(rules) == 1 {
			event["recurrenceRule"] = rules[0]
		}
	}
	if equal(event["excludedRecurrenceRules"], []any{}) {
		delete(event, "excludedRecurrenceRules")
	}
	if address := addressAmong(event["replyTo"]); address != "" {
		event["organizerCalendarAddress"] = address
	}
	delete(event, "recurrenceRules")
	delete(event, "replyTo")
	for _, value := range object(event["participants"]) {
		if p := object(value); p != nil {
			renameAddress(p)
		}
	}
	return nil
}

func renameAddress(participant Object) {
	if address := addressAmong(participant["sendTo"]); address != "" {
		participant["calendarAddress"] = address
	} else if email := text(participant["email"]); participant["calendarAddress"] == nil && strings.Contains(email, "@") {
		participant["calendarAddress"] = "mailto:" + email
	}
	delete(participant, "sendTo")
}

// addressAmong returns the address in a replyTo or sendTo.
func addressAmong(methods any) string {
	return cmp.Or(text(object(methods)["imip"]), text(object(methods)["other"]))
}
