package mailquery

import (
	"context"
	"io"
	"slices"
	"sort"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

const (
	maxPreviewBytes = 255 // RFC 8621 §5
	maxSubjectBytes = 2000
	// maxScannedBytes is how far into the text of a message a preview may lie.
	maxScannedBytes = 256 << 10
	// leadRunes is how much a preview shows before its first mark, at most.
	leadRunes = 40
)

// Snippet shows why an email was found, as HTML; "" where the subject or the body has nothing that was looked for (RFC 8621 §5).
func (q *Query) Snippet(ctx context.Context, id store.EmailID) (subject, preview string, err error) {
	defer q.leaveMessage()
	if patterns := sought(q.filter, "subject", true); len(patterns) > 0 {
		text := read(ctx, q, id, func(ctx context.Context, m *Message) (string, error) { return m.field(ctx, "subject") })
		subject = mark(oneLine(mime.DecodeHeader(text)), patterns, maxSubjectBytes)
	}
	if patterns := sought(q.filter, "body", true); len(patterns) > 0 {
		// A page of results must not wait for the object store, and RFC 8621 §5 allows for no snippet.
		var text string
		if !q.withLocalBodies(func() { text = read(ctx, q, id, bodyText) }) {
			text = read(ctx, q, id, storedPreview)
		}
		preview = mark(fromFirst(oneLine(text), patterns), patterns, maxPreviewBytes)
	}
	return subject, preview, q.err
}

// sought is what a filter wants to be in the subject or the body, and not what it rules out.
func sought(f *jmap.Filter, where string, wanted bool) (patterns []*mime.Pattern) {
	if wanted && (f.Name == where || f.Name == "text") {
		text, _ := Value[string](f.Name, f.Value) // it was compiled
		return terms(text)
	}
	for _, c := range f.Conditions {
		patterns = append(patterns, sought(c, where, wanted != (f.Operator == "NOT"))...)
	}
	return patterns
}

func storedPreview(ctx context.Context, m *Message) (string, error) {
	summary, err := m.Summary(ctx, false)
	if err != nil {
		return "", err
	}
	return summary.Preview, nil
}

func bodyText(ctx context.Context, m *Message) (string, error) {
	structure, raw, err := m.unwrapped(ctx)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	for _, p := range structure.TextParts() {
		decoded := mime.DecodePart(p, io.NewSectionReader(raw, p.BodyStart, p.Size()))
		if _, err := io.Copy(&text, io.LimitReader(decoded, int64(maxScannedBytes-text.Len()))); err != nil {
			return "", err
		}
		text.WriteRune(endOfPart)
	}
	return text.String(), nil
}

// endOfPart ends a preview: the next part mostly says the same again, as HTML.
const endOfPart = '\x00'

func oneLine(text string) []rune {
	return []rune(norm.NFC.String(strings.Join(strings.Fields(text), " ")))
}

// locate finds the first place of a pattern in text[first:]. A Pattern only says whether a text has it; to narrow the text down with that marks just
// what a search finds.
func locate(text []rune, first int, p *mime.Pattern) (start, end int, found bool) {
	withinWord := func(i int) bool { return i > 0 && i < len(text) && !mime.IsWordBoundary(text[i-1], text[i]) }
	in := func(start, end int) bool { // a cut within a word must not look like a boundary
		for start < end && withinWord(start) {
			start++
		}
		for start < end && p.Anchor() == mime.WholeWords && withinWord(end) {
			end--
		}
		return p.In(string(text[start:end]))
	}
	step := 256 + 2*len(p.Plain())
	for from := first; from < len(text); from += step {
		if to := min(from+2*step, len(text)); in(from, to) {
			end = from + sort.Search(to-from, func(n int) bool { return in(from, from+n) })
			return end - sort.Search(end-from, func(n int) bool { return in(end-n, end) }), end, true
		}
	}
	return 0, 0, false
}

// fromFirst is a text from some words before the first of the patterns on, to the end of that part.
func fromFirst(text []rune, patterns []*mime.Pattern) []rune {
	first := len(text)
	for _, p := range patterns {
		if start, _, found := locate(text[:first], 0, p); found {
			first = start
		}
	}
	from := first
	for i := first; i >= max(0, first-leadRunes); i-- {
		if i == 0 || text[i-1] == endOfPart {
			from = i
			break
		} else if text[i-1] == ' ' {
			from = i
		}
	}
	if end := slices.Index(text[from:], endOfPart); end >= 0 {
		return text[from : from+end]
	}
	return text[from:]
}

// mark writes the beginning of a text as HTML of at most so many bytes; "" if that has none of the patterns.
func mark(text []rune, patterns []*mime.Pattern, maxBytes int) string {
	text = text[:min(len(text), maxBytes)]
	marked := make([]bool, len(text))
	for _, p := range patterns {
		for at := 0; at < len(text); {
			start, end, found := locate(text, at, p)
			if !found {
				break
			}
			for i := start; i < end; i++ {
				marked[i] = true
			}
			at = max(end, at+1)
		}
	}
	if !slices.Contains(marked, true) {
		return ""
	}
	return asHTML(text, marked, maxBytes)
}

var escape = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

func asHTML(text []rune, marked []bool, maxBytes int) string {
	const begin, end = "<mark>", "</mark>"
	var out []byte // whole after each step
	for i, r := range text {
		kept, piece := len(out), escape.Replace(string(r))
		if marked[i] && i > 0 && marked[i-1] {
			kept, piece = kept-len(end), piece+end
		} else if marked[i] {
			piece = begin + piece + end
		}
		if kept+len(piece) > maxBytes {
			break
		}
		out = append(out[:kept], piece...)
	}
	return strings.TrimSpace(string(out))
}
