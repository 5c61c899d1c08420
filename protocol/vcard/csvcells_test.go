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

func TestInvalidBirthdayInVCardIsWarnedOf(t *testing.T) {
	for value, want := range map[string]int{":25 Nov 1990": 1, ":1990-02-31": 1, ":33202": 1, ":1990-11-25T00:00:00Z": 0,
		":--0229": 0, ":1990": 0, ":": 0, ";VALUE=text:about 1800": 0} {
		card := "BEGIN:VCARD\r\nFN:An\r\nBDAY" + value + "\r\nEND:VCARD\r\n"
		cards, warnings, err := SplitWithWarnings([]byte(card))
		if err != nil || string(cards[0]) != card || len(warnings) != want || want > 0 && warnings[0].Line != 3 {
			t.Errorf("BDAY%s: %q, %v, %v", value, cards, warnings, err)
		}
	}
}

func TestRowsKeepTheUIDsOfRelease030(t *testing.T) {
	const outlook = "Name,E-mail Address,E-mail Display Name,Birthday\n"
	for file, want := range map[string]string{
		outlook + "An,/o=Firm/cn=an,An (an@x.test),25/11/1990": "5decce01-d6d0-8b45-a681-c56471dfafda",
		outlook + "Binh,b@x.test,,25 Nov 1990":                 "1b75b933-a703-8106-823d-956bbcd070cb",
		"Name,Email,DOB\nChi,none,1990-11-25":                  "06dfd5f7-0625-8d27-9c1e-4d7751e4fde7",
	} {
		if cards, err := Split([]byte(file)); err != nil || !strings.Contains(string(cards[0]), want) {
			t.Errorf("want %s in %q, %v", want, cards, err)
		}
	}
}

func TestCellWithSeveralAddresses(t *testing.T) {
	f, err := Read([]byte("Name,Email\nAn,a@x.test or b@x.test hoặc c@x.test ::: d@x.test | e@x.test\n"))
	if err != nil || len(f.Cards[0].Emails) != 5 || f.Warnings != nil {
		t.Errorf("%+v, %v", f, err)
	}
}
