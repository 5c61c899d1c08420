package mime

import (
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
	"golang.org/x/text/transform"
	"golang.org/x/text/unicode/norm"
)

// charsetOf returns the encoding with a label, or nil for UTF-8 and US-ASCII. ok is false for an
// unknown label.
func charsetOf(label string) (enc encoding.Encoding, ok bool) {
	label, _, _ = strings.Cut(strings.ToLower(label), "*") // RFC 2231 §5: charset*language
	label = strings.Trim(label, " \t\r\n\"'\\;,")
	switch label {
	case "", "utf-8", "us-ascii":
		return nil, true
	}
	if enc, ok = lookupCharset(label); !ok {
		enc, ok = lookupCharset(repairLabel(label))
	}
	if enc == charmap.Windows1258 {
		enc = composed(enc)
	}
	return enc, ok
}

// lookupCharset knows the labels of the WHATWG Encoding Standard and of IANA, and a few more.
func lookupCharset(label string) (encoding.Encoding, bool) {
	switch label {
	case "utf-8", "utf8", "us-ascii", "ascii", "ansi_x3.4-1968":
		return nil, true
	case "utf-7":
		return decodeOnly(newUTF7Decoder), true
	case "utf-16", "unicode", "ucs-2": // without a byte order mark, as Windows writes it
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), true
	case "utf-32", "utf-32be":
		return utf32.UTF32(utf32.BigEndian, utf32.UseBOM), true
	case "utf-32le":
		return utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), true
	case "hz-gb-2312":
		return simplifiedchinese.HZGB2312, true
	case "iso-2022-kr":
		return decodeOnly(newISO2022KRDecoder), true
	case "viscii":
		return viscii(), true
	case "tcvn":
		return composed(tcvn()), true
	}
	if upperHalf, ok := singleByteCharsets[label]; ok {
		return singleBytes(upperHalf, nil), true
	}
	if e, err := htmlindex.Get(label); err == nil && e != encoding.Replacement {
		return e, true
	}
	if e, err := ianaindex.MIME.Encoding(label); err == nil && e != nil {
		return e, true
	}
	return nil, false
}

var (
	codePageLabel = regexp.MustCompile(`^(?:windows|win|ms|ibm|ansi|dos|oem)?(?:cp|codepage)?0*(\d{3,5})$`)
	isoLabel      = regexp.MustCompile(`^(?:iso)?8859(1[0-6]|[1-9])(?:[ie]|19\d\d|20\d\d)?$`)
)

// repairLabel returns the standard spelling of a label. Punctuation does not matter, nor does the
// prefix "x-", or "3D" from a quoted-printable equals sign.
func repairLabel(label string) string {
	label = strings.TrimPrefix(strings.TrimLeft(strings.TrimPrefix(label, "3d"), `"'`), "x-")
	key := onlyAlnum(label)
	if standard, ok := charsetAliases[key]; ok {
		return standard
	}
	if m := isoLabel.FindStringSubmatch(key); m != nil {
		return "iso-8859-" + m[1]
	}
	if m := codePageLabel.FindStringSubmatch(key); m != nil {
		n, _ := strconv.Atoi(m[1]) // at most five digits
		return codePageCharset(n)
	}
	return key
}

// onlyAlnum returns the ASCII letters and digits of s.
func onlyAlnum(s string) string {
	return strings.Map(func(r rune) rune {
		if r < 0x80 && isAlnum(byte(r)) {
			return r
		}
		return -1
	}, s)
}

// codePageCharset returns the label of a Windows code page.
func codePageCharset(n int) string {
	switch label, ok := codePages[n]; {
	case ok:
		return label
	case n >= 1250 && n <= 1258 || n == 874:
		return "windows-" + strconv.Itoa(n)
	case n >= 28591 && n <= 28606:
		return "iso-8859-" + strconv.Itoa(n-28590)
	}
	return "cp" + strconv.Itoa(n)
}

