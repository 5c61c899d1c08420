package ui_test

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar/lunar"
)

// The server calculates the dates of a lunar series, and webmail the lunar dates beside them.
func TestLunarDatesAgreeWithTheServer(t *testing.T) {
	onlyLong(t)
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("needs node on PATH")
	}
	library, err := exec.Command("go", "tool", "esbuild", "src/calendar/lunar.ts", "--format=iife", "--global-name=lunar").Output()
	must(t, err)
	first, end := time.Date(lunar.FirstYear, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(lunar.LastYear+1, 1, 1, 0, 0, 0, 0, time.UTC)
	const stepDays = 13 // at least twice in every month
	node := exec.Command("node")
	node.Stdin = bytes.NewReader(fmt.Appendf(library, `for (let ms = %d; ms < %d; ms += %d * 86400000) {
		const { day, month, leap } = lunar.lunarDate(ms);
		console.log([day, month, leap].join(' '));
	}`, first.UnixMilli(), end.UnixMilli(), stepDays))
	printed, err := node.Output()
	must(t, err)
	day := first
	for got := range strings.Lines(string(printed)) {
		if want := lunar.FromSolar(day); got != fmt.Sprintln(want.Day, want.Month, want.Leap) {
			t.Fatalf("%s is %q in webmail, and %+v on the server", day.Format(time.DateOnly), got, want)
		}
		day = day.AddDate(0, 0, stepDays)
	}
	if day.Before(end) {
		t.Errorf("the comparison ended at %s", day.Format(time.DateOnly))
	}
}
