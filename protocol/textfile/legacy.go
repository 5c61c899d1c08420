package textfile

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
)

// Legacy is a Vietnamese character set from before Unicode.
type Legacy string

// The legacy character sets.
const (
	TCVN3       Legacy = "tcvn3" // also called ABC; the fonts .VnTime and .VnArial
	VISCII      Legacy = "viscii"
	VNI         Legacy = "vni" // the font VNI-Times
	Windows1258 Legacy = "windows-1258"
)

// maxSampleWords is how many different words the detection looks at.
const maxSampleWords = 2000

var errWhichLegacy = &Error{Text: i18n.Stored("textfile.legacy-encoding",
	"the text seems to be in TCVN3, VNI or VISCII, but the encoding cannot be detected: convert the file to Unicode (UTF-8)")}

// LegacyNamed returns the character set with the given name, or "" if there is none.
func LegacyNamed(name string) Legacy {
	name = strings.NewReplacer("-", "", "_", "", " ", "").Replace(strings.ToLower(name))
	switch name = strings.TrimPrefix(name, "xviet"); {
	case strings.HasPrefix(name, "tcvn") && !strings.HasPrefix(name, "tcvn6909"), name == "abc": // TCVN 6909 is Unicode
		return TCVN3
	case name == "viscii", name == "csviscii":
		return VISCII
	case name == "vni", name == "vniwin", name == "vniwindows":
		return VNI
	case name == "windows1258", name == "cp1258", name == "xcp1258":
		return Windows1258
	}
	return ""
}

// Decode returns raw as UTF-8 in normalization form C.
func (l Legacy) Decode(raw []byte) string {
	switch l {
	case VNI:
		return norm.NFC.String(decodeVNI(raw))
	case TCVN3:
		return wordForm().ReplaceAllStringFunc(norm.NFC.String(mime.DecodeCharset("tcvn", raw)), restoreCapitals)
	}
	return norm.NFC.String(mime.DecodeCharset(string(l), raw))
}

var (
	wordForm    = lazy.Regexp(`\pL+`)
	twoCapitals = lazy.Regexp(`\p{Lu}.*\p{Lu}`)
)

// restoreCapitals corrects words such as "NGUYễN". TCVN3 has no capitals with tones: a second font
// shows the small letters as capitals.
func restoreCapitals(word string) string {
	if strings.ContainsFunc(word, func(r rune) bool { return r < utf8.RuneSelf && unicode.IsLower(r) }) || !twoCapitals().MatchString(word) {
		return word
	}
	return strings.ToUpper(word)
}

// DetectLegacy returns TCVN3, VISCII or VNI if that is plainly the encoding of raw, which is not
// UTF-8. It returns "" if Windows-1258 fits as well or if the text does not look Vietnamese, and an
// *Error if the text looks Vietnamese but its encoding remains in doubt.
func DetectLegacy(raw []byte) (Legacy, error) {
	words := wordSample{}
	words.add(raw, func([]byte) bool { return true })
	return words.choose(words.rate(Windows1258).points(), TCVN3, VISCII, VNI)
}

// wordSample holds different words that have bytes outside ASCII.
type wordSample map[string]bool

func (s wordSample) add(raw []byte, wanted func(word []byte) bool) {
	for _, word := range legacyWords(raw) {
		if len(s) < maxSampleWords && !s[string(word)] && wanted(word) {
			s[string(word)] = true
		}
	}
}

// legacyWords returns the words that have bytes outside printable ASCII. VISCII and TCVN have some
// letters in the place of control characters.
func legacyWords(raw []byte) (words [][]byte) {
	const maxWords, maxWordBytes = 100 * maxSampleWords, 40
	start, special := 0, false
	for i := 0; i <= len(raw) && len(words) < maxWords; i++ {
		switch {
		case i < len(raw) && ('a' <= raw[i]|0x20 && raw[i]|0x20 <= 'z'):
		case i < len(raw) && (raw[i] >= utf8.RuneSelf && raw[i] != 0xa0 || raw[i] < ' ' && !unicode.IsSpace(rune(raw[i]))):
			special = true
		default:
			if special {
				words = append(words, raw[start:min(i, start+maxWordBytes)])
			}
			start, special = i+1, false
		}
	}
	return words
}

// rating counts the words that a character set turns into syllables.
type rating struct{ syllables, common int }

func (r rating) points() int { return r.syllables + r.common }

