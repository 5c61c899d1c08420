package sieve

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// A file in testdata has cases. Each is "== name", a script, and any number of trials: lines of a message, each behind "<", and "=> outcome".
// A trial without a message has messageA. Scripts of one file can include each other by their names.
// A line "with what value" changes a circumstance of the next trial: see (trial).input.
type scriptCase struct {
	name, source string
	trials       []trial
}

type trial struct {
	message, want string
	with          []string
}

func (tr trial) input(t *testing.T) Input {
	in := input(tr.message)
	for _, line := range tr.with {
		var err error
		switch what, value, _ := strings.Cut(line, " "); what {
		case "from":
			in.From = value
		case "to":
			in.To = value
		case "now":
			in.Now, err = time.Parse(time.RFC3339, value)
		case "spam":
			in.Spam, err = strconv.Atoi(value)
		case "virus":
			in.Virus, err = strconv.Atoi(value)
		case "size":
			var size int
			size, err = strconv.Atoi(value)
			in.Message = input(tr.message + strings.Repeat("x", size-len(tr.message))).Message
		case "seen":
			handle, id, _ := strings.Cut(value, "/")
			in.Host.Seen = func(asked string) (bool, error) { return asked == digest(handle, id), nil }
		case "no-mailboxes":
			in.Host.MailboxExists = nil
		default:
			t.Fatalf("there is no circumstance %q", what)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return in
}

// messageA has the header of the first message in RFC 5228 §1.2.
const messageA = "Date: Tue, 1 Apr 1997 09:06:31 -0800 (PST)\r\nFrom: coyote@desert.example.org\r\nTo: roadrunner@acme.example.com\r\n" +
	"Subject: I have a present for you\r\n\r\nSorry about the anvil.\r\n"

func readCases(t testing.TB, file string) (cases []*scriptCase) {
	text, err := os.ReadFile(filepath.Join("testdata", file+".txt"))
	if err != nil {
		t.Fatal(err)
	}
	c, next := &scriptCase{}, trial{}
	for line := range strings.SplitSeq(string(text), "\n") {
		switch mark, rest, _ := strings.Cut(line, " "); {
		case mark == "==":
			c = &scriptCase{name: rest}
			cases = append(cases, c)
		case mark == "<":
			next.message += rest + "\r\n"
		case mark == "with":
			next.with = append(next.with, rest)
		case mark == "=>":
			c.trials, next = append(c.trials, trial{cmp.Or(next.message, messageA), rest, next.with}), trial{}
		case c.trials == nil:
			c.source += line + "\n"
		}
	}
	return cases
}

func input(message string) Input {
	return Input{
		Message: NewMessage(strings.NewReader(message), int64(len(message))), From: "tim@example.com", To: "ken+sieve@example.org",
		Now: time.Date(2007, 7, 1, 2, 30, 5, 0, time.FixedZone("", 7*3600)), Spam: 40, Virus: 1, Environment: map[string]string{"remote-host": "mx.example.com"},
		Host: Host{
			MailboxExists: func(name string) (bool, error) { return name == "Partners" || name == "INBOX", nil },
			HasSpecialUse: func(name, use string) (bool, error) { return use == `\Junk` && (name == "" || name == "Spam"), nil },
			Seen:          func(id string) (bool, error) { return id == digest("", "<seen@example.com>"), nil },
		},
	}
}

func describeTarget(t Target) string {
	text := t.Mailbox + " " + t.SpecialUse
	if t.Create {
		text += " (create)"
	}
	if len(t.Flags) > 0 {
		text += fmt.Sprint(" ", t.Flags)
	}
	return text
}

func describe(m *Message, a Action) string {
	text := fmt.Sprintf("%s %s %s %s", a.Kind, describeTarget(a.Target), a.Address, a.Reason)
	if n := a.Notice; n != nil {
		if a.Kind == Vacation {
			text += fmt.Sprintf("%gh %v", n.Period.Hours(), n.Addresses)
		} else {
			text += fmt.Sprint(n.Importance, n.To, n.Cc)
		}
		if text += fmt.Sprintf(" %s %q %q", n.From, n.Subject, n.Body); n.MIME {
			text += " (MIME)"
		}
		if n.Fcc != nil {
			text += " fcc " + describeTarget(*n.Fcc)
		}
	}
	if !a.Edits.None() {
		edited, _ := io.ReadAll(m.Edited(a.Edits))
		text += " as " + strings.ReplaceAll(string(edited), "\r\n", "|")
	}
	return strings.Join(strings.Fields(text), " ")
}

// outcome compiles and runs scripts, and says in one line what came of it.
func outcome(in Input, sources ...string) string {
	var scripts []*Script
	for i, source := range sources {
		script, err := Compile(fmt.Sprint("script", i+1), source)
		if err != nil {
			return "refused: " + err.Error()
		}
		scripts = append(scripts, script)
	}
	result, err := Run(in, scripts...)
	if err != nil {
		return "later: " + err.Error()
	}
	var texts []string
	for _, a := range result.Actions {
		texts = append(texts, describe(in.Message, a))
	}
	for _, tracked := range result.Tracked {
		texts = append(texts, fmt.Sprintf("track %gh", tracked.For.Hours()))
	}
	if f := result.Failure; f != nil {
		texts = append(texts, "failed: "+f.Error())
	}
	return strings.Join(texts, "; ")
}

func runCases(t *testing.T, file string) {
	cases := readCases(t, file)
	find := func(name string, global bool) (*Script, error) {
		if global {
			name = "site/" + name
		}
		for _, c := range cases {
			if c.name == name {
				return Compile(name, c.source)
			}
		}
		return nil, nil
	}
	for _, c := range cases {
		for i, trial := range c.trials {
			in := trial.input(t)
			in.Host.Script = find
			if got := outcome(in, c.source); got != trial.want {
				t.Errorf("%s, trial %d:\n got %s\nwant %s", c.name, i+1, got, trial.want)
			}
		}
	}
}

func TestExamplesOfTheRFCs(t *testing.T) {
	files, _ := filepath.Glob("testdata/examples/*.txt")
	if len(files) == 0 {
		t.Fatal("there are no examples")
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		t.Run(name, func(t *testing.T) { runCases(t, "examples/"+name) })
	}
}

func TestExtensions(t *testing.T)           { runCases(t, "extensions") }
func TestCornersOfTheLanguage(t *testing.T) { runCases(t, "corners") }
