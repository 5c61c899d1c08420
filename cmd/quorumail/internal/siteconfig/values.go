package siteconfig

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// The functions in this file validate a value and return its normalized form.

func verbatim(s string) (string, error) { return s, nil }

func keyword(s string) (string, error) { return strings.ToLower(s), nil }

func composed(s string) (string, error) { return norm.NFC.String(s), nil }

func pattern(s string) (string, error) { return composed(strings.Join(strings.Fields(s), " ")) }

func headerPattern(s string) (string, error) {
	name, text, _ := strings.Cut(s, ":")
	if len(strings.Fields(name)) != 1 || text == "" {
		return "", fmt.Errorf(`%q needs a field name and a pattern, such as "X-Mailer: bulk"`, s)
	}
	return pattern(strings.TrimSpace(name) + ": " + text)
}

func boolean(s string) (string, error) {
	switch strings.ToLower(s) {
	case "true", "yes", "on":
		return "true", nil
	case "false", "no", "off":
		return "false", nil
	}
	return "", fmt.Errorf("%q is not valid: use true or false", s)
}

func optional(normalize func(string) (string, error)) func(string) (string, error) {
	return func(s string) (string, error) {
		if s == "" {
			return "", nil
		}
		return normalize(s)
	}
}

func domain(s string) (string, error) {
	name, err := smtp.ParseDomain(s)
	if err != nil {
		return "", fmt.Errorf("cannot use %q: %w", s, err)
	}
	return name, nil
}

func parseAddress(s string) (smtp.Address, error) {
	a, err := smtp.ParseAddress(input.BareAddress(s))
	if err != nil {
		return a, fmt.Errorf("cannot use %q: %w", s, err)
	}
	return a, nil
}

func address(s string) (string, error) {
	a, err := parseAddress(s)
	return a.Canonical(), err
}

// recipient keeps the case of the local part, which can matter to a remote server (RFC 5321 §2.4).
func recipient(s string) (string, error) {
	a, err := parseAddress(s)
	return a.String(), err
}

func sharedName(s string) (string, error) {
	name, ok := state.CanonicalName(s)
	if !ok || strings.Contains(name, state.Separator) {
		return "", fmt.Errorf("%q is not a valid folder name", s)
	}
	return name, nil
}

// A unit is what a quota counts.
type unit int

const (
	bytesUnit unit = iota
	countUnit
)

func (u unit) accountQuota(s string) (string, error) {
	if strings.EqualFold(s, "default") {
		return "default", nil
	}
	return u.domainLimit(s)
}

func (u unit) domainLimit(s string) (string, error) {
	if strings.EqualFold(s, "none") || strings.EqualFold(s, "unlimited") {
		return "none", nil
	}
	n, err := input.Size(s)
	switch {
	case u == countUnit && (err != nil || strings.Trim(s, "0123456789") != ""):
		return "", fmt.Errorf(`%q is not valid: use a whole number or "none"`, s)
	case err == nil && n == 0:
		return "", errors.New(`0 is ambiguous: use "none" for no limit`)
	}
	return u.format(n), err
}

// format is the reverse of object.number.
func (u unit) format(n int64) string {
	switch {
	case n == 0:
		return ""
	case n == store.Unlimited:
		return "none"
	case u == bytesUnit:
		return store.FormatSize(n)
	}
	return strconv.FormatInt(n, 10)
}