func (s wordSample) rate(l Legacy) (r rating) {
	for word := range s {
		g := grade(l.Decode([]byte(word)))
		if g >= anySyllable {
			r.syllables++
		}
		if g == commonSyllable {
			r.common++
		}
	}
	return r
}

// choose returns the candidate that fits best, provided that it has more points than toBeat.
func (s wordSample) choose(toBeat int, candidates ...Legacy) (Legacy, error) {
	var best []Legacy
	var most rating
	for _, l := range candidates {
		switch r := s.rate(l); {
		case r.points() > most.points():
			best, most = []Legacy{l}, r
		case r.points() == most.points():
			best = append(best, l)
		}
	}
	// A few western names, such as Loïc and Seán, are syllables by chance, but not common ones.
	if most.points() <= toBeat || most.common == 0 && most.syllables < 5 {
		return "", nil
	}
	if 4*most.syllables < 3*len(s) {
		if most.common < 2 {
			return "", nil
		}
		return "", errWhichLegacy
	}
	for word := range s {
		if slices.ContainsFunc(best[1:], func(l Legacy) bool { return l.Decode([]byte(word)) != best[0].Decode([]byte(word)) }) {
			return "", errWhichLegacy
		}
	}
	return best[0], nil
}

// Repair converts text that was typed in a legacy font and then saved as Unicode, in which each
// byte of the legacy character set has become the Windows-1252 character: "NguyÔn V¨n". The zero
// value changes nothing.
type Repair struct {
	From  Legacy
	Mixed bool // other fields of the text are proper Vietnamese in Unicode
}

// fieldSeparators end a cell of CSV, or a field of a similar file. A field is in a single font.
const fieldSeparators = "\t\r\n,;|:\""

var fieldForm = lazy.Regexp("[^" + fieldSeparators + "]+")

// DetectRepair returns the repair that a UTF-8 text needs. If from is not "", it is the character
// set; otherwise an *Error says that the character set remains in doubt.
func DetectRepair(text string, from Legacy) (Repair, error) {
	repair, garbled := Repair{From: from}, wordSample{}
	for field := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(fieldSeparators, r) }) {
		raw, ok := westernBytes(field)
		if !ok {
			repair.Mixed = true
			continue
		}
		garbled.add(raw, func(word []byte) bool { return grade(western(word)) == notSyllable })
	}
	var err error
	if from == "" {
		repair.From, err = garbled.choose(0, Windows1258, TCVN3, VISCII, VNI)
	}
	return repair, err
}

// Apply converts each field of text that makes more sense in the legacy character set.
func (r Repair) Apply(text string) string {
	if r.From == "" {
		return text
	}
	return fieldForm().ReplaceAllStringFunc(text, func(field string) string {
		raw, ok := westernBytes(field)
		if !ok {
			return field
		}
		before, after, garbled := 0, 0, false
		for _, word := range legacyWords(raw) {
			asIs := grade(western(word))
			before, after, garbled = before+asIs, after+grade(r.From.Decode(word)), garbled || asIs == notSyllable
		}
		if after > 0 && after >= before && (garbled || !r.Mixed) {
			return r.From.Decode(raw)
		}
		return field
	})
}

// LooksLegacy reports whether a name of several words is not Vietnamese as it stands, but would be in
// a legacy character set. One such name is too little for [DetectRepair], but enough for doubt.
func LooksLegacy(name string) bool {
	isVietnamese := func(text string) bool {
		return !slices.ContainsFunc(strings.Fields(text), func(word string) bool { return grade(word) == notSyllable })
	}
	raw, ok := westernBytes(name)
	if !ok || len(raw) == len(name) || !strings.Contains(name, " ") || isVietnamese(name) {
		return false
	}
	return slices.ContainsFunc([]Legacy{TCVN3, VISCII, VNI, Windows1258}, func(l Legacy) bool { return isVietnamese(l.Decode(raw)) })
}

// westernBytes encodes text in Windows-1252, and reports whether that is possible.
func westernBytes(text string) ([]byte, bool) {
	raw := make([]byte, 0, len(text))
	for _, r := range text {
		b, ok := charmap.Windows1252.EncodeRune(r)
		switch {
		case r <= 0xff: // includes the control characters of ISO 8859-1
			b = byte(r)
		case r == 'μ': // word processors replace the micro sign
			b = 0xb5
		case !ok:
			return nil, false
		}
		raw = append(raw, b)
	}
	return raw, true
}

func western(raw []byte) string { return mime.DecodeCharset("windows-1252", raw) }
