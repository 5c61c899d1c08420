package sieve

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const sharedExtensions = `require ["body", "comparator-i;ascii-numeric", "copy", "date", "duplicate", "editheader", "enotify", "envelope", "fileinto",
"foreverypart", "ihave", "imap4flags", "include", "index", "mailbox", "mime", "regex", "reject", "relational", "subaddress", "vacation-seconds", "variables"];`

// Real mail, much of it broken, leads to the same actions here and in Dovecot, except where testdata/differences.txt says why not.
func TestBesideDovecot(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join(os.Getenv("QUORUMAIL_CORPUS"), "eml", "*.eml"))
	if _, err := exec.LookPath("sieve-test"); err != nil || len(files) == 0 {
		t.Skip("needs QUORUMAIL_CORPUS and Dovecot's sieve-test")
	}
	d, explained, runs, same := newDovecot(t), explainedDifferences(t), 0, 0
	for i, c := range readCases(t, "dovecot") {
		script := d.write(c.name+".sieve", sharedExtensions+c.source)
		for j, file := range files {
			if os.Getenv("QUORUMAIL_LONG") == "" && j != 3*i%len(files) {
				continue
			}
			message, name := asDelivered(t, file), strings.TrimSuffix(filepath.Base(file), ".eml")
			ours, theirs := inDovecotsWords(actionsOf(t, c.source, message)), d.run(script, d.write("message", message))
			if runs++; ours == theirs {
				same++
			} else if !explained[name+" "+c.name] {
				t.Errorf("%s %s:\n   ours %s\nDovecot %s", name, c.name, ours, theirs)
			}
		}
	}
	t.Logf("%d of %d runs gave the same", same, runs)
}

// asDelivered reads a message as SMTP would bring it: with CRLF, and without the first line of an mbox.
func asDelivered(t *testing.T, file string) string {
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.NewReplacer("\r\n", "\r\n", "\n", "\r\n").Replace(regexp.MustCompile(`^From [^ :].*\n`).ReplaceAllString(string(raw), ""))
}

func explainedDifferences(t *testing.T) map[string]bool {
	explained := map[string]bool{}
	for _, reason := range readCases(t, "differences") {
		for line := range strings.Lines(reason.source) {
			message, scripts, _ := strings.Cut(line, " ")
			for script := range strings.FieldsSeq(scripts) {
				explained[message+" "+script] = true
			}
		}
	}
	return explained
}

type dovecot struct {
	t           *testing.T
	dir, config string
}

// newDovecot makes a folder that "nobody" can use, for sieve-test does not work as root.
func newDovecot(t *testing.T) *dovecot {
	dir, err := os.MkdirTemp("", "sieve-test")
	if err == nil {
		t.Cleanup(func() { _ = os.RemoveAll(dir) })
		err = os.Chmod(dir, 0o777)
	}
	if err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf("base_dir=%s\nmail_location=maildir:%[1]s/mail:LAYOUT=fs\nplugin {\nsieve_extensions=+editheader +vacation-seconds\n}\n", dir)
	if os.Getuid() == 0 {
		config += "mail_uid=65534\nmail_gid=65534\n"
	}
	d := &dovecot{t: t, dir: dir}
	d.config = d.write("dovecot.conf", config)
	return d
}

func (d *dovecot) write(name, text string) string {
	path := filepath.Join(d.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		d.t.Fatal(err)
	}
	return path
}

var dovecotsAction = regexp.MustCompile(`(?m)(?:^ \* |\+ add IMAP |=> (?:seconds)|\+ To)(.*)`)

func (d *dovecot) run(script, message string) string {
	in := input("")
	out, err := exec.CommandContext(d.t.Context(), "sieve-test", "-c", d.config, "-f", in.From, "-r", in.To, "-a", in.To, script, message).CombinedOutput()
	if err != nil {
		return fmt.Sprintf("%v: %s", err, out)
	}
	var words []string
	for _, found := range dovecotsAction.FindAllStringSubmatch(string(out), -1) {
		if found[1] != "track duplicate" { // no action here, but Result.Tracked
			words = slices.AppendSeq(words, strings.FieldsSeq(found[1]))
		}
	}
	return strings.Join(words, " ")
}

func inDovecotsWords(actions []Action) string {
	text := ""
	for _, a := range actions {
		switch a.Kind {
		case Keep:
			text += " store message in folder: INBOX"
		case FileInto:
			text += " store message in folder: " + a.Mailbox
		case Redirect:
			text += " redirect message to: <" + a.Address + ">"
		case Reject:
			text += " reject message with reason: " + a.Reason
		case Vacation:
			text += fmt.Sprint(" send vacation message: : ", a.Notice.Period.Seconds())
		case Notify:
			text += " send notification with method 'mailto:': : " + a.Notice.To[0]
		default:
			text += " " + string(a.Kind)
		}
		if len(a.Flags) > 0 {
			text += " flags: " + strings.ToLower(strings.Join(a.Flags, " "))
		}
	}
	return strings.Join(strings.Fields(text), " ")
}
