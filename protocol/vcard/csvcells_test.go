package vcard

import (
	"slices"
	"strings"
	"testing"
)

func TestCellsAreUnderstoodOrWarnedOf(t *testing.T) {
	cards, warnings, err := SplitWithWarnings([]byte("Name,E-mail Address,E-mail Display Name,Birthday\n" +
		"An,/o=Firm/cn=an,\"Le, An (an@x.test)\",3/4/1990\nBinh,/o=Firm/cn=b,Binh,25/11/1990\nChi,c@x.test,,31/2/1990\n,none,,\n"))
	want := []Warning{{"badAddress", 3, "/o=Firm/cn=b"}, {"badDate", 4, "31/2/1990"}, {"skippedRow", 5, "none"}}
	if err != nil || len(cards) != 3 || !slices.Equal(warnings, want) {
		t.Fatalf("%q, %v, %v", cards, warnings, err)
	}
	for i, c := range []struct{ has, also, lacks string }{{":an@x.test", "BDAY:1990-04-03", "/o="},
		{"NOTE:E-mail Address: /o=", "BDAY:1990-11-25", "EMAIL"}, {":c@x.test", "NOTE:Birthday: 31/2/1990", "BDAY"}} {
		if card := string(cards[i]); !strings.Contains(card, c.has) || !strings.Contains(card, c.also) || strings.Contains(card, c.lacks) {
			t.Errorf("want %+v in:\n%s", c, card)
		}
	}
}

func TestWarningsAreBounded(t *testing.T) {
	f, err := Read([]byte("Name,Birthday\n" + strings.Repeat("An,3/4/1990\n", maxWarnings+5)))
	if err != nil {
		t.Fatal(err)
	}
	if w := f.Warnings; len(w) != maxWarnings+1 || w[0].Code != "ambiguousDate" || w[maxWarnings].Code != "moreWarnings" {
		t.Errorf("%d warnings", len(w))
	}
}
