package folders

import (
	"bytes"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

// candidate is a line that begins with "From", and what follows it. In many mbox files such lines
// are not quoted in message bodies, so both have to be examined.
type candidate struct {
	line   string // with its line end
	length int    // the offset of rest
	rest   []byte // with LF as line end if cr is set
	cr     bool   // the line ends in CR alone
	repair bool   // the line ends in CR alone or in CR CR LF
}

// candidateIn reads the candidate at the beginning of text.
func candidateIn(text []byte) candidate {
	end := bytes.IndexAny(text, "\r\n")
	if end < 0 {
		return candidate{line: string(text), length: len(text)}
	}
	c := candidate{}
	switch tail := text[end:]; {
	case bytes.HasPrefix(tail, []byte("\r\r\n")):
		end, c.repair = end+3, true
	case bytes.HasPrefix(tail, []byte("\r\n")):
		end += 2
	default:
		end, c.cr, c.repair = end+1, tail[0] == '\r', tail[0] == '\r'
	}
	c.line, c.length, c.rest = string(text[:end]), end, text[end:]
	if c.cr {
		c.rest = bytes.ReplaceAll(c.rest, []byte("\r"), []byte("\n"))
	} else if c.repair {
		c.rest = bytes.ReplaceAll(c.rest, []byte("\r\r\n"), []byte("\r\n"))
	}
	// Some exporters write a blank line between the separator and the header.
	if header := bytes.TrimLeft(c.rest, "\r\n"); !c.repair && len(header) < len(c.rest) && looksLikeMail(header, 3) {
		c.length, c.rest = c.length+len(c.rest)-len(header), header
	}
	return c
}

const (
	monthPattern = `(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)`
	timePattern  = `\d{1,2}:\d\d(:\d\d(\.\d+)?)?`
	zonePattern  = `(\s+(\(?[A-Z]{1,5}\)?|(GMT|UTC)?[-+]\d\d:?(\d\d)?))*`
	// asctime with optional seconds and zones, RFC 5322, and ISO 8601
	datePattern = `((Mon|Tue|Wed|Thu|Fri|Sat|Sun),?\s+)?(` +
		monthPattern + `\s+\d{1,2}\s+` + timePattern + zonePattern + `\s+\d{2,4}|` +
		`(\d{1,2}[\s-]+` + monthPattern + `|` + monthPattern + `\s+\d{1,2})[\s-]+\d{2,4}\s+` + timePattern + `|` +
		`\d{4}-\d\d-\d\d[T ]` + timePattern + `(Z|[-+]\d\d:?\d\d)?)` + zonePattern
	senderPattern = `("[^"]*"\S*|\S+ at \S+|[^<>]*<[^<>]*>|\S*)`
)

var (
	// datedSeparator matches a sender and a date. UUCP appends "remote from HOST".
	datedSeparator = lazy.Regexp(`^From ` + senderPattern + `\s*\b` + datePattern + `(\s+remote from \S+)?\s*$`)
	// bareSeparator matches separators without a date, or with a date in another language.
	bareSeparator = lazy.Regexp(`^From(\s*|\s+(-(\s.*)?|(\S+@\S+|MAILER.DAEMON|<>)(\s.*\d:\d\d.*)?)\s*)$`)
	separatorDate = lazy.Regexp(`\b` + datePattern)
	// patchSeparator is what git format-patch writes. Patches are often sent in message bodies.
	patchSeparator = lazy.Regexp(`^From [0-9a-f]{40,64} Mon Sep 17 00:00:00 2001`)
)

func (c candidate) dated() bool { return datedSeparator().MatchString(c.line) }

// transported reports whether the header has fields that nobody types into a message body.
func (c candidate) transported() bool {
	if !headerLine().Match(c.rest) {
		return false
	}
	fields := mailFieldsIn(c.rest)
	return len(fields) >= 2 && slices.ContainsFunc(fields, func(name string) bool {
		return slices.Contains([]string{"message-id", "received", "return-path", "mime-version", "status"}, name) || strings.HasPrefix(name, "x-")
	})
}

// fileStyle is the form of a file's first separator.
type fileStyle int

const (
	styleUsual fileStyle = iota
	styleOther           // neither dated nor bare, such as "From an"
	stylePatch
)

func (c candidate) style() fileStyle {
	switch {
	case patchSeparator().MatchString(c.line):
		return stylePatch
	case c.dated() || bareSeparator().MatchString(c.line):
		return styleUsual
	}
	return styleOther
}

type verdict int

const (
	isText verdict = iota
	isSeparator
	isUnclear
)

// looseDate matches a separator whose sender or date has an unknown form, but also some sentences.
var looseDate = lazy.Regexp(`\d:\d\d.*\b(19|20)\d\d\b|\b(19|20)\d\d\b.*\d:\d\d`)

// oddSeparator matches a line that does not read like a sentence: a login alone, or a sender and
// then something that ends in a number.
var oddSeparator = lazy.Regexp(`^From\s+([a-z0-9][\w-]*|\S+@\S+\s.*\d|\S+\s+(Mon|Tue|Wed|Thu|Fri|Sat|Sun)\b.*\d)\s*$`)

// verdict decides whether the candidate is a separator. The less the line looks like one, the more
// the following lines must look like a header.
func (c candidate) verdict(style fileStyle, afterBlank bool) verdict {
	fields := 0
	if headerLine().Match(c.rest) {
		fields = len(mailFieldsIn(c.rest))
	}
	oneWord := len(strings.Fields(c.line)) == 2
	separates := false
	switch {
	case patchSeparator().MatchString(c.line) && style != stylePatch:
		return isText
	case c.dated():
		rest := bytes.TrimLeft(c.rest, "\r\n")
		empty := len(rest) == 0 || bytes.HasPrefix(rest, fromLine) && candidateIn(rest[:min(len(rest), maxLineStart)]).dated()
		own := bytes.Contains(headerOf(c.rest), []byte(movedField))
		separates = afterBlank && (fields > 0 || empty || own) || fields > 1 || fields > 0 && strings.HasPrefix(c.line, "From - ")
		if !separates && afterBlank { // a quoted example, or a message that has lost its header
			return isUnclear
		}
	case bareSeparator().MatchString(c.line):
		separates = afterBlank && fields > 0 || fields > 2 || c.transported()
	case oneWord && style == styleOther:
		separates = afterBlank && fields > 0 || c.transported()
	case oneWord || style == styleOther || looseDate().MatchString(c.line):
		separates = c.transported() && (afterBlank || looseDate().MatchString(c.line))
	}
	if separates {
		return isSeparator
	}
	if c.transported() || afterBlank && fields > 1 && oddSeparator().MatchString(c.line) {
		return isUnclear
	}
	return isText
}

// gluedSeparator returns where a separator may begin in the middle of a line, or -1. That happens
// after a message that does not end with a line end.
func gluedSeparator(line []byte) int {
	text := bytes.TrimRight(line, "\r\n")
	if len(text) == 0 || text[len(text)-1] < '0' || text[len(text)-1] > '9' {
		return -1
	}
	i := bytes.LastIndex(text, fromLine)
	if i <= 0 || bytes.IndexByte([]byte("> \t:"), text[i-1]) >= 0 {
		return -1
	}
	return i
}

// startsAsMbox reports whether a text begins with a separator.
func startsAsMbox(text []byte) bool {
	if bytes.HasPrefix(text, []byte(mmdfDelimiter)) {
		return true
	}
	if !bytes.HasPrefix(text, []byte("From")) {
		return false
	}
	c := candidateIn(text)
	return c.dated() || (bytes.HasPrefix(text, fromLine) || bareSeparator().MatchString(c.line)) && looksLikeMail(c.rest, 1)
}

// countSeparators counts the certain separators in a text, up to two.
func countSeparators(text []byte) (n int) {
	at := 0
	for line := range bytes.Lines(text) {
		if bytes.HasPrefix(line, fromLine) {
			if c := candidateIn(text[at:]); c.style() == styleUsual && c.transported() {
				n++
			}
		}
		if at += len(line); n == 2 {
			break
		}
	}
	return n
}
