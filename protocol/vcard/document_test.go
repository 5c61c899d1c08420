package vcard

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const appleCard = `BEGIN:VCARD
VERSION:3.0
PRODID:-//Apple Inc.//iPhone OS 18.0//EN
N;LANGUAGE=vi:Lê;Hà;Thị,Thu;TS.;
FN;LANGUAGE=vi:Lê Thị Thu Hà
X-PHONETIC-FIRST-NAME:Ha
NICKNAME:Bé
ORG:Sao Mai\, JSC;;Kế toán
TITLE:Trưởng phòng
item1.EMAIL;type=INTERNET;type=pref:ha@x.test
item1.X-ABLabel:_$!<Other>!$_
EMAIL;type=INTERNET;type=WORK;X-OWN="a:b":ha@work.test
TEL;type=CELL;type=VOICE;type=IPHONE:+84 90 123,456;7
item2.ADR;type=HOME:;;1 Lê Lợi\nTầng 2;Huế;;530000;Việt Nam
item2.X-ABADR:vn
item3.URL:https://x.test/a,b;c
item3.X-ABLabel:Blog
item4.X-ABDATE;type=pref:2010-05-06
item4.X-ABLabel:_$!<Anniversary>!$_
IMPP;X-SERVICE-TYPE=Skype;type=HOME:skype:ha
X-SOCIALPROFILE;type=twitter;x-user=ha:http://twitter.test/ha
BDAY;X-APPLE-OMIT-YEAR=1604:1604-02-29
NOTE:một\, hai\nba\n
CATEGORIES:A\,B,Bạn
GEO:16.4;107.6
PHOTO;X-ABCROP-RECTANGLE=ABClipRect_1&0&0&9&9&qw==;ENCODING=b;TYPE=JPEG:/9j/4AAQ
UID:0E7602CC-443E-4E7F-9B3A-6C0F1A1A0001
REV:2026-01-02T03:04:05Z
END:VCARD
`

const version4Card = `BEGIN:VCARD
VERSION:4.0
UID:urn:uuid:0e7602cc-443e-4e7f-9b3a-6c0f1a1a0002
FN;ALTID=1:An
FN;ALTID=1;LANGUAGE=ja:アン
N:Trần;An;;;;Lê;III
GENDER:M
TEL;VALUE=uri;TYPE=home;PREF=2:tel:+84-90-1;ext=5
EMAIL;PROP-ID=e7;PID=1.1:an@x.test
ADR;LABEL="a^nb":;;x;;;;
BDAY;VALUE=text:circa 1800
ANNIVERSARY:20090808
LOGO:https://x.test/logo.png
PHOTO:data:image/png;base64,iVBORw0K
END:VCARD
`

const appleGroup = "BEGIN:VCARD\nVERSION:3.0\nN:Kho;;;;\nFN:Kho\nX-ADDRESSBOOKSERVER-KIND:group\nX-ADDRESSBOOKSERVER-MEMBER:mailto:a@x.test\n" +
	"X-ADDRESSBOOKSERVER-MEMBER:urn:uuid:AB-1\nUID:g\nEND:VCARD\n"

const companyCard = "BEGIN:VCARD\nVERSION:3.0\nN:;;;;\nFN:Sao Mai\nORG:Sao Mai\nX-ABShowAs:COMPANY\nEND:VCARD\n"

func parsed(t *testing.T, text string) *Document {
	t.Helper()
	d, err := Parse([]byte(text))
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return d
}

// lines returns the properties of a vCard in a form that ignores their order and that of types.
func lines(t *testing.T, text string) (list []string) {
	t.Helper()
	for _, p := range parsed(t, text).properties {
		for i, value := range p.params["type"] {
			p.params["type"][i] = strings.ToLower(value)
		}
		slices.Sort(p.params["type"])
		list = append(list, string(p.append(nil)))
	}
	slices.Sort(list)
	return list
}

func decoded(t *testing.T, text []byte) (card object) {
	t.Helper()
	if err := json.Unmarshal(text, &card); err != nil {
		t.Fatal(err)
	}
	return card
}

// storedForm returns a card after a trip through JSON.
func storedForm(t *testing.T, d *Document) object {
	t.Helper()
	text, err := json.Marshal(d.JSContact())
	if err != nil {
		t.Fatal(err)
	}
	return decoded(t, text)
}

func TestVCardSurvivesJSContact(t *testing.T) {
	for _, text := range []string{appleCard, version4Card, appleGroup, companyCard} {
		d := parsed(t, text)
		card := storedForm(t, d)
		if !reflect.DeepEqual(card, d.JSContact()) {
			t.Errorf("JSON changes the types of %v", d.JSContact())
		}
		if again := string(FromJSContact(card).Encode(d.Version())); !slices.Equal(lines(t, again), lines(t, text)) {
			t.Errorf("before:\n%s\nafter:\n%s", text, again)
		}
	}
}

