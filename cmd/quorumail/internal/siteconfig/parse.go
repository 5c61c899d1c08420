package siteconfig

import (
	"errors"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorumail/quorumail/store"
)

// formatVersion is the value of the optional key "version".
const formatVersion = "1"

// A File is the desired configuration.
type File struct {
	collection
	problems Problems
}

// Parse reads a file in any common encoding. It keeps the valid parts of an invalid file, so that
// NewPlan can report all problems at once.
func Parse(raw []byte) *File {
	f := &File{collection: newCollection()}
	root, err := decode(raw)
	if err != nil {
		if !errors.As(err, &f.problems) {
			f.problems.add(0, "%v", err)
		}
		return f
	}
	for _, p := range f.pairs(root, "the file") {
		f.parseSection(p)
	}
	if len(f.sections) == 0 && len(f.problems) == 0 {
		f.problems.add(0, "the file has none of the sections %s", sectionNames())
	}
	return f
}

// Err returns the Problems that are evident without reading the site, or nil.
func (f *File) Err() error { return f.problems.err() }

func sectionNames() string {
	var names []string
	for _, k := range kinds {
		names = append(names, k.section)
	}
	return strings.Join(names, ", ")
}

func (f *File) parseSection(p pair) {
	i := slices.IndexFunc(kinds, func(k *kind) bool { return k.section == p.key })
	switch {
	case p.key == "version":
		if v, ok := f.scalar(p.value, p.key); ok && v != formatVersion {
			f.problems.add(p.line, "version %q is not supported: this release reads version %s", v, formatVersion)
		}
	case i < 0:
		f.problems.add(p.line, "unknown section %q: use %s", p.key, sectionNames())
	case isNull(p.value):
		f.problems.add(p.line, "section %s is empty: remove it to leave it unmanaged, or write [] if there should be none", p.key)
	case p.value.Kind != yaml.ScalarNode && len(p.value.Content) == 0:
		f.sections[kinds[i]] = nil
	case kinds[i] == settings:
		f.parseSettings(p.value, "")
	case p.value.Kind != yaml.SequenceNode:
		f.problems.add(p.line, `section %s must be a list whose entries start with "- %s:"`, p.key, kinds[i].key.name)
	default:
		for _, n := range p.value.Content {
			f.parseObject(kinds[i], n)
		}
	}
}

func (f *File) parseObject(k *kind, n *yaml.Node) {
	o := &object{kind: k, line: n.Line, values: map[string][]string{}, fieldLines: map[string]int{}, valueLines: map[string]int{}}
	problemsBefore := len(f.problems)
	pairs := []pair{{k.key.name, n.Line, n}} // "- example.org" is short for "- name: example.org"
	if n.Kind != yaml.ScalarNode {
		pairs = f.pairs(n, "an entry of "+k.section)
	}
	for _, p := range pairs {
		o.fieldLines[p.key] = p.line
		switch fd, known := k.field(p.key); {
		case p.key == k.key.name:
			o.key = strings.Join(f.parseValues(o, k.key, p.value), "")
		case known:
			o.put(fd, f.parseValues(o, fd, p.value))
		default:
			f.problems.add(p.line, "unknown key %q in %s: %s", p.key, k.section, k.keyAdvice(p.key))
		}
	}
	if o.key == "" {
		if o.fieldLines[k.key.name] == 0 || len(f.problems) == problemsBefore {
			f.problems.add(n.Line, "the %s has no %s", k.noun, k.key.name)
		}
		return
	}
	for _, fd := range k.fields {
		if fd.required && o.fieldLines[fd.name] == 0 {
			f.problems.add(n.Line, "%s needs the key %q", o, fd.name)
		}
	}
	o.invalid = len(f.problems) > min(problemsBefore, maxProblems)
	f.addOnce(o.complete())
}

func (f *File) addOnce(o *object) {
	if first := f.find(o.kind, o.key); first != nil {
		f.problems.add(o.line, "duplicate entry: %s is already on line %d", first, first.line)
		return
	}
	f.add(o)
}

func (k *kind) keyAdvice(unknown string) string {
	if f, ok := k.field(unknown + "_file"); ok {
		return "keep secrets out of this file, and use " + f.name
	}
	names := []string{k.key.name}
	for _, f := range k.fields {
		names = append(names, f.name)
	}
	return "use " + strings.Join(names, ", ")
}

func (f *File) parseValues(o *object, fd field, n *yaml.Node) (values []string) {
	add := func(prefix string, n *yaml.Node) {
		if _, ok := f.scalar(n, fd.name); !ok {
			return
		}
		switch value, err := fd.normalize(prefix + fd.trim(n.Value)); {
		case err != nil:
			f.problems.add(n.Line, "%s: %s", fd.name, store.ErrorText(err))
		case value == "" && (fd.shape == set || fd.required || fd.described.Key):
			f.problems.add(n.Line, "%s cannot be empty", fd.name)
		default:
			values, o.valueLines[value] = append(values, value), n.Line
		}
	}
	switch {
	case fd.shape == scalar:
		add("", n)
	case fd.shape == mapping && len(items(n)) > 0:
		for _, p := range f.pairs(n, fd.name) {
			add(p.key+": ", p.value)
		}
	default:
		// A rule that silently lost a condition would match more mail.
		if o.kind == rules && len(items(n)) == 0 {
			f.problems.add(n.Line, "%s cannot be empty", fd.name)
		}
		for _, item := range items(n) {
			add("", item)
		}
	}
	return values
}
