package sieve

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Include names a script that another one includes.
type Include struct {
	Name   string
	Global bool // It is a script of the site.
}

// Includes returns the scripts that its include commands name.
func (s *Script) Includes() []Include { return slices.Clone(s.includes) }

// RFC 6609 §3.2
var includeCommand = &definition{
	needs:      "include",
	tags:       []parameter{{name: ":personal", group: "location"}, {name: ":global", group: "location"}, {name: ":once"}, {name: ":optional"}},
	positional: []parameter{{name: "the script", takes: aString}},
	check: func(c *compiler, n *node) error {
		if name := n.text("the script"); name == "" || strings.ContainsFunc(name, unicode.IsControl) || c.varies(name) {
			return i18n.Errorf(nil, "sieve.invalid-include", "needs the name of a script, without variables")
		}
		c.script.includes = append(c.script.includes, Include{Name: n.text("the script"), Global: n.has(":global")})
		return nil
	},
	do: (*run).include,
}

func (r *run) include(n *node) {
	name := norm.NFC.String(n.text("the script"))
	var script *Script
	if find := r.in.Host.Script; find != nil && r.spend(1, workPerQuestion) {
		var err error
		script, err = find(name, n.has(":global"))
		r.abort(err)
	}
	switch {
	case script == nil && n.has(":optional"):
	case script == nil:
		r.fail(i18n.New("sieve.script-not-found", "script %q does not exist", name))
	case !r.spend(1, int(script.work)): // the Host may have compiled it just now
	case n.has(":once") && slices.Contains(r.ran, script.id):
	case slices.Contains(r.running, script.id):
		r.fail(i18n.New("sieve.recursive-include", "%q includes itself", name))
	case len(r.running) > maxIncludeDepth || len(r.ran) > maxIncludes:
		r.fail(i18n.New("sieve.too-many-includes", "more than %d included scripts, or includes nested more than %d deep", maxIncludes, maxIncludeDepth))
	default:
		r.enter(script)
	}
}

// RFC 6609 §3.3
var returnCommand = &definition{needs: "include", do: func(r *run, n *node) { r.leaving = n }}

// RFC 6609 §3.4.1
var globalCommand = &definition{
	needs:      "include",
	positional: []parameter{{name: "the names", takes: aList, needs: "variables", literal: true, valid: validIdentifier}},
	do: func(r *run, n *node) {
		for _, name := range n.list("the names") {
			name = strings.ToLower(name)
			if _, local := r.variables[name]; local {
				r.fail(i18n.New("sieve.variable-exists", "%q is already a variable of this script", name))
			}
			r.imported[name] = true
		}
	},
}

// checkNamespace knows the one namespace that there is (RFC 6609 §3.4.2), and returns a variable's name without it.
func (c *compiler) checkNamespace(name string) (string, error) {
	namespace, rest, found := strings.Cut(name, ".")
	switch {
	case !found:
		return name, nil
	case !strings.EqualFold(namespace, "global") || validIdentifier(rest) != nil:
		return "", i18n.Errorf(nil, "sieve.unknown-namespace", "the variable %q is in an unknown namespace", name)
	}
	return rest, c.need("include")
}
