package dav

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// MaxExpandedBytes bounds the text of one object after its recurrence is expanded.
const MaxExpandedBytes = 4 << 20

// CalendarData says which part of each calendar object a report wants (RFC 4791 §9.6). The zero
// value wants the object as it is stored.
type CalendarData struct {
	part          *part
	expand, limit *calendar.Range
}

// part is a CALDAV:comp.
type part struct {
	name               string
	allProps, allComps bool
	props              map[string]bool // true: without the value
	comps              []*part
}

// ReadCalendarData reads the CALDAV:calendar-data among the properties of a report.
func ReadCalendarData(report *Element) (d CalendarData, err error) {
	e := report.Child(WebDAV.Name("prop")).Child(CalDAV.Name("calendar-data"))
	if !strings.EqualFold(cmp.Or(e.Attribute("content-type"), "text/calendar"), "text/calendar") || cmp.Or(e.Attribute("version"), "2.0") != "2.0" {
		return d, Forbidden(CalDAV.Name("supported-calendar-data"), "only iCalendar 2.0 is supported")
	} else if e.size() > MaxProperties {
		return d, errTooManyProperties()
	}
	if comp := e.Child(CalDAV.Name("comp")); comp != nil {
		d.part = readPart(comp)
	}
	if expand := e.Child(CalDAV.Name("expand")); expand != nil {
		d.expand, err = ReadClosedRange(expand)
	} else if limit := e.Child(CalDAV.Name("limit-recurrence-set")); limit != nil {
		d.limit, err = ReadClosedRange(limit)
	}
	return d, err
}

// readPart takes an empty element for the whole component, as the example in RFC 4791 §7.8.1 does.
func readPart(e *Element) *part {
	isEmpty := len(e.Children) == 0
	p := &part{name: nameOf(e), props: map[string]bool{},
		allProps: isEmpty || e.Child(CalDAV.Name("allprop")) != nil, allComps: isEmpty || e.Child(CalDAV.Name("allcomp")) != nil}
	for _, prop := range e.All(CalDAV.Name("prop")) {
		p.props[nameOf(prop)] = prop.Attribute("novalue") == "yes"
	}
	for _, comp := range e.All(CalDAV.Name("comp")) {
		p.comps = append(p.comps, readPart(comp))
	}
	return p
}

// IsWhole reports whether the stored text is wanted, so that it need not be parsed.
func (d CalendarData) IsWhole() bool { return d == CalendarData{} }

// Expands reports whether the result may have up to MaxExpandedBytes.
func (d CalendarData) Expands() bool { return d.expand != nil }

// Encode returns the wanted part of an object. The error may be calendar.ErrTooComplex.
func (d CalendarData) Encode(o *calendar.Object, opts calendar.Options) (text []byte, err error) {
	root := o.Root
	if d.expand != nil {
		root, err = expanded(o, *d.expand, opts)
	} else if d.limit != nil {
		root, err = limited(o, *d.limit, opts)
	}
	if err != nil {
		return nil, err
	} else if d.part != nil {
		root = d.part.of(root)
	}
	return root.Encode(), nil
}

func (p *part) of(c *calendar.Component) *calendar.Component {
	out := &calendar.Component{Name: c.Name}
	for _, prop := range c.Props {
		if noValue, wanted := p.props[prop.Name]; noValue {
			out.Props = append(out.Props, &calendar.Property{Name: prop.Name, Params: prop.Params})
		} else if wanted || p.allProps {
			out.Props = append(out.Props, prop)
		}
	}
	for _, child := range c.Children {
		if i := slices.IndexFunc(p.comps, func(p *part) bool { return p.name == child.Name }); i >= 0 {
			out.Children = append(out.Children, p.comps[i].of(child))
		} else if p.allComps {
			out.Children = append(out.Children, child)
		}
	}
	return out
}

// limited leaves out the overrides that affect no time in r, where they are or where they were
// moved from (RFC 4791 §9.6.6).
func limited(o *calendar.Object, r calendar.Range, opts calendar.Options) (*calendar.Component, error) {
	index, err := o.Index()
	if err != nil {
		return nil, err
	}
	master, _ := index.Instance(calendar.Time{})
	root := &calendar.Component{Name: o.Root.Name, Props: o.Root.Props, Children: slices.Clone(o.Root.Children)}
	root.RemoveComponents(func(item *calendar.Component) bool {
		id := item.Time("RECURRENCE-ID")
		if id.IsZero() || item.Prop("RECURRENCE-ID").Param("RANGE") != "" {
			return false
		}
		original := calendar.Instance{Local: id, Start: o.Instant(id, opts.Floating)}
		original.End = original.Start.Add(master.End.Sub(master.Start))
		now, found := index.Instance(id)
		if start := o.Instant(now.Local, opts.Floating); found { // the index has floating times in UTC
			now.Start, now.End = start, start.Add(now.End.Sub(now.Start))
		}
		return !original.Overlaps(r) && (!found || !now.Overlaps(r))
	})
	return root, nil
}

// expanded returns one item for each instance in r, without time zones (RFC 4791 §9.6.5).
func expanded(o *calendar.Object, r calendar.Range, opts calendar.Options) (*calendar.Component, error) {
	var list []calendar.Instance
	sizes, total := map[*calendar.Component]int{}, 0
	err := o.Each(r, opts, func(in calendar.Instance) bool {
		if sizes[in.Item] == 0 {
			sizes[in.Item] = len(asItem(o, in, opts).Encode())
		}
		list, total = append(list, in), total+sizes[in.Item]
		return total <= MaxExpandedBytes
	})
	if err != nil || total > MaxExpandedBytes || opts.Budget != nil && !opts.Budget.Spend(total/32) {
		return nil, cmp.Or(err, calendar.ErrTooComplex)
	}
	slices.SortFunc(list, func(a, b calendar.Instance) int { return a.Start.Compare(b.Start) })
	root := &calendar.Component{Name: o.Root.Name, Props: o.Root.Props}
	for _, in := range list {
		root.Children = append(root.Children, asItem(o, in, opts))
	}
	return root, nil
}

// asItem describes one instance. Times with a zone are in UTC; dates and floating times stay what they
// are. The item shares what does not change with the object.
func asItem(o *calendar.Object, in calendar.Instance, opts calendar.Options) *calendar.Component {
	item := &calendar.Component{Name: in.Item.Name, Children: in.Item.Children}
	add := func(name string, t calendar.Time) {
		if t.Zone != "" {
			t = calendar.InUTC(o.Instant(t, opts.Floating))
		}
		item.Add(name, "").SetTime(t)
	}
	for _, p := range in.Item.Props {
		switch isEnd := p.Name == "DTEND" || p.Name == "DUE"; {
		case slices.Contains([]string{"RRULE", "RDATE", "EXRULE", "EXDATE", "RECURRENCE-ID"}, p.Name):
		case p.Name == "DTSTART":
			add(p.Name, in.Local)
		case isEnd && in.Local.Zone != "":
			add(p.Name, calendar.InUTC(in.End))
		case isEnd:
			add(p.Name, o.In(in.End, in.Local, opts.Floating))
		case p.Name == "DURATION" && in.Local.Zone != "": // a day in the zone may not have 24 hours
			item.Add(p.Name, calendar.Duration{Exact: in.End.Sub(in.Start)}.String())
		default:
			item.Props = append(item.Props, p)
		}
	}
	if !in.ID.IsZero() {
		add("RECURRENCE-ID", in.ID)
	}
	return item
}
