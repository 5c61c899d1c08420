package vcard

import (
	"bytes"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
)

// property is a content line (RFC 6350 §3.3).
type property struct {
	group, name string
	params      map[string][]string // by name in lower case
	value       string              // in UTF-8, with its backslash escapes
}

func (p property) has(param, value string) bool {
	return slices.ContainsFunc(p.params[param], func(v string) bool { return strings.EqualFold(v, value) })
}

var (
	lineEnds      = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n", "\uFEFF", "")
	namesCharset  = lazy.Regexp(`(?i);CHARSET=`)
	contentLine   = lazy.Regexp(`^[ \t]*(?:([\w-]+)\.)?([\w-]+)((?:;(?:"[^"]*"|[^":])*)?):`)
	parameter     = lazy.Regexp(`;(?:([\w-]+)=)?((?:"[^"]*"|[^";])*)`)
	encodedOctets = lazy.Regexp(`(?:=[0-9A-Fa-f]{2})+`)
)

// These limits are far beyond real cards. A group may have all contacts as its members.
const (
	maxCardProperties = MaxCards
	maxParameterBytes = 2 << 10
	maxParameters     = 16 // of a property, and values of one TYPE
)

// readVCards calls add with the properties of each card.
func readVCards(raw []byte, add func([]property) error) (err error) {
	text := lineEnds.Replace(string(raw))
	// A line may be folded within a character.
	if !namesCharset().Match(raw) && !utf8.ValidString(strings.NewReplacer("\n ", "", "\n\t", "").Replace(text)) {
		if raw, err = decodeText(raw); err != nil {
			return err
		}
		text = string(raw)
	}
	var card []property
	for begun, rest := -1, text; err == nil; {
		if rest == "" {
			if begun >= 0 {
				return &Problem{Code: "incomplete", Line: 1 + strings.Count(text[:begun], "\n")}
			}
			break
		}
		at := len(text) - len(rest)
		var p property
		switch p, rest = cutProperty(rest); {
		case p.name == "BEGIN" && begun >= 0:
			rest = ""
		case p.name == "BEGIN":
			begun, card = at, nil
		case p.name == "END" && begun >= 0:
			begun, err = -1, add(card)
		case len(card) == maxCardProperties:
			err = &Problem{Code: "tooLarge"}
		case p.name != "" && begun >= 0:
			card = append(card, p)
		}
	}
	return err
}

// cutProperty reads a line with its continuation lines. The name is empty if that is no property.
func cutProperty(text string) (p property, rest string) {
	first, rest, _ := strings.Cut(text, "\n")
	line := []byte(first)
	quoted := bytes.Contains(bytes.ToUpper(line[:max(bytes.IndexByte(line, ':'), 0)]), []byte("QUOTED-PRINTABLE"))
	for rest != "" {
		next, after, _ := strings.Cut(rest, "\n")
		if softBreak := quoted && bytes.HasSuffix(line, []byte("=")) && !strings.EqualFold(next, "END:VCARD"); softBreak {
			line = append(line[:len(line)-1], next...)
		} else if rest[0] == ' ' || rest[0] == '\t' {
			line = append(line, next[1:]...)
		} else {
			break
		}
		rest = after
	}
	m := contentLine().FindSubmatch(line[:min(len(line), maxParameterBytes)])
	if m == nil {
		return p, rest
	}
	p = property{group: strings.ToLower(string(m[1])), name: strings.ToUpper(string(m[2])), params: parseParameters(string(m[3]))}
	p.decodeValue(line[len(m[0]):])
	return p, rest
}

// parseParameters also takes the bare values of vCard 2.1, as in TEL;WORK;VOICE.
func parseParameters(text string) map[string][]string {
	params := map[string][]string{}
	for _, m := range parameter().FindAllStringSubmatch(text, maxParameters) {
		name, value := strings.ToLower(m[1]), strings.ToValidUTF8(strings.ReplaceAll(m[2], `"`, ""), "")
		switch upper := strings.ToUpper(value); {
		case name == "" && (upper == "QUOTED-PRINTABLE" || upper == "BASE64"):
			params["encoding"] = []string{value}
		case name == "" || name == "type":
			params["type"] = append(params["type"], strings.SplitN(value, ",", maxParameters)...)
		default:
			params[name] = append(params[name], value)
		}
	}
	return params
}

// decodeValue undoes the encodings of vCard 2.1, and removes their parameters.
func (p *property) decodeValue(raw []byte) {
	if p.has("encoding", "quoted-printable") {
		raw = encodedOctets().ReplaceAllFunc(bytes.TrimSuffix(raw, []byte("=")), func(octets []byte) []byte {
			decoded, _ := hex.DecodeString(strings.ReplaceAll(string(octets), "=", "")) // it has matched
			return decoded
		})
		delete(p.params, "encoding")
	}
	if p.value = string(raw); !utf8.Valid(raw) { // an editor may have converted the file, but not its labels
		p.value = mime.DecodeCharset(strings.Join(p.params["charset"], ""), raw)
	}
	delete(p.params, "charset")
	p.value = strings.ReplaceAll(lineEnds.Replace(norm.NFC.String(strings.TrimSpace(p.value))), "\n", `\n`)
}

var (
	escaper   = strings.NewReplacer(`\`, `\\`, ",", `\,`, ";", `\;`, "\r\n", `\n`, "\n", `\n`, "\r", `\n`)
	unescaper = strings.NewReplacer(`\\`, `\`, `\,`, ",", `\;`, ";", `\:`, ":", `\n`, "\n", `\N`, "\n")
)

func (p property) text() string { return strings.TrimSpace(unescaper.Replace(p.value)) }

// maxFields bounds the fields of one value.
const maxFields = 100

// fields splits the value at the separators that are not escaped.
func (p property) fields(separator byte) (fields []string) {
	for _, part := range splitValue(p.value, separator) {
		fields = append(fields, property{value: part}.text())
	}
	return fields
}

func joinFields(separator string, fields ...string) string {
	escaped := make([]string, len(fields))
	for i, field := range fields {
		escaped[i] = escaper.Replace(field)
	}
	return strings.Join(escaped, separator)
}

var (
	validName    = lazy.Regexp(`^[\w-]+$`)
	noLineBreaks = strings.NewReplacer("\r", "", "\n", "")
)

// append writes the property in lines of at most 75 bytes (RFC 6350 §3.2).
func (p property) append(b []byte) []byte {
	line := p.name
	if validName().MatchString(p.group) {
		line = p.group + "." + line
	}
	line = strings.ToValidUTF8(noLineBreaks.Replace(line+p.paramText()+":"+p.value), "")
	for len(line) > 74 {
		n := 74
		for !utf8.RuneStart(line[n]) {
			n--
		}
		b, line = append(append(b, line[:n]...), "\r\n "...), line[n:]
	}
	return append(append(b, line...), "\r\n"...)
}

// paramText repeats the name of a parameter for each value, which all clients understand. Where that
// would multiply a long name, it writes a list instead (RFC 6350 §5).
func (p property) paramText() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(p.params)) {
		if !validName().MatchString(name) {
			continue
		}
		before := ";" + strings.ToUpper(name) + "="
		for _, value := range p.params[name] {
			if value = strings.ReplaceAll(value, `"`, "'"); strings.ContainsAny(value, ":;,") {
				value = `"` + value + `"`
			}
			if text.WriteString(before + value); len(name)*len(p.params[name]) > maxParameterBytes {
				before = ","
			}
		}
	}
	return text.String()
}
