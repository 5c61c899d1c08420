package jscalendar

import (
	"cmp"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// Alarms returns the VALARM components of an item that are alerts, by their ids in the Event.
func Alarms(item *calendar.Component) map[string]*calendar.Component {
	found, ids := map[string]*calendar.Component{}, keyring{}
	for _, alarm := range item.Components("VALARM") {
		// Apple's clients write ACTION:NONE to say that an event has no default alarm.
		if alarm.Keyword("ACTION") != "NONE" && readTrigger(alarm.Prop("TRIGGER")) != nil {
			found[ids.id(alarm.Value("JSID"), alarm.Prop("TRIGGER").String())] = alarm
		}
	}
	return found
}

func readAlerts(item *calendar.Component) Object {
	alerts := Object{}
	for id, alarm := range Alarms(item) {
		alert := Object{"@type": "Alert", "trigger": readTrigger(alarm.Prop("TRIGGER")), "action": "display"}
		if alarm.Keyword("ACTION") == "EMAIL" {
			alert["action"] = "email"
		}
		put(alert, "acknowledged", readStamp(alarm, "ACKNOWLEDGED")) // RFC 9074 §6.1
		alerts[id] = alert
	}
	return alerts
}

// readTrigger returns nil for a TRIGGER that is missing or malformed.
func readTrigger(p *calendar.Property) Object {
	if p == nil {
		return nil
	}
	if d, err := calendar.ParseDuration(p.Value); err == nil {
		trigger := Object{"@type": "OffsetTrigger", "offset": d.String()}
		if strings.EqualFold(p.Param("RELATED"), "END") {
			trigger["relativeTo"] = "end"
		}
		return trigger
	}
	if t, err := p.Time(); err == nil {
		return Object{"@type": "AbsoluteTrigger", "when": FormatLocal(t.Wall) + "Z"}
	}
	return nil
}

// hasKnownTrigger is false for an alert that is kept as a JSPROP (RFC 8984 §4.5.2, UnknownTrigger).
func hasKnownTrigger(alert Object) bool {
	kind := object(alert["trigger"])["@type"]
	return alert != nil && (kind == nil || kind == "OffsetTrigger" || kind == "AbsoluteTrigger")
}

func writeAlerts(item *calendar.Component, old, event Object) error {
	want, alarms, gone := object(event["alerts"]), Alarms(item), map[*calendar.Component]bool{}
	for id, alarm := range alarms {
		gone[alarm] = !hasKnownTrigger(object(want[id]))
	}
	item.RemoveComponents(func(c *calendar.Component) bool { return gone[c] })
	for _, id := range sortedKeys(want) {
		alarm, before, alert := alarms[id], object(old[id]), object(want[id])
		if !hasKnownTrigger(alert) || equal(before, alert) {
			continue
		}
		if alarm == nil {
			alarm, before = &calendar.Component{Name: "VALARM"}, nil
			item.Children = append(item.Children, alarm)
		}
		if member := writeAlarm(alarm, before, alert, cmp.Or(text(event["title"]), "Reminder")); member != "" {
			return invalid("alerts/"+id+"/"+member, "has an invalid or unsupported value")
		}
		alarm.Set("JSID", id)
	}
	return nil
}

// writeAlarm returns the name of a member that is invalid, or "".
func writeAlarm(alarm *calendar.Component, old, want Object, title string) (member string) {
	if action := cmp.Or(text(want["action"]), "display"); action != "display" && action != "email" {
		return "action"
	} else if action != old["action"] {
		alarm.Set("ACTION", strings.ToUpper(action))
		alarm.SetText("DESCRIPTION", cmp.Or(alarm.Text("DESCRIPTION"), title)) // RFC 5545 §3.6.6 requires these
		if action == "email" {
			alarm.SetText("SUMMARY", cmp.Or(alarm.Text("SUMMARY"), title))
		}
	}
	if (old == nil || differ(old, want, "trigger")) && !writeTrigger(alarm, object(want["trigger"])) {
		return "trigger"
	}
	if when := want["acknowledged"]; when == nil && old["acknowledged"] != nil {
		alarm.Remove("ACKNOWLEDGED")
	} else if differ(old, want, "acknowledged") && !writeStamp(alarm, "ACKNOWLEDGED", when) {
		return "acknowledged"
	}
	return ""
}

func writeTrigger(alarm *calendar.Component, trigger Object) bool {
	if when, ok := ParseUTC(trigger["when"]); ok && trigger["offset"] == nil {
		alarm.Set("TRIGGER", calendar.InUTC(when).String()).SetParam("VALUE", "DATE-TIME")
		return true
	}
	d, err := calendar.ParseDuration(text(trigger["offset"]))
	p := alarm.Set("TRIGGER", d.String())
	if trigger["relativeTo"] == "end" {
		p.SetParam("RELATED", "END")
	}
	return err == nil
}
