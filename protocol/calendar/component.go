package calendar

import (
	"slices"
	"strings"

	ics "github.com/arran4/golang-ical"
)

// ProductID is the PRODID of the calendars that this package creates.
const ProductID = "-//Quorumail//Calendar//EN"

// Component is a block from BEGIN to END. Names of components, properties and parameters are in
// upper case.
type Component struct {
	Name     string
	Props    []*Property
	Children []*Component
}

// Property is a content line. Its methods that only read accept a nil receiver.
type Property struct {
	Name   string
	Params []Param
	Value  string // as it is written: text is still escaped
}

// Param is a parameter of a property. Its values have no quotes and no escapes.
type Param struct {
	Name   string
	Values []string
}

// NewCalendar returns a VCALENDAR with the required properties and the given components.
func NewCalendar(children ...*Component) *Component {
	return &Component{Name: "VCALENDAR", Children: children,
		Props: []*Property{{Name: "VERSION", Value: "2.0"}, {Name: "PRODID", Value: ProductID}}}
}

// Prop returns the first property with a name, or nil.
func (c *Component) Prop(name string) *Property {
	for _, p := range c.Props {
		if p.Name == name {
			return p
		}
	}
	return nil
}

// All returns the properties with a name.
func (c *Component) All(name string) (list []*Property) {
	for _, p := range c.Props {
		if p.Name == name {
			list = append(list, p)
		}
	}
	return list
}

// Value returns the value of the first property with a name as it is written, or "".
func (c *Component) Value(name string) string {
	if p := c.Prop(name); p != nil {
		return p.Value
	}
	return ""
}

// Keyword returns the value of a property such as STATUS in upper case, or "".
func (c *Component) Keyword(name string) string {
	return strings.ToUpper(strings.TrimSpace(c.Value(name)))
}

// Text returns the unescaped value of the first property with a name, or "".
func (c *Component) Text(name string) string { return c.Prop(name).Text() }

// Add appends a property, and returns it.
func (c *Component) Add(name, value string) *Property {
	p := &Property{Name: name, Value: value}
	c.Props = append(c.Props, p)
	return p
}

// Set replaces all properties with a name by one without parameters, and returns it.
func (c *Component) Set(name, value string) *Property {
	first := c.Prop(name)
	if first == nil {
		return c.Add(name, value)
	}
	c.Props = slices.DeleteFunc(c.Props, func(p *Property) bool { return p.Name == name && p != first })
	first.Params, first.Value = nil, value
	return first
}

// SetText is Set for text that is not escaped yet. Empty text removes the property.
func (c *Component) SetText(name, text string) {
	if text == "" {
		c.Remove(name)
		return
	}
	c.Set(name, EscapeText(text))
}

// Remove removes all properties with the given names.
func (c *Component) Remove(names ...string) {
	c.Props = slices.DeleteFunc(c.Props, func(p *Property) bool { return slices.Contains(names, p.Name) })
}

// Components returns the children with a name.
func (c *Component) Components(name string) (list []*Component) {
	for _, child := range c.Children {
		if child.Name == name {
			list = append(list, child)
		}
	}
	return list
}

// RemoveComponents removes the children for which f returns true.
func (c *Component) RemoveComponents(f func(*Component) bool) {
	c.Children = slices.DeleteFunc(c.Children, f)
}

// Clone returns a deep copy.
func (c *Component) Clone() *Component {
	out := &Component{Name: c.Name, Props: make([]*Property, len(c.Props))}
	for i, p := range c.Props {
		out.Props[i] = p.Clone()
	}
	for _, child := range c.Children {
		out.Children = append(out.Children, child.Clone())
	}
	return out
}

// Clone returns a copy. It shares the lists of parameter values, which SetParam never modifies.
func (p *Property) Clone() *Property {
	return &Property{Name: p.Name, Params: slices.Clone(p.Params), Value: p.Value}
}

// Text returns the unescaped value.
func (p *Property) Text() string {
	if p == nil {
		return ""
	}
	if !strings.Contains(p.Value, `\`) {
		return p.Value
	}
	return ics.FromText(p.Value)
}

// EscapeText escapes a value of the type TEXT (RFC 5545 §3.3.11).
func EscapeText(text string) string { return ics.ToText(strings.ReplaceAll(text, "\r\n", "\n")) }

// ParamValues returns the values of a parameter.
func (p *Property) ParamValues(name string) []string {
	if p != nil {
		for _, param := range p.Params {
			if param.Name == name {
				return param.Values
			}
		}
	}
	return nil
}

// Param returns the value of a parameter, or "". A comma counts as a part of it, because some
// clients do not quote names that have one.
func (p *Property) Param(name string) string { return strings.Join(p.ParamValues(name), ",") }

// SetParam replaces a parameter, and returns p. Without a value, or with an empty one, it removes it.
func (p *Property) SetParam(name string, values ...string) *Property {
	at := slices.IndexFunc(p.Params, func(param Param) bool { return param.Name == name })
	switch remove := len(values) == 0 || len(values) == 1 && values[0] == ""; {
	case remove:
		p.Params = slices.DeleteFunc(p.Params, func(param Param) bool { return param.Name == name })
	case at < 0:
		p.Params = append(p.Params, Param{name, values})
	default:
		p.Params[at].Values = values
	}
	return p
}

// Email returns the mail address of an ORGANIZER or ATTENDEE as it is written, or "" if it has none.
func (p *Property) Email() string {
	if p == nil {
		return ""
	}
	scheme, address, _ := strings.Cut(strings.TrimSpace(p.Value), ":")
	if strings.EqualFold(scheme, "mailto") {
		return address
	}
	return p.Param("EMAIL") // RFC 7986 §6.2
}
