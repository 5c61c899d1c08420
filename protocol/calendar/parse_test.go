package calendar

import (
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

const title = "Họp quý, phòng 2"

var sample = strings.ReplaceAll(file(outlookZone("Custom"), event(
	"DTSTART;TZID=Custom:20270105T090000",
	"RRULE:FREQ=WEEKLY;BYDAY=TU",
	`SUMMARY;LANGUAGE=vi:Họp quý\, phòng 2`,
	`CATEGORIES:a\,b,c`,
	"DESCRIPTION:"+strings.Repeat("x", 63)+"\n y\\nz",
	`ORGANIZER;CN="Trần, Đức";X-NOTE=^'a^nb^^:MAILTO:duc@example.org`,
	`ATTENDEE;MEMBER="mailto:a@b","mailto:c@d";EMAIL=an@example.org:urn:uuid:1`,
	"X-UNKNOWN;X-EMPTY=:a;b:c",
	"BEGIN:VALARM\nTRIGGER:-PT5M\nEND:VALARM")), "\n", "\r\n")

func TestRoundTripKeepsTheText(t *testing.T) {
	o, err := ParseObject([]byte(sample))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(sample, string(o.Clone().Encode())); diff != "" {
		t.Error(diff)
	}
	e := o.Master()
	organizer, attendee := e.Prop("ORGANIZER"), e.Prop("ATTENDEE")
	got := []string{e.Text("SUMMARY"), organizer.Param("CN"), organizer.Param("X-NOTE"), organizer.Email(), attendee.Email(), attendee.ParamValues("MEMBER")[1]}
	if diff := cmp.Diff([]string{title, "Trần, Đức", "\"a\nb^", "duc@example.org", "an@example.org", "mailto:c@d"}, got); diff != "" {
		t.Error(diff)
	}
}

func encoded(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	text, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestFilesAreReadHoweverTheyWereSaved(t *testing.T) {
	for name, c := range map[string]struct {
		text  string
		clean bool
	}{
		"LF":                    {strings.ReplaceAll(sample, "\r\n", "\n"), true},
		"no final line ending":  {strings.TrimSpace(sample), true},
		"empty lines":           {"\r\n" + strings.ReplaceAll(sample, "\r\nEND", "\r\n\r\nEND") + "\r\n \r\n", true},
		"lower case":            {strings.NewReplacer("BEGIN:VEVENT", "begin:vevent ", "SUMMARY;LANGUAGE", "Summary;language").Replace(sample), true},
		"folded with a tab":     {strings.Replace(sample, "\r\n y", "\r\n\ty", 1), true},
		"a line without a name": {strings.Replace(sample, "RRULE:FREQ=W", "see you there: at 9\r\nRRULE:FREQ=W", 1), true},
		"a footer":              {sample + "-- \r\nSent from my phone\r\n", true},
		"CR":                    {strings.ReplaceAll(sample, "\r\n", "\r"), false},
		"CR and a final LF":     {strings.ReplaceAll(sample, "\r\n", "\r") + "\n", false},
		"CR CR LF":              {strings.ReplaceAll(sample, "\r\n", "\r\r\n"), false},
		"CR in a value":         {strings.Replace(sample, "phòng", "\rphòng", 1), false},
		"control characters":    {strings.Replace(sample, "phòng", "\vphòng", 1) + "\x1a", false},
		"byte order mark":       {"\ufeff" + sample, false},
		"folded in a character": {strings.Replace(sample, "ý", "\xc3\r\n \xbd", 1), false},
		"UTF-16LE":              {encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), sample), false},
		"UTF-16BE without mark": {encoded(t, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), sample), false},
		"Windows-1258":          {encoded(t, charmap.Windows1258, strings.NewReplacer("ọ", "o\u0323", "ý", "y\u0301", "ò", "o\u0300", "ầ", "â\u0300", "ứ", "ư\u0301").Replace(sample)), false},
	} {
		if root, err := Parse([]byte(c.text)); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if diff := cmp.Diff(sample, string(root.Encode())); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
		if IsClean([]byte(c.text)) != c.clean {
			t.Errorf("%s: IsClean is not %v", name, c.clean)
		}
	}
}

func TestSyntaxErrorsNameTheirCause(t *testing.T) {
	for text, want := range map[string]string{
		" \n":                      "the text is empty",
		"<html>":                   `line 1: expected BEGIN:VCALENDAR, found "<html>"`,
		"BEGIN:VCARD\nEND:VCARD\n": "expected BEGIN:VCALENDAR",
		sample[:len(sample)-15]:    "ends before END:VCALENDAR",
		"PK\x03\x04\x00\x00 and the rest of an archive": "not UTF-8",
		file("BEGIN:VEVENT\nSUMMARY:a\n b\n c\n"):       "line 7: expected END:VEVENT",
		file(strings.Repeat("BEGIN:X\n", 20)):           "nested too deeply",
	} {
		if _, err := Parse([]byte(text)); !errors.Is(err, ErrSyntax) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: %v, want %s", text, err, want)
		}
	}
	if _, err := Parse([]byte(sample + sample)); !errors.Is(err, ErrObject) {
		t.Errorf("two calendars: %v", err)
	}
}

func TestEncodedValuesStayInTheirLine(t *testing.T) {
	long := strings.Repeat("Tết 🎉; ", 40) + "\nEND:VEVENT"
	e := &Component{Name: Event}
	e.SetText("SUMMARY", long)
	e.Add("ATTENDEE", "mailto:a@b\r\nX-ADDED:1").SetParam("CN", "a\":b\nX-ADDED:1")
	text := NewCalendar(e).Encode()
	for line := range strings.SplitSeq(string(text), "\r\n") {
		if len(line) > 75 || !utf8.ValidString(line) {
			t.Errorf("bad line %q", line)
		}
	}
	root, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	if e = root.Children[0]; len(e.Props) != 2 || e.Text("SUMMARY") != long || e.Prop("ATTENDEE").Param("CN") != "a\":b\nX-ADDED:1" {
		t.Errorf("read back as\n%s", e.Encode())
	}
}

func TestDurations(t *testing.T) {
	for value, want := range map[string]Duration{
		"PT0S": {}, "P14D": {Days: 14}, "-PT15M": {Exact: -15 * time.Minute}, "P1DT1H0M5S": {1, time.Hour + 5*time.Second}, "-P2DT3H": {-2, -3 * time.Hour},
	} {
		if got, err := ParseDuration(value); got != want || err != nil || want.String() != value {
			t.Errorf("%s: %v, %v; written as %s", value, got, err, want)
		}
	}
}

func TestFreeBusyMergesPeriodsOfOneType(t *testing.T) {
	at := func(hour int) time.Time { return time.Date(2027, 1, 5, hour, 0, 0, 0, time.UTC) }
	periods := MergePeriods([]Period{{at(11), at(12), Busy}, {at(9), at(11), Busy}, {at(10), at(14), Tentative}, {at(9), at(10), Busy}, {at(13), at(14), Busy}})
	var got []string
	for _, p := range FreeBusy(Range{at(0), at(23)}, periods, at(0)).All("FREEBUSY") {
		got = append(got, p.String())
	}
	want := []string{"FREEBUSY;FBTYPE=BUSY:20270105T090000Z/20270105T120000Z", "FREEBUSY;FBTYPE=BUSY-TENTATIVE:20270105T100000Z/20270105T140000Z",
		"FREEBUSY;FBTYPE=BUSY:20270105T130000Z/20270105T140000Z"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
