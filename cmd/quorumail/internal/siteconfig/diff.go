package siteconfig

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/resource"
)

// A Change creates, updates or removes one object.
type Change struct {
	Action string        `json:"action"`
	Kind   string        `json:"kind"`
	Name   string        `json:"name"`
	Line   int           `json:"line,omitempty"`
	Fields []FieldChange `json:"fields,omitempty"`
	Note   string        `json:"note,omitempty"`
	Status string        `json:"status"`

	rank      int // orders the calls within a phase
	callsLeft int
	resource  *resource.Resource // if the change saves one
}

// Values of Change.Action.
const (
	Create = "create"
	Update = "update"
	Remove = "remove"
)

// Values of Change.Status.
const (
	Pending = "pending"
	Partial = "partial" // some of its calls have succeeded
	Done    = "done"
	Failed  = "failed"
	Unknown = "unknown" // a call got no response
)

// A FieldChange has Old and New for a single value, and Added and Removed for a list.
type FieldChange struct {
	Name    string   `json:"name"`
	Old     string   `json:"old,omitempty"`
	New     string   `json:"new,omitempty"`
	Added   []string `json:"added,omitempty"`
	Removed []string `json:"removed,omitempty"`
}

// String returns a description such as "create account an@example.org".
func (c *Change) String() string { return c.Action + " " + c.Kind + " " + c.Name }

// compare sets c.Fields. old is nil for a new object.
func (c *Change) compare(o, old *object) {
	c.Fields = nil
	for _, f := range o.kind.fields {
		before, after := old.list(f.name), o.list(f.name)
		switch {
		case f.writeOnly || slices.Equal(before, after):
		case f.described.Type == resource.File:
			c.Fields = append(c.Fields, FieldChange{Name: f.name, Old: digest(old.text(f.name)), New: digest(o.text(f.name))})
		case f.shape == scalar:
			c.Fields = append(c.Fields, FieldChange{Name: f.name,
				Old: cmp.Or(old.text(f.name), f.fallback), New: cmp.Or(o.text(f.name), f.fallback)})
		default:
			c.Fields = append(c.Fields, FieldChange{Name: f.name, Added: without(after, before), Removed: without(before, after)})
		}
	}
}

// digest stands for the content of a file in a diff.
func digest(content string) string {
	if content == "" {
		return ""
	}
	return fmt.Sprintf("(file %08x)", crc32.ChecksumIEEE([]byte(content)))
}

func (c *Change) touches(names ...string) bool {
	return slices.ContainsFunc(c.Fields, func(f FieldChange) bool { return slices.Contains(names, f.Name) })
}

// ifTouched returns nil for an unchanged field, so that a request does not undo a concurrent change.
func ifTouched[T any](c *Change, name string, value func(name string) T) *T {
	if !c.touches(name) {
		return nil
	}
	return new(value(name))
}

// Differs reports whether the site differs from the file, including what the plan skips.
func (p *Plan) Differs() bool { return len(p.Changes)+len(p.Skipped) > 0 }

// Diff describes the plan for an administrator.
func (p *Plan) Diff() string {
	var b strings.Builder
	counts := map[string]int{}
	for _, c := range p.Changes {
		counts[c.Action]++
		c.write(&b)
	}
	for _, s := range p.Skipped {
		fmt.Fprintf(&b, "! %s %s: %s\n", s.Kind, s.Name, s.Reason)
	}
	for _, note := range p.Notes {
		fmt.Fprintf(&b, "Note: %s\n", note)
	}
	if b.Len() > 0 {
		b.WriteString("\n")
	}
	switch {
	case !p.Differs():
		b.WriteString("No changes. The site matches the file.\n")
	case len(p.Changes) == 0:
		fmt.Fprintf(&b, "No changes; %d skipped.\n", len(p.Skipped))
	default:
		fmt.Fprintf(&b, "Plan: %d to create, %d to update, %d to remove, %d skipped.\n",
			counts[Create], counts[Update], counts[Remove], len(p.Skipped))
	}
	return b.String()
}

var symbols = map[string]string{Create: "+", Update: "~", Remove: "-"}

func (c *Change) write(b *strings.Builder) {
	fmt.Fprintf(b, "%s %s %s", symbols[c.Action], c.Kind, c.Name)
	if c.Note != "" {
		fmt.Fprintf(b, " (%s)", c.Note)
	}
	b.WriteString("\n")
	for _, f := range c.Fields {
		if strings.Contains(f.Old+f.New, "\n") {
			f.Old, f.New = strconv.Quote(f.Old), strconv.Quote(f.New)
		}
		for _, v := range f.Removed {
			fmt.Fprintf(b, "    %s: - %s\n", f.Name, v)
		}
		for _, v := range f.Added {
			fmt.Fprintf(b, "    %s: + %s\n", f.Name, v)
		}
		switch {
		case len(f.Added)+len(f.Removed) > 0:
		case c.Action == Create:
			fmt.Fprintf(b, "    %s: %s\n", f.Name, f.New)
		default:
			fmt.Fprintf(b, "    %s: %s -> %s\n", f.Name, cmp.Or(f.Old, `""`), cmp.Or(f.New, `""`))
		}
	}
}
