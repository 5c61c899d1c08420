package input

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"
)

// The web UI's readers are tested with the same file. null means that the text is refused.
func TestSharedExamples(t *testing.T) {
	var examples struct {
		Sizes     map[string]*int64
		Addresses map[string]*string
	}
	raw, err := os.ReadFile("testdata/examples.json")
	if err != nil || json.Unmarshal(raw, &examples) != nil {
		t.Fatalf("cannot read the examples: %v", err)
	}
	for text, want := range examples.Sizes {
		if got, err := Size(text); (err != nil) != (want == nil) || err == nil && got != *want {
			t.Errorf("Size(%q) = %d, %v", text, got, err)
		}
	}
	for text, want := range examples.Addresses {
		if got, err := Addresses(text); (err != nil) != (want == nil) || err == nil && strings.Join(got, " ") != *want {
			t.Errorf("Addresses(%q) = %q, %v", text, got, err)
		}
	}
}

func TestDecimalUnitsAndExports(t *testing.T) {
	for text, want := range map[string]int64{"1KB": 1000, "1.5 GB": 15e8, "010MB": 1e7, "1 024 MiB": 1 << 30, "49.5 GB (53,150,220,288 bytes)": 53150220288} {
		if got, err := Size(text); got != want || err != nil {
			t.Errorf("Size(%q) = %d, %v", text, got, err)
		}
	}
}

func TestDoubtfulAddressesAreRefused(t *testing.T) {
	for _, text := range []string{"an le@x.test", "a@x.test b.x.test", "a@x test", "a@x.test .vn", "#a@x.test", "# An <a@x.test>", "//a@x.test", "An <a@x.test",
		"a.x.test, Binh <b@x.test>", "a@x.test (b@x.test)", "IMCEAEX-_o=Firm@x.test", "An|a@x.test", "An <>", "a@x.test <b@x.test>"} {
		if got, err := Addresses(text); err == nil {
			t.Errorf("Addresses(%q) = %q", text, got)
		}
	}
}

func TestSplitAddressesDropsOnlyNames(t *testing.T) {
	got := SplitAddresses(`none,@x.test #a@x.test Lan Le <b@x.test>; root, "Le, An" <c@x.test>`)
	if strings.Join(got, " ") != "none @x.test #a@x.test b@x.test root c@x.test" {
		t.Errorf("got %q", got)
	}
}

func TestPastDates(t *testing.T) {
	for want, columns := range map[string][]string{ // the first cell is read
		"1990-11-25": {"1990-11-25", "19901125", "1990/11/25", "25 Nov 1990", "25-Nov-90", "Sunday, November 25th, 1990", "25.11.1990", "33202",
			"11/25/1990 12:00:00 AM", "1990-11-25T00:00:00Z", "Ngày 25 tháng 11 năm 1990", "25 thg 11, 1990"},
		"0000-02-29":             {"--02-29", "--0229", "29-Feb", "Feb 29", "29/2"},
		"2005-04-03":             {"3/4/2005|25/11/1990", "4/3/05|11/25/1990", "ngày 3/4/2005"},
		ErrAmbiguousDate.Error(): {"3/4/1990", "3/4/1990|25/11/1990|11/25/1990", "3/4/1990|31/2/1990", "3/4/1990|25 Nov 1990"},
		ErrNoDate.Error():        {"", "unknown", "1990", "29/2/1990", "1990-13-01", "13/13/1990", "Nov-25", "Nov 1990", "11/1990", "99999"},
	} {
		for _, column := range columns {
			dates, cells := PastDates{Now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}, strings.Split(column, "|")
			for _, cell := range cells {
				dates.Observe(cell)
			}
			if got, err := dates.Read(cells[0]); err == nil && got.Format(time.DateOnly) != want || err != nil && err.Error() != want {
				t.Errorf("%q: %v, %v; want %s", column, got, err, want)
			}
		}
	}
}

func TestTime(t *testing.T) {
	for text, want := range map[string]string{"2026-3-1": "02-28 17:00 24h0m0s", "1 Mar 2026 2:30 pm": "03-01 07:30 1m0s",
		"2026-03-01T08:00:00+01:00": "03-01 07:00 1s", "2026-03-01 08:00:00.5Z": "03-01 08:00 1ns", "1/3/2026": "", "25 Nov": "", "25/11/26": "", "2026-03-01 25:00": ""} {
		got := ""
		if p, err := Time(text, time.FixedZone("", 7*3600)); err == nil {
			got = p.Start.UTC().Format("01-02 15:04 ") + p.End.Sub(p.Start).String()
		}
		if got != want {
			t.Errorf("Time(%q) = %q, want %q", text, got, want)
		}
	}
}

func FuzzReaders(f *testing.F) {
	for _, seed := range []string{`"Le, An" <a@x.test>; B (b@x.test)`, "1,5 GB", "25-Nov-1990 8:00"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		found, _ := Addresses(text)
		for _, address := range found {
			if !strings.Contains(text, address) {
				t.Errorf("%q is not in the text", address)
			}
		}
		if n, _ := Size(text); n < 0 {
			t.Errorf("the size is %d", n)
		}
		if p, err := Time(text, time.UTC); err == nil && !p.End.After(p.Start) {
			t.Errorf("the period is %v", p)
		}
	})
}
