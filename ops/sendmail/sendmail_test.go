package sendmail

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
)

// stoppedNode returns the spool of a node that is not running, and a function that runs sendmail.
func stoppedNode(t *testing.T) (maildrop.Spool, func(stdin string, args ...string) (stdout string, status int)) {
	s := maildrop.Spool{Dir: t.TempDir(), Shared: true}
	file := filepath.Join(s.Dir, "node.toml")
	text := "name = 'n1'\nhostname = 'n1.example.test'\ndata_dir = 'data'\nspool_dir = '.'\n"
	if err := errors.Join(os.WriteFile(file, []byte(text), 0o600), s.Create(), s.PublishSizeLimit(64<<10)); err != nil {
		t.Fatal(err)
	}
	return s, func(stdin string, args ...string) (string, int) {
		var out strings.Builder
		err := Command{Args: args, ConfigFile: file, Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: io.Discard}.Run(t.Context())
		return out.String(), ExitStatus(err)
	}
}

// spooled describes each message as "sender>recipients|content". Any other file is an error.
func spooled(t *testing.T, s maildrop.Spool) (all string) {
	files, _ := os.ReadDir(s.Path(""))
	for _, f := range files {
		m, err := s.Open(f.Name())
		if err != nil {
			t.Fatal(err)
		}
		content, _ := io.ReadAll(m.Content)
		m.Close()
		all += m.From + ">" + strings.Join(m.To, ",") + "|" + strings.ReplaceAll(string(content), "\r\n", "\n")
	}
	return all
}

func TestSend(t *testing.T) {
	long := strings.Repeat("x", 4096) + ".\n"
	const groups = "To: Team: a@x.test,\n \"B, b\" <b@x.test>;\ncc: none:;\nBCC: c (Cee), a@x.test\n\n"
	const resent = "Resent-From: a\nResent-To: new\nResent-From: b\nResent-To: old\nTo: first\n\n"
	for _, c := range []struct {
		name, args, in, want string
		status               int
	}{
		{name: "cron", args: "-FCronDaemon -i -B8BITMIME -oem root", in: "A: b\n\n.\n\xe9", want: ">root|A: b\n\n.\n\xe9"},
		{name: "cronie", args: "-FCronDaemon -i -odi -oem -oi -t -f root", in: "To: an\n", want: "root>an|To: an\n\n"},
		{name: "mutt", args: "-oem -oi -N failure,delay -R hdrs -- -a@x.test", in: ".\n", want: ">-a@x.test|\n.\n"},
		{name: "combined", args: "-tif<a@x.test>", in: "\ufeffTo: b\r\n\r\n.\r\n", want: "a@x.test>b|To: b\n\n.\n"},
		{name: "dotted user names", args: "-t -f an.le binh.vu root", in: "To: chi.do\n", want: "an.le>binh.vu,root,chi.do|To: chi.do\n\n"},
		{name: "bad name beside a good one", args: "a..b root", status: exDataErr},
		{name: "comma in a display name", args: "-t", in: "To: Le Van, An <a>\n", want: ">a|To: Le Van, An <a>\n\n"},
		{name: "null sender", args: "a,b -f <>", want: "<>>a,b|\n"},
		{name: "dot ends", args: "a", in: long + "..\n.\r\nlost\n", want: ">a|\n" + long + "..\n"},
		{name: "no empty line", args: "a", in: "Subject: s\ntext\nTo: b\n", want: ">a|Subject: s\n\ntext\nTo: b\n"},
		{name: "mbox", args: "-t", in: "From a Mon Sep 17 00:00:00 2001\nTo: b\n", want: ">b|To: b\n\n"},
		{name: "text like mbox", args: "a", in: "From now on\n", want: ">a|\nFrom now on\n"},
		{name: "groups", args: "-t d", in: groups, want: ">d,a@x.test,b@x.test,c|" + groups},
		{name: "resent", args: "-t", in: resent, want: ">new|" + resent},
		{name: "newaliases", args: "-bi -C /missing"},
		{name: "queue run", args: "-q"},
		{name: "no recipients", args: "-i", status: exUsage},
		{name: "unknown option", args: "-Z a", status: exUsage},
		{name: "missing value", args: "a -f", status: exUsage},
		{name: "bad sender", args: "-f a@b..c a", status: exUsage},
		{name: "daemon", args: "-bd -q30m", status: exUsage},
		{name: "none in header", args: "-t", in: "Subject: s\n", status: exDataErr},
		{name: "bad domain", args: "a@b..c", status: exDataErr},
		{name: "empty domain", args: "a@", status: exDataErr},
		{name: "empty local part", args: "@x.test", status: exDataErr},
		{name: "two at signs", args: "a@@x.test", status: exDataErr},
		{name: "words", args: "-t", in: "To: not an address\n", status: exDataErr},
		{name: "too many", args: strings.Repeat("a,", 1000) + "b", status: exDataErr},
		{name: "too large", args: "a", in: strings.Repeat(long, 17), status: exDataErr},
		{name: "no node", args: "--config=/missing a", status: exConfig},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, run := stoppedNode(t)
			_, status := run(c.in, strings.Fields(c.args)...)
			if got := spooled(t, s); status != c.status || got != c.want {
				t.Errorf("got status %d and %q, want %d and %q", status, got, c.status, c.want)
			}
		})
	}
}

