package uidl

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/pop3"
)

// Warning describes what happens to messages that are imported without their unique-ids.
const Warning = `POP3 UIDLs were not kept, so POP3 clients that are set to "leave on server" will download these messages again`

// FromHeader returns the id in the X-UIDL field, or "" if there is no valid one.
func FromHeader(h mime.Header) string {
	if id := strings.TrimSpace(h.Get("X-UIDL")); pop3.ValidUIDL(id) {
		return id
	}
	return ""
}

// Maildir holds the unique-ids of the messages in one Maildir folder. A nil Maildir has none.
type Maildir struct {
	ids     map[string]string // by file name without flags
	assumed bool              // some ids were computed with Dovecot's default format
}

// ParseMaildir reads the contents of the files courierpop3dsizelist and dovecot-uidlist. Either may
// be empty.
func ParseMaildir(courierSizeList, dovecotUIDList []byte) (*Maildir, error) {
	m := &Maildir{ids: map[string]string{}}
	// Courier's ids come first: a site that converted to Dovecot has kept them.
	if err := scan(courierSizeList, m.readCourier); err != nil {
		return nil, fmt.Errorf("read courierpop3dsizelist: %w", err)
	}
	if err := scan(dovecotUIDList, m.readDovecot); err != nil {
		return nil, fmt.Errorf("read dovecot-uidlist: %w", err)
	}
	return m, nil
}

// Of returns the id of the message with the given file name, or "" if it has none.
func (m *Maildir) Of(fileName string) string {
	if m == nil {
		return ""
	}
	return m.ids[withoutFlags(fileName)]
}

// Note returns what the administrator should know about the ids, or "".
func (m *Maildir) Note() string {
	if m == nil || !m.assumed {
		return ""
	}
	return `POP3 UIDLs were computed with Dovecot's default pop3_uidl_format; if the old server used another format, ` +
		`POP3 clients that are set to "leave on server" will download these messages again`
}

func (m *Maildir) set(fileName, id string) {
	if pop3.ValidUIDL(id) {
		m.ids[withoutFlags(fileName)] = id
	}
}

// withoutFlags cuts a Maildir file name at the info separator. Copies on Windows use ";" or "!".
func withoutFlags(name string) string {
	if i := strings.IndexAny(name, ":;!"); i >= 0 {
		return name[:i]
	}
	return name
}

func scan(data []byte, read func(*bufio.Scanner) error) error {
	lines := bufio.NewScanner(bytes.NewReader(data))
	return errors.Join(read(lines), lines.Err())
}

// firstLine returns the fields of the first line.
func firstLine(lines *bufio.Scanner) []string {
	lines.Scan()
	return strings.Fields(strings.TrimPrefix(lines.Text(), "\ufeff"))
}

var errFormat = errors.New("unknown file format")

// readCourier reads "/VERSION NEXT VALIDITY", followed by lines "FILE SIZE NUMBER:VALIDITY[:UTF8]".
// Version 1 has no validity.
func (m *Maildir) readCourier(lines *bufio.Scanner) error {
	if header := firstLine(lines); len(header) > 0 && !strings.HasPrefix(header[0], "/") {
		return errFormat
	}
	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) < 3 {
			continue
		}
		name := strings.Join(fields[:len(fields)-2], " ")
		number, rest, _ := strings.Cut(fields[len(fields)-1], ":")
		switch validity, _, _ := strings.Cut(rest, ":"); {
		case number == "0": // the message is older than the numbering, and its file name is the id
			m.set(name, courierEscape(withoutFlags(name)))
		case validity == "" || validity == "0":
			m.set(name, "UID"+number)
		default:
			m.set(name, "UID"+number+"-"+validity)
		}
	}
	return nil
}

func courierEscape(name string) string {
	var b strings.Builder
	for _, c := range []byte(name) {
		if c <= ' ' || c > '~' || c == '\'' || c == '"' || c == '+' {
			fmt.Fprintf(&b, "+%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}

// readDovecot reads "3 VVALIDITY NNEXT", followed by lines "UID [FIELD...] :FILE". The field P
// holds a saved id. Version 1 has "1 VALIDITY NEXT" and lines "UID FILE".
func (m *Maildir) readDovecot(lines *bufio.Scanner) error {
	header := firstLine(lines)
	if len(header) == 0 {
		return nil
	}
	validity := fieldValue(header, "V")
	if header[0] == "1" && len(header) > 1 {
		validity = header[1]
	}
	uidValidity, err := strconv.ParseUint(validity, 10, 32)
	if err != nil {
		return errFormat
	}
	for lines.Scan() {
		before, name, found := strings.Cut(lines.Text(), " :")
		if !found {
			before, name, _ = strings.Cut(lines.Text(), " ")
		}
		number, extensions, _ := strings.Cut(before, " ")
		uid, err := strconv.ParseUint(number, 10, 32)
		switch saved := fieldValue(strings.Fields(extensions), "P"); {
		case err != nil || name == "":
		case saved != "":
			m.set(name, saved)
		case m.Of(name) == "":
			m.set(name, fmt.Sprintf("%08x%08x", uid, uidValidity))
			m.assumed = true
		}
	}
	return nil
}

// fieldValue returns the rest of the first field that starts with key.
func fieldValue(fields []string, key string) string {
	for _, f := range fields {
		if value, ok := strings.CutPrefix(f, key); ok {
			return value
		}
	}
	return ""
}
