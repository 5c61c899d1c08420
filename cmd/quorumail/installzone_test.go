package main

import (
	"io"
	"os"
	"slices"
	"testing"
	"time"
)

func TestMachineZone(t *testing.T) {
	for _, c := range []struct {
		tz, link, file, want string
		offsetHours          int
	}{
		{tz: ":Europe/Berlin", link: "/usr/share/zoneinfo/Asia/Tokyo", want: "Europe/Berlin"},
		{link: "../usr/share/zoneinfo/Asia/Ho_Chi_Minh", file: "Asia/Tokyo", want: "Asia/Ho_Chi_Minh"},
		{file: "Asia/Tokyo\n", want: "Asia/Tokyo"},
		{link: "/usr/share/zoneinfo/Etc/UTC", want: "UTC"},
		{tz: "ICT-7", file: "Asia/Tokyo", offsetHours: 7, want: "+07:00"},
	} {
		etc := t.TempDir()
		_ = os.Symlink(c.link, etc+"/localtime") // fails for none
		if err := os.WriteFile(etc+"/timezone", []byte(c.file), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := machineZone(c.tz, etc, time.Unix(0, 0).In(time.FixedZone("", c.offsetHours*3600))); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestInitAsksForTheZoneUntilItIsValid(t *testing.T) {
	for _, c := range []struct{ answers, want []string }{
		{[]string{"Hanoi", "Asia/Ho_Chi_Minh"}, []string{"UTC", "Asia/Ho_Chi_Minh"}},
		{nil, []string{"UTC"}},
	} {
		var set []string
		answers := c.answers
		zoneSetup{out: io.Discard, set: func(zone string) error { set = append(set, zone); return nil },
			ask: func(_, _ string) (answer string, _ error) {
				if len(answers) == 0 {
					return "", io.EOF
				}
				answer, answers = answers[0], answers[1:]
				return answer, nil
			}}.run("UTC")
		if !slices.Equal(set, c.want) {
			t.Errorf("answers %v set %v, want %v", c.answers, set, c.want)
		}
	}
}
