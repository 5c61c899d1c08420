package ldap

// Filter is the condition of a search (RFC 4511 §4.5.1.7).
type Filter struct {
	Kind      FilterKind
	Operands  []Filter // of And and Or any number (RFC 4526), of Not one
	Attribute string
	Value     string

	Initial, Final string // of Substrings
	Any            []string

	Rule string // of Extensible
	InDN bool   // of Extensible: the parts of an entry's name count as its attributes
}

// FilterKind is a filter's tag.
type FilterKind byte

// The kinds of filter.
const (
	And            FilterKind = contextual | constructed
	Or             FilterKind = contextual | constructed | 1
	Not            FilterKind = contextual | constructed | 2
	Equal          FilterKind = contextual | constructed | 3
	Substrings     FilterKind = contextual | constructed | 4
	GreaterOrEqual FilterKind = contextual | constructed | 5
	LessOrEqual    FilterKind = contextual | constructed | 6
	Present        FilterKind = contextual | 7
	Approximate    FilterKind = contextual | constructed | 8
	Extensible     FilterKind = contextual | constructed | 9
)

func (f *fields) filter() Filter {
	tag := f.peek()
	out := Filter{Kind: FilterKind(tag)}
	if out.Kind == Present {
		out.Attribute = f.text(tag)
		return out
	}
	switch in := f.open(tag); out.Kind {
	case And, Or:
		for in.more() {
			out.Operands = append(out.Operands, in.filter())
		}
	case Not:
		out.Operands = []Filter{in.filter()}
	case Equal, GreaterOrEqual, LessOrEqual, Approximate:
		out.Attribute, out.Value = in.text(tagString), in.text(tagString)
	case Substrings:
		out.Attribute = in.text(tagString)
		in.open(tagSequence).substrings(&out)
	case Extensible:
		out.Rule, out.Attribute = in.optionalText(contextual|1), in.optionalText(contextual|2)
		out.Value, out.InDN = in.text(contextual|3), in.flag(contextual|4)
	default:
		f.fail("unknown filter tag %#x", tag)
	}
	return out
}

// substrings takes an empty list, too, which is what Thunderbird makes of "**".
func (f *fields) substrings(out *Filter) {
	out.Initial = f.optionalText(contextual)
	for f.peek() == contextual|1 {
		out.Any = append(out.Any, f.text(contextual|1))
	}
	out.Final = f.optionalText(contextual | 2)
	if f.more() {
		f.fail("substrings are out of order")
	}
}
