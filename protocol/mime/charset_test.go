package mime

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"
)

func decodedText(subtype, label, body string) string {
	p := &Part{Type: "text", Subtype: subtype, Params: []Param{{"charset", label}}}
	text, _ := DecodeText(p, iotest.OneByteReader(strings.NewReader(body)))
	b, _ := io.ReadAll(text)
	return string(b)
}

func TestRareCharsetLabels(t *testing.T) {
	for _, tc := range []struct{ labels, raw, want string }{
		{"utf-7|UNICODE-1-1-UTF-7|csUnicode11UTF7|cp65000", "th+AbA- 1 +- 1 +2D3eAA. +ZeVnLA", "thư 1 + 1 😀. 日本"},
		{"ks_c_5601-1987|cp949|x-windows-949|ms949|5601|KSC5601", "\xc7\xd1", "한"},
		{"iso-2022-kr", "\x1b$)Ca\x0eGQ\x0fb", "a한b"},
		{"hz-gb-2312", "~{VP~}", "中"},
		{`cp-1258|CP_1258|win1258|windows1258| "windows-1258" |3Dwindows-1258|x-cp1258`, "ti\xea\xccn", "tiền"},
		{"cp-850|cp850|IBM-850|dos-850", "\x82", "é"},
		{"cp932|windows-932|x-sjis", "\x93\xfa", "日"},
		{"iso-8859-8-i|iso-8859-8i|ISO_8859_8", "\xe0", "א"},
		{"iso8859_2|8859-2|cp28592", "\xb3", "ł"},
		{"x-mac-ce|mac-centraleurope|cp10029", "\xb8", "ł"},
		{"x-mac-turkish", "\xdb", "ğ"},
		{"x-mac-roman|MacRoman", "\x8e", "é"},
		{"utf-16|ucs2", "\xfe\xff\x01\x11", "đ"},
		{"utf-32|UCS-4", "\xff\xfe\x00\x00\x11\x01\x00\x00", "đ"},
		{"utf8mb4|UTF_8|cp65001|ANSI_X3.110-1983", "đ", "đ"},
		{"TCVN3|x-viet-tcvn5712", "\xae", "đ"},
	} {
		for label := range strings.SplitSeq(tc.labels, "|") {
			whole, streamed := DecodeCharset(label, []byte(tc.raw)), decodedText("plain", label, tc.raw)
			if whole != tc.want || streamed != tc.want || !KnownCharset(label) {
				t.Errorf("%q: got %q and %q, want %q", label, whole, streamed, tc.want)
			}
		}
	}
	if got := DecodeHeader("=?utf-7?Q?th+AbA?= =?utf-7?Q?a?="); got != "thưa" {
		t.Errorf("adjacent UTF-7 words: got %q", got)
	}
}

func TestDocumentNamesItsCharset(t *testing.T) {
	const cyrillic = "<meta charset=koi8-r>"
	for _, tc := range []struct{ name, subtype, label, body, wantEnd string }{
		{"meta", "html", "", cyrillic + "\xc4\xc1", "да"},
		{"http-equiv", "html", "us-ascii", "<META\r\ncontent='text/html; CHARSET=Windows-1258' http-equiv=Content-Type>\xf0\xf5n", "đơn"},
		{"unknown label", "html", "x-unknown", strings.Repeat("<!-- x -->", 300) + cyrillic + "\xc4\xc1", "да"},
		{"XML", "xml", "", "<?xml version='1.0' encoding='koi8-r'?>\xc4\xc1", "да"},
		{"byte order mark", "plain", "iso-8859-1", "\xff\xfe\x11\x01", "đ"},
		{"the label wins", "html", "windows-1251", cyrillic + "\xe4\xe0", "да"},
		{"a comment", "html", "", "<!--" + cyrillic + "-->\xe9", "é"},
		{"plain text", "plain", "", cyrillic + "\xe9", "é"},
		{"outdated", "html", "", cyrillic + "đơn", "đơn"},
		{"UTF-16", "html", "", "<meta charset=utf-16>abc", "abc"},
		{"UTF-7", "html", "", "<meta charset=utf-7>+ADw-", "+ADw-"},
	} {
		if got := decodedText(tc.subtype, tc.label, tc.body); !strings.HasSuffix(got, tc.wantEnd) {
			t.Errorf("%s: got %q, want it to end in %q", tc.name, got, tc.wantEnd)
		}
	}
}

func TestVietnameseLookalikes(t *testing.T) {
	for typed, proper := range map[string]string{
		"Ðồng": "đồng", "Ɖi": "đi", "ðo\u031Bn": "đơn", "ho\u0341a": "hóa", "tie\u0300\u0302n": "tiền", "nǎm": "năm", "D\u0335en": "đen",
	} {
		if !NewPattern(typed).In(proper) || !NewPattern(proper).In(typed) || FoldText(typed) != FoldText(proper) {
			t.Errorf("%+q and %q do not match", typed, proper)
		}
	}
}

func FuzzDecodeText(f *testing.F) {
	f.Add("utf-7", "a+2D3eAA-+")
	f.Add("iso-2022-kr", "\x1b$)C\x0eGQ\x1b")
	f.Add("", "<meta charset='cp1258'>\xec\xec")
	f.Fuzz(func(t *testing.T, label, body string) {
		if got := decodedText("html", label, body); !utf8.ValidString(got) {
			t.Fatalf("not UTF-8: %q", got)
		}
	})
}
