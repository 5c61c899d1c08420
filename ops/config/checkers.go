package config

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/filter/reach"
)

// Checker is a program that judges mail, and where it is.
type Checker struct {
	Name      string
	Addresses []string // at least one, as reach.Parse makes them; they stand in for each other
}

// checkerSetting is a list of "name=address". unnamed is the name of addresses without one; "": each needs one.
func checkerSetting(name, unnamed string, port int, doc string) SettingOf[[]Checker] {
	parse := func(s string) ([]Checker, error) { return parseCheckers(s, unnamed, port) }
	return newSetting(name, "addresses", nil, noRange, doc, parse, func([]Checker) error { return nil }, func(list []Checker) string {
		var parts []string
		for _, c := range list {
			for _, a := range c.Addresses {
				parts = append(parts, strings.TrimPrefix(c.Name+"="+a, unnamed+"="))
			}
		}
		return strings.Join(parts, ", ")
	})
}

// addressesSetting is a list of addresses of one program.
func addressesSetting(name string, port int, doc string) SettingOf[[]string] {
	parse := func(s string) ([]string, error) { return reach.Parse(s, port) }
	return newSetting(name, "addresses", nil, noRange, doc, parse, func([]string) error { return nil }, func(list []string) string { return strings.Join(list, ", ") })
}

// maxCheckerAddresses bounds those of one setting: a message may have to wait for each.
const maxCheckerAddresses = 16

func parseCheckers(s, unnamed string, port int) (list []Checker, err error) {
	if len(List(s)) > maxCheckerAddresses {
		return nil, i18n.Errorf(nil, "config.list-too-long", "the list has %d entries: give at most %d", len(List(s)), maxCheckerAddresses)
	}
	for _, part := range List(s) {
		name, address, named := strings.Cut(part, "=")
		if name = strings.ToLower(name); !named {
			name, address = unnamed, part
		}
		if !validCheckerName(name) || address == "" {
			return nil, i18n.Errorf(nil, "config.bad-scanner", "%q needs a name (letters and digits) and an address, as in scanner=127.0.0.1:%d", part, port)
		}
		parsed, err := reach.Parse(address, port)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(list, func(c Checker) bool { return c.Name == name }); i < 0 {
			list = append(list, Checker{name, parsed})
		} else if !slices.Contains(list[i].Addresses, parsed[0]) {
			list[i].Addresses = append(list[i].Addresses, parsed...)
		}
	}
	return list, nil
}

func validCheckerName(name string) bool {
	return name != "" && len(name) <= 64 && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") == ""
}

// PerChecker is a value for all checkers, and others for some of them: "1m, rspamd=20s".
type PerChecker[T any] struct {
	all  T
	own  map[string]T // by a checker's name, or by its kind
	text string
}

// Of is the value of a checker with a name, of a kind (clamd, rspamd, spamd, milter).
func (p PerChecker[T]) Of(name, kind string) T {
	for _, key := range []string{name, kind} {
		if v, ok := p.own[key]; ok {
			return v
		}
	}
	return p.all
}

// Names are those that have a value of their own.
func (p PerChecker[T]) Names() []string { return slices.Sorted(maps.Keys(p.own)) }

// perCheckerSetting makes of a setting one that each checker can have for itself. own are those that do by default.
func perCheckerSetting[T any](one SettingOf[T], own string) SettingOf[PerChecker[T]] {
	example := one.Default + ", " + own
	parse := func(s string) (PerChecker[T], error) { return parsePerChecker(one, s, example) }
	value, err := parse(example)
	if err != nil {
		panic(err) // a default that is none
	}
	return newSetting(one.Name, one.Type+" for each checker", value, i18n.Message{Code: one.allowed.Code, Args: one.allowed.Args, Text: one.Range}, one.Doc, parse, func(PerChecker[T]) error { return nil }, func(p PerChecker[T]) string { return p.text })
}

func parsePerChecker[T any](one SettingOf[T], s, example string) (PerChecker[T], error) {
	parts := List(strings.ToLower(s))
	p := PerChecker[T]{own: map[string]T{}, text: strings.Join(parts, ", ")}
	malformed := i18n.Errorf(nil, "config.bad-scanner-overrides", "%q is not valid: give the default first, then at most one override per scanner, as in %q", one.StandardValue(s), one.StandardValue(example))
	if len(parts) == 0 || strings.Contains(parts[0], "=") {
		return p, malformed
	}
	var err error
	if p.all, err = one.parse(parts[0]); err != nil {
		return p, errors.Unwrap(err) // without the setting's name, which is added once more
	}
	for _, part := range parts[1:] {
		name, text, named := strings.Cut(part, "=")
		if _, twice := p.own[name]; twice || !named || !validCheckerName(name) {
			return p, malformed
		}
		if p.own[name], err = one.parse(text); err != nil {
			return p, errors.Unwrap(err)
		}
	}
	return p, nil
}
