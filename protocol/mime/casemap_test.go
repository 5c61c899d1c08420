package mime

import (
	"slices"
	"strings"
	"testing"
)

func TestCaseMapTableAgreesWithNormalisation(t *testing.T) {
	for r := rune(0); r < 0x2200; r++ {
		for _, around := range [][2]string{{"ệ", "\u0323"}, {"ế", "é"}, {"é" + strings.Repeat("\u0301", 29), "a"}, {"ᄀ", "\xff\xff"}} {
			if s := around[0] + string(r) + around[1]; CaseMap(s) != caseMapAny(s) {
				t.Fatalf("%+q: got %+q, want %+q", s, CaseMap(s), caseMapAny(s))
			}
		}
	}
}

// FuzzSortKeyShortcuts compares the fast paths of sort keys with their plain definitions.
func FuzzSortKeyShortcuts(f *testing.F) {
	for _, s := range []string{"", " ", "a ", " a", "a  b", "a\tb", "a\u00a0b\u0085", "Hóa đơn 😀 ệ", "ế\u0323ǆ", "\xffé\xff\xff",
		"ệ" + strings.Repeat("\u0301", 40), "Tue, 3 Mar 2026 23:30:00 +0700", ",,1\t"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if got, want := CaseMap(s), caseMapAny(s); got != want {
			t.Errorf("CaseMap: got %+q, want %+q", got, want)
		}
		if got, want := singleSpaces(s), strings.Join(strings.Fields(s), " "); got != want {
			t.Errorf("singleSpaces: got %+q, want %+q", got, want)
		}
		want := strings.FieldsFunc(s, func(r rune) bool { return r == ' ' || r == ',' || r == '\t' })
		if got := appendDateFields(nil, s); !slices.Equal(got, want) {
			t.Errorf("appendDateFields: got %+q, want %+q", got, want)
		}
	})
}
