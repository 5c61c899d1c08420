package textfile

import (
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

const staff = "Phạm Thị Hồng Nhung;Đỗ Quốc Việt;Lê Thư;Võ Ngọc Mỹ"

// legacyStaff has staff in each character set. TCVN3 and VISCII are by glibc's iconv.
var legacyStaff = map[Legacy]string{
	TCVN3:  "Ph\xb9m Th\xde H\xe5ng Nhung;\xa7\xe7 Qu\xe8c Vi\xd6t;L\xaa Th\xad;V\xe2 Ng\xe4c M\xfc",
	VISCII: "Ph\xd5m Th\xb8 H\xb0ng Nhung;\xd0\xb2 Qu\xafc Vi\xaet;L\xea Th\xdf;V\xf5 Ng\xf7c M\xdb",
	VNI:    "Pha\xefm Th\xf2 Ho\xe0ng Nhung;\xd1o\xe3 Quo\xe1c Vie\xe4t;Le\xe2 Th\xf6;Vo\xf5 Ngo\xefc My\xf5",
}

func asWestern(raw string) string {
	text, _ := charmap.ISO8859_1.NewDecoder().String(raw)
	return text
}

func TestLegacyEncodingsAreDetected(t *testing.T) {
	for legacy, raw := range legacyStaff {
		if got, err := Decode([]byte(raw)); err != nil || string(got) != staff {
			t.Errorf("%s: got %q, %v", legacy, got, err)
		}
		// A single name is decoded too, or else refused.
		for i, name := range strings.Split(raw, ";") {
			if got, err := Decode([]byte(name)); err == nil && string(got) != strings.Split(staff, ";")[i] {
				t.Errorf("%s: got %q", legacy, got)
			}
		}
	}
	if got := TCVN3.Decode([]byte("NGUY\xd4N V\xa1N H\xefNG")); got != "NGUYỄN VĂN HÙNG" {
		t.Errorf("capitals: got %q", got)
	}
}

func TestRepairConvertsOnlyLegacyFields(t *testing.T) {
	const correct = "\nLê Hà;Trần Tú;Müller;Lý Phó"
	for legacy, raw := range legacyStaff {
		text := asWestern(raw) + correct
		if repair, err := DetectRepair(text, ""); err != nil || repair.Apply(text) != staff+correct {
			t.Errorf("%s: got %q, %v", legacy, repair.Apply(text), err)
		}
	}
	for _, text := range []string{staff, "Lê Hà, Võ Tú", "Loïc Maël;Seán Ó Sé;Håkan Lång;João;Zoë Müller;Bjørn Bø", "São Tomé;François;Nicolò"} {
		if repair, err := DetectRepair(text, ""); err != nil || repair.Apply(text) != text {
			t.Errorf("%q became %q, %v", text, repair.Apply(text), err)
		}
	}
}

func TestDoubtfulLegacyTextIsRefused(t *testing.T) {
	if got, err := Decode([]byte(legacyStaff[TCVN3] + "\n" + legacyStaff[VNI])); err == nil || !strings.Contains(err.Error(), "TCVN3") {
		t.Errorf("two encodings in one file: got %q, %v", got, err)
	}
}

func FuzzLegacy(f *testing.F) {
	for _, raw := range legacyStaff {
		f.Add([]byte(raw))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		if legacy, _ := DetectLegacy(raw); legacy != "" && !utf8.ValidString(legacy.Decode(raw)) {
			t.Errorf("%s does not give UTF-8", legacy)
		}
		text := asWestern(string(raw))
		repair, _ := DetectRepair(text, "")
		if got := repair.Apply(text); strings.Count(got, "\n") != strings.Count(text, "\n") {
			t.Errorf("the lines of %q changed: %q", text, got)
		}
	})
}
