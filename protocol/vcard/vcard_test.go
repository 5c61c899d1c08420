package vcard

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

// summary has what every format can hold.
func summary(t *testing.T, file string) string {
	t.Helper()
	f, err := Read([]byte(file))
	if err != nil {
		t.Fatalf("%v in\n%s", err, file)
	}
	var cards []string
	for _, c := range f.Cards {
		cards = append(cards, fmt.Sprint(c.FullName(), values(c.Emails, func(e *Entry) string { return e.Address }),
			values(c.Phones, func(e *Entry) string { return e.Number + strings.Join(typesOf(e), "") }), c.Groups))
	}
	return strings.Join(cards, " | ")
}

func TestFilesOfOtherPrograms(t *testing.T) {
	const want = "Lê Thị Hà[ha@x.test] [0901CELL] [Khách hàng]"
	const google = "First Name,Middle Name,Last Name,Labels,E-mail 1 - Label,E-mail 1 - Value,Phone 1 - Label,Phone 1 - Value\n" +
		"Hà,Thị,Lê,* myContacts ::: Khách hàng,* Home,ha@x.test,Mobile,0901\n"
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(google, ",", "\t"))
	for name, file := range map[string]string{
		"Android, 2.1": "BEGIN:VCARD\r\nVERSION:2.1\r\nFN;CHARSET=UTF-8;ENCODING=QUOTED-PRINTABLE:=4C=C3=AA=20Th=E1=\r\n=BB=8B H=C3=A0\r\n" +
			"TEL;CELL:0901\r\nEMAIL;HOME:ha@x.test\r\nCATEGORIES:Khách hàng\r\nEND:VCARD",
		"Outlook, 2.1": "BEGIN:VCARD\r\nN;LANGUAGE=vi;CHARSET=windows-1258:L\xea;H\xe0;Thi\xf2\r\nTEL;CELL:0901\r\nEMAIL;INTERNET:ha@x.test\r\n" +
			"CATEGORIES;CHARSET=windows-1258:Kh\xe1ch h\xe0ng\r\nEND:VCARD\r\n",
		"Apple, 3.0": "\uFEFFbegin:vcard\nUID:AB-1\nFN:Lê Th\xe1\n \xbb\x8b Hà\nitem1.EMAIL;type=INTERNET:ha@x.test\nTEL;type=CELL:0901\nend:vcard\n\n" +
			"BEGIN:VCARD\nFN:Khách hàng\nX-ADDRESSBOOKSERVER-KIND:group\nX-ADDRESSBOOKSERVER-MEMBER:urn:uuid:ab-1\nEND:VCARD\n",
		"4.0":           "BEGIN:VCARD\rFN:Lê Thị Hà\rEMAIL:ha@x.test\rTEL;VALUE=uri;TYPE=\"cell\":tel:0901\rCATEGORIES:myContacts,Khách hàng\rEND:VCARD\r",
		"Google":        google,
		"Excel, UTF-16": wide,
		"Outlook": "\"Title\",\"First Name\",\"Middle Name\",\"Last Name\",\"Job Title\",\"E-mail Address\",\"E-mail Type\",\"Mobile Phone\",\"Birthday\",\"Categories\"\r\n" +
			",Hà,Thị,Lê,,ha@x.test,SMTP,0901,0/0/00,Khách hàng\r\n",
		"spreadsheet": "DANH SÁCH;;\n\nSTT;Họ và tên;Địa chỉ email;ĐT di động;Nhóm\n1; Lê Thị Hà ;Lê, Hà <ha@x.test>;0901;Khách hàng\n;;;;\n",
	} {
		if got := summary(t, file); got != want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestCellsWithoutAPropertyAreKeptInTheNote(t *testing.T) {
	f, err := Read([]byte("Name,Mã số thuế,Birthday,Notes,Email\nAn,0312,3/4/1990,\"a\nb\",\"a@x.test; b@x.test\"\nAn \"Andy\" Lê,,,,\n"))
	if err != nil || len(f.Cards) != 2 {
		t.Fatal(f, err)
	}
	if c := f.Cards[0]; c.Notes["k1"].Note != "a\nb\nMã số thuế: 0312\nBirthday: 3/4/1990" || len(c.Emails) != 2 || f.Cards[1].FullName() != `An "Andy" Lê` {
		t.Errorf("%q, %v, %q", c.Notes["k1"].Note, c.Emails, f.Cards[1].FullName())
	}
}

func TestProblems(t *testing.T) {
	for file, want := range map[string]Problem{
		"":                                   {Code: "format"},
		"a,b\n1,2\n":                         {Code: "format"},
		"PK\x03\x04\x00":                     {Code: "format"},
		"Name\n\x00\x01\x02\xff":             {Code: "encoding"},
		"Name,Email\nAn,a@x\n\"Hà,h@x\nB,\n": {Code: "quote", Line: 3},
		"BEGIN:VCARD\nFN:a\nEND:VCARD\nBEGIN:VCARD\nFN:b\n": {Code: "incomplete", Line: 4},
		"Name\n" + strings.Repeat("a\n", MaxCards+1):        {Code: "tooLarge"},
	} {
		_, err := Read([]byte(file))
		if got, ok := errors.AsType[*Problem](err); !ok || *got != want {
			t.Errorf("%.40q: %v, want %v", file, err, want)
		}
	}
}

func TestSmallFileCannotBecomeHuge(t *testing.T) {
	long := strings.Repeat("x", 50_000)
	var people, members string
	for i := range 500 {
		people += fmt.Sprintf("BEGIN:VCARD\nUID:%d\nFN:a\nEND:VCARD\n", i)
		members += fmt.Sprintf("MEMBER:%d\n", i)
	}
	for name, file := range map[string]string{
		"a long heading":    "Name," + long + "\n" + strings.Repeat("a,b\n", 500),
		"a long group name": people + "BEGIN:VCARD\nKIND:group\nFN:" + long + "\n" + members + "END:VCARD\n",
		"many departments":  "BEGIN:VCARD\n" + strings.Repeat("ORG:"+strings.Repeat("a;", 100)+"\n", 2000) + "END:VCARD\n",
	} {
		_, err := Read([]byte(file))
		if got, ok := errors.AsType[*Problem](err); !ok || got.Code != "tooLarge" {
			t.Errorf("%s: %v, want tooLarge", name, err)
		}
	}
}

var fullCard = "BEGIN:VCARD\nVERSION:3.0\nUID:u1\nFN:=Lê Hà\\, MBA\nN:Lê;Hà;;;MBA\nNICKNAME:Bé\nitem1.EMAIL;TYPE=WORK,pref:ha@x.test\nitem1.X-ABLabel:Kho\n" +
	"TEL;TYPE=CELL:+84 90 1\nADR;TYPE=HOME:;;1 Lê Lợi\\; Q1;Huế;;;VN\nORG:Sao Mai;Kế toán\nTITLE:Trưởng phòng\nURL:https://x.test/\nBDAY:--02-29\n" +
	"NOTE:" + strings.Repeat("đồng ý ", 30) + "\\nhết\nPHOTO;ENCODING=b:R0lGODlhAQABAAAAACw=\nitem2.X-ZALO;TYPE=a,b;X=\"1:2\":a\\,b\nitem2.X-ABLabel:Zalo\nCATEGORIES:A\\,B,C\nEND:VCARD\n"

// stored returns the first card of a file after a trip through JSON.
func stored(t *testing.T, file []byte) (*Card, string) {
	t.Helper()
	f, err := Read(file)
	if err != nil || len(f.Cards) != 1 {
		t.Fatalf("%v in\n%s", err, file)
	}
	text, _ := json.Marshal(f.Cards[0])
	c := &Card{Groups: f.Cards[0].Groups}
	if err := json.Unmarshal(text, c); err != nil {
		t.Fatal(err)
	}
	return c, fmt.Sprintf("%s %q", text, c.Groups)
}

func TestVCardSurvivesExportAndImport(t *testing.T) {
	c, before := stored(t, []byte(fullCard))
	for _, want := range []string{`"label":"Kho"`, `"pref":1`, `"value":"1 Lê Lợi; Q1"`, `"date":{"month":2,"day":29}`, `data:image/gif;base64,R0`, `["x-zalo",`, `["A,B" "C"]`} {
		if !strings.Contains(before, want) {
			t.Errorf("no %s in %s", want, before)
		}
	}
	exported := AppendVCard(nil, c)
	if _, after := stored(t, exported); after != before {
		t.Errorf("before: %s\nafter:  %s", before, after)
	}
	for line := range strings.SplitSeq(string(exported), "\r\n") {
		if len(line) > 75 || !utf8.ValidString(line) {
			t.Errorf("badly folded: %q", line)
		}
	}
}

func TestCSVSurvivesExportAndImport(t *testing.T) {
	c, _ := stored(t, []byte(fullCard))
	exported := AppendCSV([]byte(CSVHeader), c)
	if text := string(exported); !strings.Contains(text, `"'=Lê Hà, MBA"`) || !strings.Contains(text, ",+84 90 1,") {
		t.Errorf("a formula is not guarded, or a phone number is: %s", text)
	}
	again, _ := stored(t, exported)
	if twice := AppendCSV([]byte(CSVHeader), again); string(twice) != string(exported) || again.FullName() != c.FullName() || again.Notes["k1"].Note != c.Notes["k1"].Note {
		t.Errorf("before: %s\nafter:  %s", exported, twice)
	}
}

func TestLargePhotoIsOmittedAndCounted(t *testing.T) {
	f, err := Read([]byte("BEGIN:VCARD\nFN:An\nPHOTO;ENCODING=b:" + strings.Repeat("A", maxPhotoBytes) + "\nEND:VCARD\n"))
	if err != nil || f.OmittedPhotos != 1 || f.Cards[0].Media != nil {
		t.Errorf("%+v, %v", f, err)
	}
}

// Whatever was read is exported as one card, so no value can inject another.
func FuzzRead(f *testing.F) {
	f.Add([]byte(fullCard))
	f.Add([]byte("Name;E-mail 1 - Value;Birth Month;Birth Day\n\"a\nEND:VCARD\";b ::: c;1;2\n"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		file, err := Read(raw)
		if err != nil {
			return
		}
		for _, c := range file.Cards {
			AppendCSV(nil, c)
			if again, err := Read(AppendVCard(nil, c)); err != nil || len(again.Cards) > 1 {
				t.Errorf("%v after exporting %q", err, AppendVCard(nil, c))
			}
		}
	})
}
