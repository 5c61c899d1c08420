package takeout

import (
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
)

// maxLabels bounds the labels of one message. Gmail allows 10,000 for a whole account.
const maxLabels = 10_000

var encodedWord = lazy.Regexp(`=\?[^?\s]+\?[bBqQ]\?[^?]*\?=`)

// Split returns the labels in the value of an X-Gmail-Labels header.
func Split(value string) (labels []string) {
	// Takeout encodes the whole list, including its commas. Other programs encode single labels.
	masked := encodedWord().ReplaceAllStringFunc(value, func(w string) string { return strings.Repeat("x", len(w)) })
	if !strings.Contains(masked, ",") {
		value = mime.DecodeHeader(value)
		masked = value
	}
	for len(value) > 0 && len(labels) < maxLabels {
		end := labelEnd(masked)
		label := value[:end]
		if label != masked[:end] {
			label = mime.DecodeHeader(label)
		}
		if label = unquote(strings.TrimSpace(label)); label != "" {
			labels = append(labels, norm.NFC.String(mime.DecodeHeader(label)))
		}
		end = min(end+1, len(value))
		value, masked = value[end:], masked[end:]
	}
	return labels
}

// quotedLabel is a label in quotes, in which a quote is doubled or follows a backslash.
var quotedLabel = lazy.Regexp(`^\s*"(?:[^"]|""|\\")*?"\s*(?:,|$)`)

var csvLabel = lazy.Regexp(`^\s*"(?:[^"\\]|""|\\.)*"\s*(?:,|$)`)

// labelEnd returns the position of the comma after the first label, or the length of the list.
func labelEnd(list string) int {
	for _, form := range []*regexp.Regexp{csvLabel(), quotedLabel()} {
		if quoted := form.FindString(list); quoted != "" {
			return len(strings.TrimSuffix(quoted, ","))
		}
	}
	if i := strings.IndexByte(list, ','); i >= 0 {
		return i
	}
	return len(list)
}

var unescapeQuotes = strings.NewReplacer(`""`, `"`, `\"`, `"`)

func unquote(label string) string {
	if len(label) < 2 || !quotedLabel().MatchString(label) {
		return label
	}
	return strings.TrimSpace(unescapeQuotes.Replace(label[1 : len(label)-1]))
}
