package filter

import (
	"io"
	"testing"
)

func TestFilesInsideCalendarsAreChecked(t *testing.T) {
	a := &Attachments{Endings: func() []string { return []string{"exe"} }, Macros: func() bool { return false }, Found: func() Action { return Reject }}
	for _, c := range []struct {
		line, file string
		want       Action
	}{
		{"ATTACH;ENCODING=BASE64;FILENAME=a.txt:aGVs\r\n bG8=", "hello", Accept},
		{"attach;value=binary;filename=a.txt;x-apple-filename=a.exe:aGVsbG8=", "hello", Reject},
		{"ATTACH:data:image/png;base64,f0VMRg==", "\x7fELF", Reject},
		{"ATTACH:data:,%7FELF", "\x7fELF", Reject},
		{"ATTACH:https://far.test/a", "", Accept},
	} {
		m := attached("a.ics", []byte("BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\n"+c.line+"\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"))
		if v, err := a.Check(t.Context(), m); err != nil || v.Action != c.want {
			t.Errorf("%q: %v, %v", c.line, v.Action, err)
		}
		var file []byte
		_, err := m.CalendarFiles(t.Context(), func(r io.Reader) (more bool, err error) {
			file, err = io.ReadAll(r)
			return true, err
		})
		if err != nil || string(file) != c.file {
			t.Errorf("%q: a scanner gets %q, %v", c.line, file, err)
		}
	}
}
