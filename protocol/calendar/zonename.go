package calendar

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
)

// commonZones has a zone for each set of rules that is in wide use. Of two with the same rules, the
// first is chosen unless the TZID names the city of the second.
var commonZones = strings.Fields(`
	Etc/UTC Asia/Ho_Chi_Minh Asia/Bangkok Asia/Jakarta Asia/Singapore Asia/Shanghai Asia/Taipei Australia/Perth
	Asia/Tokyo Asia/Seoul Asia/Yangon Asia/Dhaka Asia/Kathmandu Asia/Kolkata Asia/Karachi Asia/Kabul Asia/Dubai
	Asia/Tehran Asia/Riyadh Asia/Jerusalem Europe/London Europe/Berlin Europe/Paris Europe/Warsaw Europe/Prague
	Europe/Athens Europe/Helsinki Europe/Chisinau Europe/Moscow Europe/Istanbul Asia/Beirut Africa/Johannesburg
	Africa/Cairo Africa/Lagos Africa/Nairobi Africa/Casablanca Atlantic/Azores Atlantic/Cape_Verde
	America/New_York America/Chicago America/Denver America/Phoenix America/Los_Angeles America/Anchorage
	America/Adak America/Halifax America/St_Johns America/Nuuk America/Miquelon America/Havana America/Mexico_City
	America/Bogota America/Caracas America/Sao_Paulo America/Santiago America/Asuncion Pacific/Honolulu
	Pacific/Easter Pacific/Marquesas Australia/Sydney Australia/Brisbane Australia/Adelaide Australia/Darwin
	Australia/Eucla Australia/Lord_Howe Pacific/Norfolk Pacific/Auckland Pacific/Chatham`)

// recentYear is a year in which the IANA database has the rules that Outlook writes today. Outlook
// claims that those rules have held since 1601, so they match no zone in the year of an old event.
const recentYear = 2025

// ZoneName returns the IANA name for a TZID, or "" if there is none. For a TZID that Location does
// not know, or an abbreviation such as "EST", it looks for a zone that has the offsets of the object's
// VTIMEZONE in the year of the object's start, or else in a recent year.
func (o *Object) ZoneName(tzid string) string {
	name, ok := o.zones.names[tzid]
	if ok || len(o.zones.names) >= maxZones {
		return name
	}
	if l := Location(tzid); l != nil {
		name = l.String()
	}
	if tzid != UTC && (name == "" || !strings.ContainsAny(tzid, "/ ")) {
		name = cmp.Or(o.zoneByOffsets(tzid), name)
	}
	if o.zones.names == nil {
		o.zones.names = map[string]string{}
	}
	o.zones.names[tzid] = name
	return name
}

func (o *Object) zoneByOffsets(tzid string) string {
	custom := o.zones.defined(tzid)
	if custom == nil {
		return ""
	}
	start := cmp.Or(o.Main().Time("DTSTART"), o.Main().Time("DUE"))
	for _, year := range []int{max(start.Wall.Year(), 1970), recentYear} {
		if names := custom.equivalents(year, tzid); len(names) > 0 && o.zones.work.Err() == nil {
			return names[max(0, slices.IndexFunc(names, func(name string) bool { return namesCity(tzid, name) }))]
		}
	}
	return ""
}

func namesCity(tzid, name string) bool {
	return strings.Contains(tzid, strings.ReplaceAll(path.Base(name), "_", " "))
}

// equivalents returns the IANA zones that have the same offsets as z in a year. It tries the
// name first before the common ones.
func (z *customZone) equivalents(year int, first string) (names []string) {
	var samples []transition // only instant and to are set
	sample := func(at int64) { samples = append(samples, transition{instant: at, to: z.offset(at)}) }
	for month := range int64(12) {
		sample(startOfMonth(int64(year)*12 + month))
	}
	for _, t := range slices.Concat(z.listed, z.byRule(year)) {
		if fromUnix(t.instant).Year() == year && len(samples) < 32 {
			sample(t.instant - 1)
			sample(t.instant)
		}
	}
	fixed := fmt.Sprintf("Etc/GMT%+d", -samples[0].to/3600) // these names have the opposite sign
	for _, name := range slices.Concat([]string{first}, commonZones, []string{fixed}) {
		l := ianaLocation(name)
		if l != nil && !slices.ContainsFunc(samples, func(t transition) bool { return zoneOf(l)(t.instant) != t.to }) {
			names = append(names, name)
		}
	}
	return names
}
