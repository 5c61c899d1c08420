package folders

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"
)

const separator = "From an@example.org Mon Jan  1 10:00:00 2024\n"

func wire(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

func readMbox(t *testing.T, text string) taken {
	t.Helper()
	return read(t, write(t, map[string]string{"box": text}), Options{})
}

// wantWhole checks that the folder has exactly the unchanged messages with these subjects.
func (got taken) wantWhole(t *testing.T, folder string, subjects ...string) {
	t.Helper()
	got.want(t, map[string][]string{folder: subjects})
	for _, s := range subjects {
		if got.content[s] != wire(message(s)) {
			t.Errorf("message %q is %q", s, got.content[s])
		}
	}
}

func inUTF16(text string) string {
	out := []byte{0xff, 0xfe}
	for _, c := range utf16.Encode([]rune(text)) {
		out = append(out, byte(c), byte(c>>8))
	}
	return string(out)
}

var separators = []string{
	"From ", "From", "From -", "From - ", "From - Tue Jan 02 10:00:00 2024", "From - mar. janv. 02 10:00:00 2024",
	"From MAILER-DAEMON Tue Jan  2 10:00:00 2024", "From MAILER-DAEMON", "From an@example.org", "From <> Tue Jan  2 10:00:00 2024",
	"From 17@xxx Tue Jan 02 10:00:00 +0000 2024", "From ???@??? Tue Jan 02 10:00:00 2024", "From  Tue Jan  2 10:00:00 2024",
	`From "Nguyen Van An"@example.org Tue Jan  2 10:00 2024`, `From "an@example.org" Tue Jan  2 10:00:00 2024`,
	"From an Tue Jan  2 10:00 PST 2024", "From an Tue Jan  2 10:00:00 MET DST 2024", "From an Tue Jan  2 10:00:00 2024 +0700",
	"From an at example.org  Tue Jan  2 10:00:00 2024", "From an Tue Jan  2 10:00:00 2024 remote from uunet",
	"From an@example.org Tue, 2 Jan 2024 10:00:00 +0700", "From an@example.org 2024-01-02T10:00:00Z", "From an Tue Jan  2 10:00:00 99",
	"From Nguyen Van An Tue Jan  2 10:00:00 2024", "\ufeffFrom an Tue Jan  2 10:00:00 2024",
}

func TestEverySeparatorInOneFile(t *testing.T) {
	for name, convert := range map[string]func(string) string{
		"LF":             func(s string) string { return s },
		"CRLF":           wire,
		"CR":             func(s string) string { return strings.ReplaceAll(s, "\n", "\r") },
		"CR CR LF":       func(s string) string { return strings.ReplaceAll(s, "\n", "\r\r\n") },
		"leading blanks": func(s string) string { return mark + "\r\n \n" + s },
		"UTF-16":         inUTF16,
		"no blank lines": func(s string) string { return strings.ReplaceAll(s, "Text.\n\n", "Text.\n") },
	} {
		t.Run(name, func(t *testing.T) {
			var mbox string
			var subjects []string
			for i, line := range separators {
				subjects = append(subjects, fmt.Sprint("number ", i))
				mbox += line + "\n" + message(subjects[i]) + "\n"
			}
			got := readMbox(t, convert(mbox))
			got.wantWhole(t, "box", subjects...)
			got.wantProblems(t)
		})
	}
}

func TestLineEndsChangeWithinAFile(t *testing.T) {
	one := func(subject, end string) string {
		return strings.ReplaceAll(separator+message(subject)+"\n", "\n", end)
	}
	readMbox(t, one("a", "\n")+one("b", "\r")+one("c", "\r\n")+one("d", "\r")+one("e", "\n")).wantWhole(t, "box", "a", "b", "c", "d", "e")
}

func TestUnquotedFromLinesStayInTheBody(t *testing.T) {
	part := "Content-Type: multipart/mixed; boundary=b\n\n--b\nContent-Type: message/rfc822\n\n" + separator + message("inner") + "\n" + separator + message("inner") + "--b--\n"
	for name, rest := range map[string]string{
		"sentence":         "\nHello\n\nFrom now on we meet here.\nNote: bring tea\n",
		"sentence, a date": "\nHello\n\nFrom Mon, 3 March at 10:00 until June 2025\nLocation: Hanoi\n",
		"itinerary":        "\nHello\n\nFrom Hanoi\nTo: Hue\nDate: tomorrow\n",
		"bare":             "\nHello\n\nFrom \nthe top\n",
		"example":          "\nHello\n" + separator + "is how the line looks.\n",
		"patch":            "\nHello\n\nFrom " + strings.Repeat("ab", 20) + " Mon Sep 17 00:00:00 2001\nFrom: an@example.org\nDate: today\nSubject: fix\n\ndiff\n",
		"attached mbox":    part,
	} {
		t.Run(name, func(t *testing.T) {
			got := readMbox(t, separator+"Subject: outer\n"+rest+"\n"+separator+message("next"))
			got.want(t, map[string][]string{"box": {"outer", "next"}})
			got.wantProblems(t)
			if got.content["outer"] != wire("Subject: outer\n"+rest) {
				t.Errorf("content is %q", got.content["outer"])
			}
		})
	}
}

func TestTruncatedMultipartDoesNotSwallowTheNext(t *testing.T) {
	start := "Content-Type: multipart/mixed; boundary=\"b\"\n\n--b\n\ntext\n"
	got := readMbox(t, separator+"Subject: cut\n"+start+"\n"+separator+"Subject: whole\n"+start+"--b--\n")
	got.want(t, map[string][]string{"box": {"cut", "whole"}})
}

func TestContentLength(t *testing.T) {
	counted := func(subject, body string, length int) string {
		return fmt.Sprintf("%sSubject: %s\nContent-Length: %d\n\n%s", separator, subject, length, body)
	}
	got := readMbox(t, counted("exact", "a\n", 2)+"\n"+counted("with the blank line", "a\n\n", 3)+counted("no blank line", "a\n", 2)+
		counted("ends at a sentence", "a\n\nFrom here on\n", 2)+"\n"+counted("negative", "a\n", -4)+"\n"+counted("huge", "a\n", 1<<62))
	got.want(t, map[string][]string{"box": {"exact", "with the blank line", "no blank line", "ends at a sentence", "negative", "huge"}})
	if !strings.HasSuffix(got.content["ends at a sentence"], "From here on\r\n") {
		t.Errorf("content is %q", got.content["ends at a sentence"])
	}
}

func TestMMDF(t *testing.T) {
	const d = mmdfDelimiter + "\n"
	got := readMbox(t, d+message("a")+d+d+separator+message("b")+d+d+message("c")+d+message("d")+d)
	got.wantWhole(t, "box", "a", "b", "c", "d")
	got.wantProblems(t)
	readMbox(t, d+message("a")).wantProblems(t, "may be truncated.*doubtful")
}

func TestDamagedMboxIsReported(t *testing.T) {
	got := readMbox(t, "the rest of a lost message\n\n"+separator+message("a")+"\n"+separator+"\n"+separator+
		strings.TrimSuffix(message("b"), "\n")+separator+message("c")+"\nFrom the old archive:\n"+message("unclear"))
	got.want(t, map[string][]string{"box": {"a", "b", "c"}})
	got.wantProblems(t, "message 1: not an email", "message 3: the message is empty", "message 5: .*may begin another.*doubtful")
	readMbox(t, separator+message("a")+"\n"+separator+"Text without a header.\n").wantProblems(t, "message 1: .*may begin another.*doubtful")
}

func TestFolderInternalData(t *testing.T) {
	const subject = "DON'T DELETE THIS MESSAGE -- FOLDER INTERNAL DATA"
	got := readMbox(t, separator+"X-IMAP: 1 2\n"+message(subject)+"\n"+separator+"X-IMAPbase: 1 2\n"+message("a")+"\n"+separator+message("Re: "+subject))
	got.wantWhole(t, "box", "a", "Re: "+subject)
	got.wantProblems(t)
}
