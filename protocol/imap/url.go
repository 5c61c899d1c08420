package imap

import (
	"errors"
	"math"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// maxURLBytes bounds a URL. It allows for the longest mailbox name with every byte percent-encoded.
const maxURLBytes = 3*maxMailboxBytes + 2048

// URL is an IMAP URL that refers to a message or to a part of one (RFC 5092, RFC 4467 §3).
type URL struct {
	User string // decoded; "" if the URL names none
	Host string // with the port, if any; "" in a relative URL

	Mailbox     string // in UTF-8; "" in a URL that is relative to the selected mailbox
	UIDValidity uint32 // 0: not given
	UID         uint32
	Section     Section

	// The remaining fields are set if the URL has a URLAUTH component.
	Access     URLAccess
	AccessUser string    // decoded, with the access identifiers user+ and submit+
	Expire     time.Time // zero: never
	Rump       string    // the URL as written, up to the end of the access identifier
	Mechanism  string    // upper case; "" if the URL is only a rump
	Token      string
}

// URLAccess says who may use an authorized URL (RFC 4467 §3).
type URLAccess string

// Access identifiers.
const (
	AccessSubmit    URLAccess = "submit" // the submission server, on behalf of one user
	AccessUser      URLAccess = "user"   // IMAP sessions of one user
	AccessAuthUser  URLAccess = "authuser"
	AccessAnonymous URLAccess = "anonymous"
)

// ParseURL parses an absolute or relative URL of a message or message part. Its errors are fit for
// the client, and contain nothing of the URL.
func ParseURL(s string) (*URL, error) {
	if len(s) > maxURLBytes {
		return nil, errors.New("the URL is too long")
	}
	u := &URL{Section: Section{Peek: true}}
	path, err := u.cutServer(s)
	if err != nil {
		return nil, err
	}
	// A ";" within a value is always percent-encoded.
	fields := strings.Split(strings.TrimPrefix(path, "/"), ";")
	if err := u.setMailbox(strings.TrimSuffix(fields[0], "/")); err != nil {
		return nil, err
	}
	if err := u.setParameters(fields[1:]); err != nil {
		return nil, err
	}
	switch {
	case u.UID == 0:
		return nil, errors.New("the URL does not refer to a message")
	case u.Host != "" && u.Mailbox == "":
		return nil, errors.New("the URL names no mailbox")
	case u.Access == "" && !u.Expire.IsZero():
		return nil, errors.New("EXPIRE requires URLAUTH")
	case u.Access == "":
		return u, nil
	case u.User == "":
		return nil, errors.New("a URL with URLAUTH must begin with imap://user@host")
	}
	if u.Rump = s; u.Mechanism != "" {
		u.Rump = s[:len(s)-len(u.Mechanism)-len(u.Token)-2]
	}
	return u, nil
}

// cutServer parses the scheme, user and host, and returns the path.
func (u *URL) cutServer(s string) (path string, err error) {
	scheme, rest, absolute := strings.Cut(s, "://")
	if !absolute || strings.ContainsAny(scheme, "/;") {
		return s, nil
	}
	if !strings.EqualFold(scheme, "imap") {
		return "", errors.New("the URL scheme must be imap")
	}
	server, path, _ := strings.Cut(rest, "/")
	// The last "@" counts, because some clients do not encode the one in a user name.
	at := strings.LastIndexByte(server, '@')
	user, _, _ := strings.Cut(server[:max(at, 0)], ";") // ";AUTH=" may follow
	if u.Host = server[at+1:]; u.Host == "" {
		return "", errors.New("the URL names no host")
	}
	u.User, err = unescapeURL(user)
	return path, err
}

func (u *URL) setMailbox(encoded string) error {
	name, err := unescapeURL(encoded)
	if len(name) > maxMailboxBytes {
		return errors.New("the mailbox name is too long")
	}
	u.Mailbox = CanonicalMailbox(name)
	return err
}

func unescapeURL(s string) (string, error) {
	s, err := url.PathUnescape(s)
	if err != nil || !utf8.ValidString(s) || strings.ContainsAny(s, "\x00\r\n") {
		return "", errors.New("the URL is not valid percent-encoded UTF-8")
	}
	return s, nil
}

// urlParameters are in the order in which they must appear.
var urlParameters = []struct {
	name string
	set  func(u *URL, value string) bool
}{
	{"UIDVALIDITY", func(u *URL, v string) bool { return parseNonZero(v, &u.UIDValidity) }},
	{"UID", func(u *URL, v string) bool { return parseNonZero(v, &u.UID) }},
	{"SECTION", (*URL).setSection},
	{"PARTIAL", (*URL).setPartial},
	{"EXPIRE", (*URL).setExpire},
	{"URLAUTH", (*URL).setAuth},
}

func (u *URL) setParameters(fields []string) error {
	rest := urlParameters
	for i, field := range fields {
		name, value, _ := strings.Cut(field, "=")
		for len(rest) > 0 && !strings.EqualFold(name, rest[0].name) {
			rest = rest[1:]
		}
		if len(rest) == 0 {
			return errors.New("the URL has an unknown, repeated or misplaced parameter")
		}
		if i < len(fields)-1 {
			value = strings.TrimSuffix(value, "/")
		}
		if !rest[0].set(u, value) {
			return errors.New("the URL has an invalid " + rest[0].name)
		}
		rest = rest[1:]
	}
	return nil
}

func parseNonZero(s string, into *uint32) bool {
	n, err := strconv.ParseUint(s, 10, 32)
	*into = uint32(n)
	return err == nil && n > 0
}

func (u *URL) setSection(value string) bool {
	text, err := unescapeURL(value)
	if err != nil || text == "" {
		return false
	}
	p := &parser{b: []byte("[" + text + "]"), maxDepth: 1}
	u.Section = *p.section(true)
	return p.err == nil && p.atEnd() && !u.Section.HasPartial
}

// setPartial parses offset ["." length]. Without a length the range extends to the end.
func (u *URL) setPartial(value string) bool {
	p := &parser{b: []byte(value)}
	s := &u.Section
	s.HasPartial, s.Offset, s.Count = true, int64(p.number64()), math.MaxInt64
	if p.accept('.') {
		s.Count = int64(p.number64())
	}
	return p.err == nil && p.atEnd() && s.Count > 0
}

func (u *URL) setExpire(value string) bool {
	text, err := unescapeURL(value)
	if err == nil {
		u.Expire, err = time.Parse(time.RFC3339, strings.ToUpper(text))
	}
	return err == nil && !u.Expire.IsZero()
}

// setAuth parses access [":" mechanism ":" token].
func (u *URL) setAuth(value string) bool {
	access, verifier, signed := strings.Cut(value, ":")
	if signed {
		mechanism, token, _ := strings.Cut(verifier, ":")
		isHex := len(token) >= 32 && strings.Trim(token, "0123456789abcdefABCDEF") == ""
		if !isHex || !isAtom(mechanism) {
			return false
		}
		u.Mechanism, u.Token = strings.ToUpper(mechanism), token
	}
	kind, user, hasUser := strings.Cut(access, "+")
	switch u.Access = URLAccess(strings.ToLower(kind)); u.Access {
	case AccessSubmit, AccessUser:
		u.AccessUser, _ = unescapeURL(user)
		return u.AccessUser != ""
	case AccessAuthUser, AccessAnonymous:
		return !hasUser
	}
	return false
}

// url reads a URL argument. Unlike an astring, an unquoted URL may contain "%".
func (p *parser) url() string {
	if c := p.peek(); c == '"' || c == '{' {
		return p.str()
	}
	s := p.while(func(c byte) bool { return isAstringChar(c) || c == '%' })
	if s == "" {
		p.fail("URL expected")
	}
	return s
}
