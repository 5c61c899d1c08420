package smtp

import (
	"errors"
	"fmt"
	"strings"
)

// ParsePath reads the path at the start of s, the argument of MAIL FROM: or RCPT TO: (RFC 5321 §4.1.2), and returns what follows its
// closing bracket: nothing, or a space and parameters. "<>" gives the null address. "<postmaster>", in any case, gives an address without
// a domain (RFC 5321 §4.5.1). A source route is read and ignored (RFC 5321 appendix C). Scanners and other devices leave the brackets out, or put
// blanks between them and the address, and cannot be told otherwise: both are read. Errors wrap [ErrAddress].
func ParsePath(s string) (path Address, rest string, err error) {
	path, rest, err = parsePath(s)
	if err != nil {
		return Address{}, "", invalidAddress(err)
	}
	return path, rest, nil
}

func parsePath(s string) (Address, string, error) {
	inner, rest, err := cutBrackets(s)
	if err != nil {
		return Address{}, "", err
	}
	if rest != "" && rest[0] != ' ' {
		return Address{}, "", errors.New("unexpected text after the closing bracket")
	}
	if inner == "" {
		return Address{}, rest, nil
	}
	if inner, err = cutRoute(inner); err != nil {
		return Address{}, "", err
	}
	if strings.EqualFold(inner, "postmaster") {
		return Address{Local: inner}, rest, nil
	}
	a, err := parseAddress(inner)
	return a, rest, err
}

// cutBrackets splits off what stands between the brackets, or before the first space where there are none.
func cutBrackets(s string) (inner, rest string, err error) {
	if !strings.HasPrefix(s, "<") {
		end := outsideQuotes(s, ' ')
		if end < 0 {
			end = len(s)
		}
		if end == 0 {
			return "", "", errors.New("no address")
		}
		return s[:end], s[end:], nil
	}
	end := outsideQuotes(s, '>')
	if end < 0 {
		return "", "", errors.New("no closing bracket")
	}
	return strings.Trim(s[1:end], " "), s[end+1:], nil
}

// outsideQuotes finds the first c that is not within quotes; -1: there is none.
func outsideQuotes(s string, c byte) int {
	quoted := false
	for i := 0; i < len(s); i++ {
		switch {
		case quoted && s[i] == '\\':
			i++
		case s[i] == '"':
			quoted = !quoted
		case s[i] == c && !quoted:
			return i
		}
	}
	return -1
}

// cutRoute takes away "@one,@two:". The hosts in it must be well formed all the same: what looks like a route and is none is an attempt to
// be read in two ways.
func cutRoute(s string) (string, error) {
	if !strings.HasPrefix(s, "@") {
		return s, nil
	}
	for {
		host, ok := strings.CutPrefix(s, "@")
		if !ok {
			return "", errors.New("a host in the source route does not start with @")
		}
		end := 0
		if strings.HasPrefix(host, "[") {
			end = strings.IndexByte(host, ']') + 1 // a literal may hold colons
		}
		n := strings.IndexAny(host[end:], ",:")
		if n < 0 {
			return "", errors.New("unterminated source route")
		}
		end += n
		if _, err := ParseDomain(host[:end]); err != nil {
			return "", fmt.Errorf("source route: %w", err)
		}
		s = host[end+1:]
		if host[end] == ':' {
			return s, nil
		}
	}
}