func TestJSContactOfAVCard(t *testing.T) {
	text, _ := json.Marshal(parsed(t, appleCard).JSContact())
	for _, want := range []string{`"date":{"day":29,"month":2}`, `"uri":"data:image/jpeg;base64,/9j/4AAQ"`, `"keywords":{"A,B":true,"Bạn":true}`,
		`"label":"Blog"`, `"features":{"mobile":true,"voice":true}`, `"pref":1,"vCardParams":{"group":"item1","type":"INTERNET"}`,
		`["x-abadr",{"group":"item2"},"unknown","vn"]`, `{"kind":"given2","value":"Thu"}`, `"updated":"2026-01-02T03:04:05Z"`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("no %s in %s", want, text)
		}
	}
	if group := parsed(t, appleGroup).JSContact(); group["kind"] != "group" || asObject(group["members"])["AB-1"] != true {
		t.Errorf("the group is %v", group)
	}
}

func TestVersions(t *testing.T) {
	for _, test := range []struct {
		text, version string
		want          []string
	}{
		{appleCard, Version4, []string{"BDAY:--0229", "data:image/jpeg;base64,/9j/4AAQ", "item1.EMAIL;PREF=1;TYPE=INTERNET:", "GEO:geo:16.4,107.6", "item3.X-ABLabel:Blog"}},
		{appleGroup, Version4, []string{"\nKIND:group", "\nMEMBER:urn:uuid:AB-1"}},
		{version4Card, Version3, []string{"PHOTO;ENCODING=b;TYPE=PNG:iVBORw0K", "LOGO;VALUE=uri:https", ":+84-90-1;ext=5", "GENDER:M", "ANNIVERSARY:2009-08-08"}},
		{"BEGIN:VCARD\nVERSION:2.1\nN;QUOTED-PRINTABLE:L=C3=AA;H=C3=A0\nNOTE:a\x01b\nEND:VCARD", Version3, []string{"FN:Lê Hà", "NOTE:ab"}},
	} {
		got := strings.ReplaceAll(string(parsed(t, test.text).Encode(test.version)), "\r\n ", "")
		for _, want := range append(test.want, "VERSION:"+test.version) {
			if !strings.Contains(got, want) {
				t.Errorf("no %q in\n%s", want, got)
			}
		}
	}
	for _, text := range []string{appleCard, appleGroup} {
		if again := string(parsed(t, string(parsed(t, text).Encode(Version4))).Encode(Version3)); !slices.Equal(lines(t, again), lines(t, text)) {
			t.Errorf("before:\n%s\nafter vCard 4.0:\n%s", text, again)
		}
	}
}

const richJSContact = `{"@type":"Card","version":"1.0","uid":"u","example.com:a/b~\"^":{"x":[1,"a,b;\\\n"]},"speakToAs":{"grammaticalGender":"feminine"},
	"name":{"full":"An Lê","isOrdered":true,"components":[{"kind":"given","value":"An"},{"kind":"surname","value":"Lê"}]},
	"emails":{"main":{"address":"a@x.test","label":"Kho","example.com:seen":true,"contexts":{"work":true,"example.com:club":true}}},
	"addresses":{"k1":{"countryCode":"VN","components":[{"kind":"number","value":"1"},{"kind":"name","value":"Lê Lợi"}]}},
	"onlineServices":{"z":{"service":"Zalo","user":"an"}},
	"anniversaries":{"k1":{"kind":"birth","date":{"year":1990}},"k2":{"kind":"wedding","date":{"year":2020,"month":1,"day":2}}}}`

func TestJSContactSurvivesVCard(t *testing.T) {
	card := decoded(t, []byte(richJSContact))
	for _, version := range []string{Version3, Version4} {
		text := FromJSContact(card).Encode(version)
		again := parsed(t, string(text)).JSContact()
		delete(asObject(asObject(again["emails"])["main"]), "vCardParams") // the label's group
		if !reflect.DeepEqual(again, card) {
			t.Errorf("got %v from\n%s", again, text)
		}
	}
}

func TestJSPROPDoesNotUndoAnEdit(t *testing.T) {
	text := string(FromJSContact(decoded(t, []byte(richJSContact))).Encode(Version3))
	text = strings.NewReplacer(";;1 Lê Lợi", ";;2 Lê Lai", "N:Lê;An", "N:Lê;Ân", "item1.EMAIL", "item1.X-GONE").Replace(text)
	card := parsed(t, text).JSContact()
	got, _ := json.Marshal(card)
	if !strings.Contains(string(got), "2 Lê Lai") || !strings.Contains(string(got), `"Ân"`) || card["emails"] != nil || card["speakToAs"] == nil {
		t.Errorf("%s", got)
	}
}

func TestJSPROPIsLimited(t *testing.T) {
	card := parsed(t, "BEGIN:VCARD\nJSPROP;JSPTR=id:\"x\"\nJSPROP;JSPTR=a:{\nJSPROP;JSPTR=b:"+strings.Repeat("[", 99)+strings.Repeat("]", 99)+"\nEND:VCARD").JSContact()
	if card["id"] != nil || card["a"] != nil || card["b"] != nil || len(asList(card["vCardProps"])) != 3 {
		t.Errorf("%v", card)
	}
}