// fail2ban passes its whole list of recipients as one argument.
func TestSpacesInAnArgument(t *testing.T) {
	for arg, want := range map[string]string{
		"root binh":                  "root,binh",
		"root a@x.test":              "root,a@x.test",
		"a@x.test\tan.le, b@x.test ": "a@x.test,an.le,b@x.test",
		"Le Van An <a@x.test>":       "a@x.test",
		"a@x.test (Le Van An)":       "a@x.test",
		`"a b"@x.test`:               `"a b"@x.test`,
		"My team: a@x.test;":         "a@x.test",
		"a @ x.test":                 "a@x.test",
	} {
		s, run := stoppedNode(t)
		_, status := run("", arg)
		if got := spooled(t, s); status != 0 || got != ">"+want+"|\n" {
			t.Errorf("%q: got status %d and %q, want the recipients %s", arg, status, got, want)
		}
	}
}

func TestSMTPOnStandardInput(t *testing.T) {
	const begin = "EHLO x\r\nMAIL FROM:<a@x.test> BODY=8BITMIME\r\nRCPT TO:<root>\r\nDATA\r\n"
	for _, c := range []struct{ name, in, replies, want string }{
		{"CRLF", begin + "..a\n.\nQUIT\r\n.\r\nQUIT\r\n", "220 250 250 250 354 250 221 ", "a@x.test>root|.a\n.\nQUIT\n"},
		{"LF", "mail from: <>\nrcpt to: b\ndata\nx\n.\n", "220 250 250 354 250 ", "<>>b|x\n"},
		{"cut off", begin + "half\r\n", "220 250 250 250 354 ", ""},
		{"too large", begin + strings.Repeat("NOOP\r\n", 20000) + ".\r\nDATA\r\n", "220 250 250 250 354 552 503 ", ""},
		{"errors", "RCPT TO:<a>\nMAIL FROM:<a@>\nMAIL FROM:<a>\nRCPT TO:<>\nX\n", "220 503 501 250 501 500 ", ""},
	} {
		s, run := stoppedNode(t)
		out, _ := run(c.in, "-bs")
		replies := strings.Join(regexp.MustCompile(`(?m)^\d+ `).FindAllString(out, -1), "")
		if got := spooled(t, s); replies != c.replies || got != c.want {
			t.Errorf("%s: got %q and %q", c.name, replies, got)
		}
	}
}

func TestMailqOfAStoppedNode(t *testing.T) {
	_, run := stoppedNode(t)
	if out, status := run("", "-bp"); status != exTempFail || out != "" {
		t.Errorf("an unknown queue gave status %d and %q", status, out)
	}
	run(strings.Repeat("x", 2046), "-f<>", "a@x.test")
	want := regexp.MustCompile(`^-+Queue ID.*\n\w{16} +2048 \w{3} \w{3} [ \d]\d [\d:]{8} MAILER-DAEMON\n +\(.*\)\n {47}a@x.test\n\n-- 2 Kbytes in 1 Request.\n$`)
	if out, status := run("", "-bp"); status != 0 || !want.MatchString(out) {
		t.Errorf("status %d:\n%s", status, out)
	}
}