var codePages = map[int]string{
	37: "ibm037", 646: "us-ascii", 858: "ibm00858", 932: "shift_jis", 936: "gbk", 949: "euc-kr", 950: "big5",
	1200: "utf-16le", 1201: "utf-16be", 5601: "euc-kr", 10000: "macintosh", 10006: "macgreek",
	10007: "x-mac-cyrillic", 10010: "macromanian", 10029: "macce", 10079: "macicelandic",
	10081: "macturkish", 10082: "maccroatian", 12000: "utf-32le", 12001: "utf-32be", 20127: "us-ascii",
	20866: "koi8-r", 20932: "euc-jp", 20936: "gbk", 21866: "koi8-u", 38598: "iso-8859-8",
	50220: "iso-2022-jp", 50221: "iso-2022-jp", 50222: "iso-2022-jp", 50225: "iso-2022-kr",
	51932: "euc-jp", 51936: "gbk", 51949: "euc-kr", 52936: "hz-gb-2312", 54936: "gb18030",
	65000: "utf-7", 65001: "utf-8",
}

// charsetAliases maps labels without punctuation to standard ones.
var charsetAliases = func() map[string]string {
	aliases := map[string]string{}
	for standard, keys := range map[string]string{
		// Mailers write ANSI X3.110 by mistake for ANSI X3.4, which is ASCII.
		"us-ascii":       "usascii ansix341968 ansix341986 ansix3110 ansix31101983 iso646us 7bit",
		"utf-8":          "utf8mb3 utf8mb4 utf8bom utf8sig unicode11utf8 unicode20utf8",
		"utf-7":          "utf7 unicode11utf7 unicode20utf7 csunicode11utf7 csutf7",
		"utf-16":         "utf16 ucs2",
		"utf-16le":       "utf16le ucs2le iso10646ucs2le",
		"utf-16be":       "utf16be ucs2be iso10646ucs2be",
		"utf-32":         "utf32 utf32be ucs4 iso10646ucs4",
		"utf-32le":       "utf32le ucs4le",
		"iso-8859-15":    "latin9 latin0",
		"koi8-r":         "koi8r",
		"koi8-u":         "koi8u koi8ru",
		"macintosh":      "macroman",
		"x-mac-cyrillic": "maccyrillic macukrainian macukraine",
		"macce":          "maccentraleurope maccentraleuropean maclatin2",
		"macicelandic":   "maciceland",
		"windows-874":    "tis620 tis6202533 tis6200",
		"shift_jis":      "shiftjis windows31j mskanji macjapanese",
		"euc-jp":         "eucjp eucjpms ujis",
		"iso-2022-jp":    "iso2022jp iso2022jp1 iso2022jp2 iso2022jp3 iso2022jpms csiso2022jp2",
		"euc-kr":         "euckr ksc56011987 ksc56011989 ksc56011992 ksx1001 uhc mackorean",
		"iso-2022-kr":    "iso2022kr csiso2022kr",
		"gbk":            "euccn gb231280 zhcneuc macchinesesimp",
		"hz-gb-2312":     "hz hzgb2312",
		"big5":           "big5hkscs zhtwbig5 macchinesetrad",
		"viscii":         "csviscii viscii111",
		"tcvn":           "tcvn3 tcvn5712 tcvn57121 tcvn571211993 viettcvn viettcvn5712",
	} {
		for key := range strings.FieldsSeq(keys) {
			aliases[key] = standard
		}
	}
	return aliases
}()

// decodeOnly is a charset in which nothing is written.
type decodeOnly func() transform.Transformer

func (d decodeOnly) NewDecoder() *encoding.Decoder { return &encoding.Decoder{Transformer: d()} }

func (decodeOnly) NewEncoder() *encoding.Encoder { return encoding.Replacement.NewEncoder() }

// composed is for charsets that write tone marks after their letters, which many fonts show badly.
func composed(e encoding.Encoding) encoding.Encoding {
	return decodeOnly(func() transform.Transformer { return transform.Chain(e.NewDecoder(), norm.NFC) })
}
