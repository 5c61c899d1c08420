package pickup

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/compose/composetest"
)

func TestNamesWithoutAnAddress(t *testing.T) {
	for in, want := range map[string]string{
		"From: Backup Script":       `From: "Backup Script" <www@x.test>`,
		"From: Web Site <>":         `From: "Web Site" <www@x.test>`,
		"From: <>":                  `From: www@x.test`,
		"From: Le Van, An <a@x.vn>": `From: Le Van, An <a@x.vn>`,
		"From: Robots:;":            `From: Robots:;`,
		"To: Le Van, An <an>":       `To: "Le Van, An" <an@x.test>`,
	} {
		d := delivery{request: Request{Login: "www"}, domain: "x.test", content: io.NewSectionReader(strings.NewReader(in), 0, int64(len(in)))}
		message, err := d.message(true)
		if err != nil {
			t.Fatal(err)
		}
		got, _ := io.ReadAll(message)
		if !strings.HasPrefix(string(got), want+"\r\n") || strings.Count(string(got), "From:") != 1 {
			t.Errorf("%q became %q, want %q", in, got, want)
		}
	}
}

func TestCompletedHeadersAreValid(t *testing.T) {
	const in = "To: Lê Văn, An <an>, Tổ 1: binh, chi;\r\n\r\nchào\r\n"
	var all [][]byte
	for _, name := range composetest.Texts() {
		d := delivery{request: Request{Login: "www", Hostname: "h.test"}, domain: "bücher.example",
			content: io.NewSectionReader(strings.NewReader(in), 0, int64(len(in)))}
		d.request.ID, d.request.FullName, d.request.Time = "a", name, time.Now()
		message, err := d.message(true)
		if err != nil {
			t.Fatal(err)
		}
		raw, _ := io.ReadAll(message)
		all = append(all, raw)
	}
	composetest.Check(t, all...)
}
