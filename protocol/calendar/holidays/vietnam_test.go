package holidays

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// read returns the UIDs and descriptions of the holidays in a year.
func read(t *testing.T, raw []byte, year int) (uids, days []string) {
	t.Helper()
	root, err := calendar.Parse(raw)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range calendar.Split(root) {
		o, err := calendar.NewObject(part)
		if err != nil {
			t.Fatal(err)
		}
		list, err := o.Instances(calendar.Range{}, calendar.Options{})
		if err != nil || len(list) != 1 || !list[0].Local.Date || list[0].Item.Keyword("TRANSP") != "TRANSPARENT" {
			t.Fatalf("%v: not one transparent all-day event:\n%s", err, o.Encode())
		}
		if in := list[0]; in.Start.Year() == year {
			uids = append(uids, o.UID)
			days = append(days, fmt.Sprint(in.Start.Format("01-02 "), in.End.Sub(in.Start).Hours()/24, " ", in.Item.Text("SUMMARY")))
		}
	}
	return uids, days
}

func TestVietnam(t *testing.T) {
	uids, days := read(t, Vietnam("vi-VN", 2026), 2026)
	want := []string{"01-01 1 Tết Dương lịch", "02-16 5 Tết Nguyên đán", "04-26 1 Giỗ Tổ Hùng Vương", "04-30 1 Ngày Chiến thắng",
		"05-01 1 Ngày Quốc tế Lao động", "09-02 1 Quốc khánh", "11-24 1 Ngày Văn hóa Việt Nam"}
	if diff := cmp.Diff(want, days); diff != "" {
		t.Error(diff)
	}
	english := Vietnam("en", 2026-Years+1)
	if again, days := read(t, english, 2026); !cmp.Equal(uids, again) || days[0] != "01-01 1 New Year's Day" {
		t.Errorf("in English: %v with the UIDs %v, want %v", days, again, uids)
	}
	for year, want := range map[int]int{2025: 6, 2027: 0} {
		if _, days := read(t, english, year); len(days) != want {
			t.Errorf("%d: %v", year, days)
		}
	}
}
