package vcard

import (
	"regexp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
)

// column says what a column of a CSV file holds.
type column struct {
	heading string
	name    string // of a property; "": none
	field   int    // of a structured property; labelField: the type or label of the property
	// place tells several properties of one name apart: a TYPE, or the number in Google's headings.
	place   string
	ignored bool
}

const (
	labelField       = -1
	displayNameField = 1 // of EMAIL
)

// headings lists the columns of Outlook, Thunderbird, Zimbra, Google and Vietnamese spreadsheets.
// The patterns match a heading without case, diacritics, spaces and punctuation. Their first group
// is the place. The first match counts.
var headings = []struct {
	pattern func() *regexp.Regexp
	name    string
	field   int
}{
	{heading(`(?:full|display|contact)?name|hoten|hovaten|tenhienthi|tendaydu|ten(?:khachhang|lienhe)|nguoilienhe`), "FN", 0},
	{heading(`lastname|familyname|surname|ho|hodem|hovatendem|holot`), "N", 0},
	{heading(`firstname|givenname|ten`), "N", 1},
	{heading(`middlename|additionalname|tendem`), "N", 2},
	{heading(`nameprefix|prefix|danhxung`), "N", 3},
	{heading(`namesuffix|suffix`), "N", 4},
	{heading(`nickname|bietdanh|biethieu`), "NICKNAME", 0},
	{heading(`email(\d+)(?:label|type)`), "EMAIL", labelField},
	{heading(`email(\d*)displayname`), "EMAIL", displayNameField},
	{heading(`(?:primary|secondary|work|home|business|personal|other|diachi)?(?:e?mail|thudientu)(\d*)(?:address|value)?`), "EMAIL", 0},
	{heading(`phone(\d+)(?:label|type)`), "TEL", labelField},
	{heading(`(?:so)?(?:dienthoai|dt)?(mobile|cell|didong|pager)(?:phone|number)?\d*`), "TEL", 0},
	{heading(`(?:business|work|home|other|so)?(fax)(?:number)?`), "TEL", 0},
	{heading(`(business|work|home)phone\d*`), "TEL", 0},
	{heading(`(?:primary|other|car|companymain)?(?:phone|telephone|tel|sdt|dt|(?:so)?dienthoai)(\d*)(?:number|value)?`), "TEL", 0},
	{heading(`company(?:name)?|organi[sz]ation1?(?:name)?|(?:ten)?congty|coquan|tochuc|donvi`), "ORG", 0},
	{heading(`(?:organization1?)?department|phongban|bophan`), "ORG", 1},
	{heading(`jobtitle|title|organization1?title|position|chucvu|chucdanh`), "TITLE", 0},
	{heading(`address(\d+)(?:label|type)`), "ADR", labelField},
	{heading(`(business|work|home|other|address\d+)?pobox`), "ADR", 0},
	{heading(`(business|work|home|other|address\d+)?(?:street\d?|address2?|extendedaddress|diachi)`), "ADR", 2},
	{heading(`(business|work|home|other|address\d+)?(?:city|thanhpho)`), "ADR", 3},
	{heading(`(business|work|home|other|address\d+)?(?:state|region|county|tinh)`), "ADR", 4},
	{heading(`(business|work|home|other|address\d+)?(?:postal|post|zip)code`), "ADR", 5},
	{heading(`(business|work|home|other|address\d+)?(?:country(?:region)?|quocgia)`), "ADR", 6},
	{heading(`(?:personal|work|home)?(?:webpage|website|url|trangweb)(\d*)(?:value)?`), "URL", 0},
	{heading(`birthday|birthdate|dateofbirth|dob|ngaythangnamsinh|birthyear|ngaysinh|sinhnhat`), "BDAY", 0},
	{heading(`birthmonth`), "BDAY", 1},
	{heading(`notes?|ghichu`), "NOTE", 0},
	{heading(`categories|labels|groups?|groupmembership|nhom`), "CATEGORIES", 0},
}

func heading(pattern string) func() *regexp.Regexp { return lazy.Regexp(`^(?:` + pattern + `)$`) }

var (
	punctuation = lazy.Regexp(`[^a-z0-9]`)
	// repeated matches columns that only repeat others, or hold a program's defaults.
	repeated = heading(`email\d?type|address\d+formatted|website\d+(?:label|type)|fileas|initials|priority|private|sensitivity|gender|stt`)
)

func squeeze(heading string) string {
	return punctuation().ReplaceAllString(mime.FoldText(heading), "")
}

// columnsOf interprets a row of headings, and counts those that identify a contact.
func columnsOf(row []string) (columns []column, identifying int) {
	has := func(name string) bool {
		return slices.ContainsFunc(row, func(h string) bool { return squeeze(h) == name })
	}
	hasBirthMonth, hasJobTitle := has("birthmonth"), has("jobtitle")
	for _, text := range row {
		c := columnOf(text)
		switch key := squeeze(text); {
		case key == "birthday" && hasBirthMonth: // Thunderbird's "Birth Day"
			c.field = 2
		case key == "title" && hasJobTitle: // Outlook's "Mr."
			c.name, c.field = "N", 3
		case c.name == "" && repeated().MatchString(key):
			c.ignored = true
		}
		if c.name == "FN" || c.name == "N" || c.name == "EMAIL" || c.name == "TEL" {
			identifying++
		}
		columns = append(columns, c)
	}
	return columns, identifying
}

func columnOf(text string) column {
	key := squeeze(text)
	for _, h := range headings {
		if m := h.pattern().FindStringSubmatch(key); m != nil {
			return column{heading: text, name: h.name, field: h.field, place: strings.TrimPrefix(strings.Join(m[1:], ""), "address")}
		}
	}
	return column{heading: text}
}

// typeOfWord maps the words of headings and of Google's labels to values of TYPE.
var typeOfWord = map[string]string{"business": "work", "work": "work", "home": "home", "mobile": "cell", "cell": "cell", "didong": "cell", "fax": "fax", "pager": "pager"}