func TestParseWantsOneCard(t *testing.T) {
	for _, text := range []string{"", "FN:a", appleGroup + appleGroup, "BEGIN:VCARD\nFN:a\n", "BEGIN:VCALENDAR\nEND:VCALENDAR\n"} {
		if _, err := Parse([]byte(text)); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestSplit(t *testing.T) {
	cards, err := Split([]byte("\uFEFF" + appleCard + "\r\n" + version4Card + "BEGIN:VCARD\n"))
	if err != nil || len(cards) != 3 || string(cards[0]) != appleCard || string(cards[1]) != version4Card {
		t.Errorf("%q, %v", cards, err)
	}
	if cards, err := Split([]byte("Name,Email\nAn,a@x.test\nHà,h@x.test\n")); err != nil || len(cards) != 2 || !strings.Contains(string(cards[1]), "EMAIL:h@x.test") {
		t.Errorf("%q, %v", cards, err)
	}
}

func TestFilter(t *testing.T) {
	d := parsed(t, appleCard)
	work := []ParamFilter{{Name: "TYPE", Text: &TextMatch{Text: "work", MatchType: "equals"}}}
	for want, filters := range map[bool][]PropFilter{
		true: {{Name: "email"}, {Name: "item1.EMAIL"}, {Name: "ROLE", IsNotDefined: true}, {Name: "FN", Texts: []TextMatch{{Text: "THU HÀ", MatchType: "ends-with"}}},
			{Name: "EMAIL", AllOf: true, Texts: []TextMatch{{Text: "@work"}}, Params: work}, {Name: "EMAIL", Texts: []TextMatch{{Text: "none"}}, Params: work},
			{Name: "TEL", Params: []ParamFilter{{Name: "PREF", IsNotDefined: true}}}, {Name: "ORG", Texts: []TextMatch{{Text: "sao mai,", MatchType: "starts-with"}}}},
		false: {{Name: "ROLE"}, {Name: "item2.EMAIL"}, {Name: "TEL", IsNotDefined: true}, {Name: "FN", Texts: []TextMatch{{Text: "HÀ", Collation: "i;ascii-casemap"}}},
			{Name: "FN", Texts: []TextMatch{{Text: "thu", Collation: "i;octet"}}}, {Name: "FN", Texts: []TextMatch{{Text: "thu", Negate: true}}},
			{Name: "EMAIL", AllOf: true, Texts: []TextMatch{{Text: "@x.test"}}, Params: work}, {Name: "ROLE", Texts: []TextMatch{{Text: "a", Negate: true}}}},
	} {
		for _, f := range filters {
			if (Filter{Props: []PropFilter{f}}).Matches(d) != want {
				t.Errorf("%+v: want %v", f, want)
			}
		}
	}
	two := []PropFilter{{Name: "ROLE"}, {Name: "TEL"}}
	if !(Filter{}).Matches(d) || !(Filter{Props: two}).Matches(d) || (Filter{AllOf: true, Props: two}).Matches(d) {
		t.Error("anyof or allof is wrong")
	}
	if part := string(d.Select([]Selected{{Name: "TITLE"}, {Name: "NOTE", NoValue: true}}).Encode(Version3)); strings.Count(part, "\n") != 7 || !strings.Contains(part, "NOTE:\r\n") {
		t.Errorf("selected:\n%s", part)
	}
}

// convertsToOneCard checks that no value breaks out of its property.
func convertsToOneCard(t *testing.T, d *Document) {
	for _, version := range []string{Version3, Version4} {
		text := d.Encode(version)
		if again, err := Parse(text); !IsPlainText(text) || len(d.properties) < maxCardProperties-3 && (err != nil || again.Version() != version) {
			t.Errorf("%v after encoding %q", err, text)
		}
	}
}

func FuzzDocument(f *testing.F) {
	for _, text := range []string{appleCard, version4Card, appleGroup, "BEGIN:VCARD\nEMAIL:a\nJSPROP;JSPTR=emails/k1/x:{\"a\":[1]}\nEND:VCARD"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		_, _ = Split(raw) // it must not panic
		d, err := Parse(raw)
		if err != nil {
			return
		}
		convertsToOneCard(t, d)
		convertsToOneCard(t, FromJSContact(storedForm(t, d)))
		Filter{Props: []PropFilter{{Name: "item1.EMAIL", Texts: []TextMatch{{Text: "a"}}}}}.Matches(d)
	})
}

func FuzzFromJSContact(f *testing.F) {
	f.Add([]byte(richJSContact))
	f.Add([]byte(`{"vCardProps":[["x-a",{"group":"g","b":["c",1]},"text",["d",["e","f"]],"g"],["end",{},"unknown","VCARD"]]}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		var card object
		if json.Unmarshal(raw, &card) == nil {
			convertsToOneCard(t, FromJSContact(card))
		}
	})
}
