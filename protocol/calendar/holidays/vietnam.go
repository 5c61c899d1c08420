package holidays

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/lunar"
)

// Years is how many years a calendar covers.
const Years = 10

// revised is the DTSTAMP of all events. It is fixed, so that a repeated import changes nothing.
var revised = time.Date(2026, 7, 1, 0, 0, 0, 0, time.UTC)

// text is a text in English and in Vietnamese.
type text struct{ en, vi string }

func (t text) in(language string) string {
	if primary, _, _ := strings.Cut(language, "-"); strings.EqualFold(primary, "vi") {
		return t.vi
	}
	return t.en
}

type holiday struct {
	id            string // a part of the UID, so it must never change
	title, note   text
	month, day    int
	lunar         bool
	before, after int // further days off
	since         int // the first year
}

// vietnam follows Article 112 of the Labour Code of 2019 (45/2019/QH14). Resolution 28/2026/QH16
// added Culture Day.
var vietnam = []holiday{
	{id: "new-year", month: 1, day: 1, title: text{"New Year's Day", "Tết Dương lịch"}},
	{id: "tet", month: 1, day: 1, lunar: true, before: 1, after: 3, title: text{"Lunar New Year (Tết)", "Tết Nguyên đán"},
		note: text{"Five days off. The government announces the exact days each year.",
			"Nghỉ 5 ngày. Chính phủ công bố lịch nghỉ cụ thể hằng năm."}},
	{id: "hung-kings", month: 3, day: 10, lunar: true, since: 2007, title: text{"Hùng Kings' Commemoration Day", "Giỗ Tổ Hùng Vương"}},
	{id: "reunification", month: 4, day: 30, title: text{"Reunification Day", "Ngày Chiến thắng"}},
	{id: "labour", month: 5, day: 1, title: text{"International Labour Day", "Ngày Quốc tế Lao động"}},
	{id: "national", month: 9, day: 2, title: text{"National Day", "Quốc khánh"},
		note: text{"The day before or the day after is a day off, too. The government announces which each year.",
			"Nghỉ thêm 1 ngày liền kề trước hoặc sau. Chính phủ công bố lịch nghỉ cụ thể hằng năm."}},
	{id: "culture", month: 11, day: 24, since: 2026, title: text{"Vietnam Culture Day", "Ngày Văn hóa Việt Nam"}},
}

// Vietnam returns an iCalendar file with Vietnam's public holidays in the Years years from fromYear
// on. The texts are in Vietnamese for the language "vi", and otherwise in English. Each holiday of
// each year is an all-day event that does not count as busy, with a UID that depends on neither
// argument.
//
// Tết is listed from its eve to its fourth day. The file lacks the days that the government decides
// each year: the second day of National Day, and days off in lieu of a holiday on a weekend.
func Vietnam(language string, fromYear int) []byte {
	root := calendar.NewCalendar()
	root.SetText("X-WR-CALNAME", text{"Holidays in Vietnam", "Ngày lễ ở Việt Nam"}.in(language))
	for year := fromYear; year < fromYear+Years; year++ {
		for _, h := range vietnam {
			if year >= h.since {
				root.Children = append(root.Children, h.event(language, year))
			}
		}
	}
	return root.Encode()
}

func (h holiday) event(language string, year int) *calendar.Component {
	day := time.Date(year, time.Month(h.month), h.day, 0, 0, 0, 0, time.UTC)
	if h.lunar {
		day = lunar.Date{Month: h.month, Day: h.day}.Anniversary(year)
	}
	c := &calendar.Component{Name: calendar.Event}
	c.Set("UID", fmt.Sprintf("quorumail-holiday-vn-%s-%d", h.id, year))
	c.SetTime("DTSTAMP", calendar.InUTC(revised))
	c.SetTime("DTSTART", calendar.Time{Wall: day.AddDate(0, 0, -h.before), Date: true})
	c.SetTime("DTEND", calendar.Time{Wall: day.AddDate(0, 0, h.after+1), Date: true})
	c.SetText("SUMMARY", h.title.in(language))
	c.SetText("DESCRIPTION", h.note.in(language))
	c.Set("TRANSP", "TRANSPARENT")
	return c
}
