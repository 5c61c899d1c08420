package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// Setting describes one cluster setting, whatever its type.
type Setting struct {
	Name         string // as it is stored
	StandardName string // as it is documented; often the same as Name
	Type         string // such as "size", "number", "duration", "yes or no", "choice" or "text"
	Default      string // as Normalize returns it
	Range        string // for people: "64KiB to 1GiB"
	Doc          string
	// Normalize validates a value in either spelling and returns the form in which it is stored.
	// Its error says what is allowed.
	Normalize func(value string) (string, error)

	allowed i18n.Message // Range in the standard spelling
}

// DocMessage returns Doc for translation.
func (s Setting) DocMessage() i18n.Message { return i18n.ByCode("setting."+s.Name, s.Doc) }

// RangeMessage returns Range in the standard spelling, for translation.
func (s Setting) RangeMessage() i18n.Message { return s.allowed }

// noRange is the range of a setting whose description says what is allowed.
var noRange i18n.Message

// Lookup finds the stored value of a setting, and whether there is one.
type Lookup func(name string) (value string, ok bool)

// SettingOf is a setting whose value is a T.
type SettingOf[T any] struct {
	Setting
	parse func(string) (T, error)
	value T // the default
}

// From returns the setting's value: the stored one, or the default if there is none or a version of the program with other limits
// stored it.
func (s SettingOf[T]) From(lookup Lookup) T {
	if text, ok := lookup(s.Name); ok {
		if v, err := s.parse(text); err == nil {
			return v
		}
	}
	return s.value
}

// newSetting builds a setting. A value must pass parse and then check.
func newSetting[T any](name, kind string, value T, span i18n.Message, doc string, parse func(string) (T, error), check func(T) error, format func(T) string) SettingOf[T] {
	s := SettingOf[T]{value: value}
	s.Setting = Setting{Name: name, StandardName: settingAliases.standard(name), Type: kind, Default: format(value), Range: span.Text, Doc: doc}
	s.allowed, s.allowed.Text = span, s.StandardValue(span.Text)
	s.parse = func(text string) (T, error) {
		v, err := parse(strings.TrimSpace(text))
		if err == nil {
			err = check(v)
		}
		if err != nil {
			return v, fmt.Errorf("%s: %w", s.StandardName, err)
		}
		return v, nil
	}
	s.Normalize = func(text string) (string, error) {
		_, text = StoredSpelling(name, text)
		v, err := s.parse(text)
		if err != nil {
			return "", err
		}
		return format(v), nil
	}
	return s
}

// within returns the description of a range and the check for it.
func within[T int | int64 | time.Duration](least, most T, format func(T) string) (span i18n.Message, check func(T) error) {
	span = i18n.New("config.range", "%s to %s", format(least), format(most))
	return span, func(v T) error {
		if v < least || v > most {
			return i18n.Errorf(nil, "config.out-of-range", "%s is out of range: choose %s", format(v), span)
		}
		return nil
	}
}

// atMost checks the length of a list.
func atMost[T any](most int) func([]T) error {
	return func(list []T) error {
		if len(list) > most {
			return i18n.Errorf(nil, "config.list-too-long", "the list has %d entries: give at most %d", len(list), most)
		}
		return nil
	}
}

func sizeSetting(name string, value, least, most int64, doc string) SettingOf[int64] {
	span, check := within(least, most, store.FormatSize)
	return newSetting(name, "size", value, span, doc, input.Size, check, store.FormatSize)
}

func intSetting(name string, value, least, most int, doc string) SettingOf[int] {
	span, check := within(least, most, strconv.Itoa)
	parse := func(s string) (int, error) { return parseNumber(s, span) }
	return newSetting(name, "number", value, span, doc, parse, check, strconv.Itoa)
}

func durationSetting(name string, value, least, most time.Duration, doc string) SettingOf[time.Duration] {
	span, check := within(least, most, formatDuration)
	return newSetting(name, "duration", value, span, doc, parseDurationOrZero, check, formatDuration)
}

func parseDurationOrZero(s string) (time.Duration, error) {
	if s == "0" {
		return 0, nil
	}
	return ParseDuration(s)
}

func boolSetting(name string, value bool, doc string) SettingOf[bool] {
	parse := func(s string) (bool, error) {
		switch strings.ToLower(s) {
		case "yes", "true", "on":
			return true, nil
		case "no", "false", "off":
			return false, nil
		}
		return false, i18n.Errorf(nil, "config.not-a-boolean", "%q is not valid: use yes or no", s)
	}
	format := func(v bool) string {
		if v {
			return "yes"
		}
		return "no"
	}
	return newSetting(name, "yes or no", value, noRange, doc, parse, func(bool) error { return nil }, format)
}

// maxNetworks bounds a list of networks.
const maxNetworks = 256

func networksSetting(name, doc string) SettingOf[[]netip.Prefix] {
	return newSetting(name, "networks", nil, noRange, doc, parseNetworks, atMost[netip.Prefix](maxNetworks), formatNetworks)
}

// parseNetworks reads addresses and networks with commas between them.
func parseNetworks(s string) ([]netip.Prefix, error) {
	var list []netip.Prefix
	for part := range strings.SplitSeq(s, ",") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		p, err := parseNetwork(part)
		if err != nil {
			return nil, err
		}
		list = append(list, p)
	}
	return list, nil
}

func parseNetwork(s string) (netip.Prefix, error) {
	if ip, err := netip.ParseAddr(s); err == nil && ip.Zone() == "" {
		ip = ip.Unmap()
		return netip.PrefixFrom(ip, ip.BitLen()), nil
	}
	p, err := netip.ParsePrefix(s)
	if err != nil || p.Addr().Is4In6() {
		return p, i18n.Errorf(nil, "config.bad-network", "%q is not a valid network: use a form such as 192.0.2.0/24, 2001:db8::/32 or 192.0.2.1", s)
	}
	if p != p.Masked() {
		return p, i18n.Errorf(nil, "config.host-bits", "%q has host bits set: did you mean %s?", s, p.Masked())
	}
	return p, nil
}

func formatNetworks(list []netip.Prefix) string {
	var parts []string
	for _, p := range list {
		if p.IsSingleIP() {
			parts = append(parts, p.Addr().String())
		} else {
			parts = append(parts, p.String())
		}
	}
	return strings.Join(parts, ", ")
}

// maxHosts bounds a list of names: a certificate has to be sent with each connection.
const maxHosts = 50

func hostsSetting(name, doc string) SettingOf[[]string] {
	return newSetting(name, "names", nil, noRange, doc, parseHosts, atMost[string](maxHosts), commas)
}

// parseHosts reads host names and IP addresses with commas or spaces between them.
func parseHosts(s string) (list []string, err error) {
	for _, one := range List(s) {
		if ip, err := netip.ParseAddr(one); err == nil && ip.Zone() == "" {
			one = ip.Unmap().String()
		} else if one, err = smtp.ParseDomain(one); err != nil || strings.HasPrefix(one, "[") {
			return nil, i18n.Errorf(nil, "config.bad-host-list", "%q contains an invalid host name: give comma-separated names such as mail.example.org", s)
		}
		if !slices.Contains(list, one) {
			list = append(list, one)
		}
	}
	return list, nil
}

func textSetting(name, value string, check func(string) error, doc string) SettingOf[string] {
	same := func(s string) string { return s }
	return newSetting(name, "text", value, noRange, doc, func(s string) (string, error) { return s, nil }, check, same)
}
