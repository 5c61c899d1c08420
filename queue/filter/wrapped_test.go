package filter

import (
	"strings"
	"testing"

	mt "github.com/quorumail/quorumail/internal/mimetest"
)

func TestWrappedProgramsAreFound(t *testing.T) {
	zip := func(name, data string) string { return string(zipped(t, name, []byte(data))) }
	labelled := func(mediaType, name, data string) string { return mt.File(name, data, mt.Unicode(0x370e, mediaType)) }
	script := mt.TNEF(mt.File("run.js", "x"))
	a := &Attachments{Endings: func() []string { return []string{"js", "exe", "bat"} }, Macros: func() bool { return false },
		Found: func() Action { return Reject }}
	rule := rules(t, ruleAbout("attachment run.js"))
	for name, content := range map[string]string{
		"winmail.dat":      mt.Winmail("hi", script),
		"another label":    mt.Part("image/gif; name=a.gif", script),
		"padded base64":    strings.Replace(mt.Part("a/b", script), "eJ8", "e"+strings.Repeat(" \r\n", 99)+"J8", 1),
		"long name":        mt.Winmail("", mt.TNEF(mt.File("A.TXT", "x", mt.Unicode(0x3707, "run.js")))),
		"short name":       mt.Winmail("", mt.TNEF(mt.File("run.js", "x", mt.Unicode(0x3707, "a.txt")))),
		"embedded message": mt.Winmail("", mt.TNEF(mt.Embedded("Fwd", script))),
		"signed label":     mt.Winmail("", mt.TNEF(labelled("multipart/signed", "run.js", "x"))),
		"zip as a message": mt.Winmail("", mt.TNEF(labelled("message/rfc822", "a.zip", zip("run.js", "x")))),
		"embedded label":   mt.Winmail("", mt.TNEF(mt.Embedded("Fwd", mt.TNEF(labelled("message/rfc822", "run.js", "x"))))),
		"cut off":          mt.Winmail("", script[:len(script)-17]),
		"zip in TNEF":      mt.Winmail("", mt.TNEF(mt.File("a.zip", zip("run.js", "x")))),
		"TNEF in zip":      mt.Part("application/zip; name=a.zip", zip("mail/ATT1.DAT", script)),
		"zip, TNEF, zip":   mt.Part("application/zip; name=a.zip", zip("winmail.dat", mt.TNEF(mt.File("b.zip", zip("run.js", "x"))))),
		"signed":           mt.Part("application/pkcs7-mime", mt.Signed(mt.Part("a/b; name=run.js", "x"), 10)),
	} {
		if v := check(t, a, verbatim(t, content)); v.Action != Reject || !strings.Contains(v.Reply, "run.js") {
			t.Errorf("%s: the attachment check returned %+v", name, v)
		}
		if v := check(t, rule, verbatim(t, content)); v.Action != Reject {
			t.Errorf("%s: the rule returned %+v", name, v)
		}
	}
	deep := script
	for range 8 {
		deep = mt.TNEF(mt.File("winmail.dat", deep))
	}
	for name, tc := range map[string]struct {
		stream string
		want   Action
	}{
		"renamed program":     {mt.TNEF(mt.File("a.pdf", "\x7fELF")), Reject},
		"in a saved message":  {mt.TNEF(mt.Embedded("", mt.TNEF(mt.File("a.eml", mt.Winmail("", script))))), Reject},
		"too deep":            {deep, Quarantine},
		"document":            {mt.TNEF(mt.File("a.pdf", "%PDF")), Accept},
		"shortened extension": {mt.TNEF(mt.File("NOTES~1.BAT", "x", mt.Unicode(0x3707, "notes.batch"))), Accept},
	} {
		if v := check(t, a, verbatim(t, mt.Winmail("", tc.stream))); v.Action != tc.want {
			t.Errorf("%s: got %+v, want %v", name, v, tc.want)
		}
	}
}

func TestBodyRulesSeeWrappedText(t *testing.T) {
	for _, content := range []string{
		mt.Part("application/pkcs7-mime", mt.Signed("\r\nyou won a prize", 4)),
		mt.Winmail("The beginning is the same as here.", mt.TNEF(mt.Properties(mt.RTF(`{\rtf1 The beginning is the same as here. A prize}`)))),
	} {
		if v := check(t, rules(t, ruleAbout("body prize")), verbatim(t, content)); v.Action != Reject {
			t.Errorf("got %+v for %q", v, content)
		}
	}
}

// verbatim is message for content that has its CRLFs already.
func verbatim(t *testing.T, content string) *Message {
	return message(t, strings.ReplaceAll(content, "\r\n", "\n"))
}
