package sieve

import (
	"cmp"
	"os"
	"strconv"
	"strings"
	"testing"
)

func numberedCopies(count int, text string) string {
	var out strings.Builder
	for i := range count {
		out.WriteString(strings.ReplaceAll(text, "#", strconv.Itoa(i)))
	}
	return out.String()
}

type limitCase struct{ name, source, message, want string }

func (c limitCase) check(t testing.TB) {
	in := input(cmp.Or(c.message, messageA))
	in.Host.Script = func(name string, _ bool) (*Script, error) {
		return Compile(name, `require "include"; include "x`+name+`";`)
	}
	if got := outcome(in, requireAll+c.source); !strings.Contains(got, c.want) {
		t.Errorf("%s: got %.300s, want %s", c.name, got, c.want)
	}
}

var doubling = `set "a" "aaaa";` + strings.Repeat(`set "a" "${a}${a}";`, 40)

func TestLimits(t *testing.T) {
	for _, c := range []limitCase{
		{"size", strings.Repeat(" ", MaxScriptBytes), "", "larger than 256 KiB"},
		{"actions", numberedCopies(65, `fileinto "#";`), "", "more than 64 actions"},
		{"redirects", numberedCopies(11, `redirect "#@example.com";`), "", "more than 10 addresses"},
		{"notices", numberedCopies(6, `notify "mailto:#@example.com";`), "", "more than 5 recipients"},
		{"ids", numberedCopies(17, `if duplicate :uniqueid "#" {}`), "", "more than 16 ids"},
		{"flags", numberedCopies(65, `addflag "f#";`), "", "more than 64 flags"},
		{"variables", numberedCopies(513, `set "v#" "";`), "", "more than 512 variables"},
		{"a value", doubling + `set :length "n" "${a}"; fileinto "${n}";`, "", "fileinto 16384"},
		{"expansion", doubling + `reject "` + strings.Repeat("${a}", 5000) + `";`, "", "exceed 512 KiB"},
		{"added fields", doubling + `addheader "X" "${a}";`, "", "more than 16 KiB"},
		{"deleted fields", `deleteheader "a" "b";`, strings.Repeat("A: b\r\n", 300), "more than 256 deleted"},
		{"includes", `include "x";`, "", "includes nested more than"},
		{"repeats", `if header :regex "a" "(abcdefghijk){1000}" {}`, "", "too many repetitions"},
		{"ranges", `if header :regex "a" "[` + strings.Repeat("B-\U0001E900", 500) + `]" {}`, "", "too complex"},
		{"questions", strings.Repeat(`if mailboxexists "a" {}`, 2600), "", "exceeds the processing limit"},
		{"many stars are cheap", doubling + `if not string :matches "${a}" "` + strings.Repeat("*a", 200) + `*b" { discard; }`, "", "discard"},
		{"an endless header", `if header "a" "b" { discard; }`, "A: b\r\nB: " + strings.Repeat("x", 1<<20), "discard"},
		{"a long list against many recipients", `if address "to" [` + numberedCopies(2000, `"blocked#@example.com",`) + `"u499@example.com"] { discard; }`,
			"To: " + numberedCopies(500, "u#@example.com,"), "discard"},
		{"a long body is no failure", numberedCopies(100, `if body :contains "word#" {}`) + `if body :contains "needle" { discard; }`,
			messageA + strings.Repeat("hay hay hay hay\r\n", 200_000) + "needle", "discard"},
	} {
		c.check(t)
	}
}

// greedy are scripts that use up all the work that they may, each in another way.
func greedy() []limitCase {
	const want = "exceeds the processing limit"
	long := messageA + strings.Repeat("a", 3<<20)
	accents := "Content-Type: text/html; charset=utf-8\r\n\r\n" + strings.Repeat("e\u0302\u0301", 800_000)
	nested := numberedCopies(45, "Content-Type: multipart/mixed; boundary=b#x\r\n\r\n--b#x\r\n")
	return []limitCase{
		{"loops", strings.Repeat("foreverypart {", 20) + "keep;" + strings.Repeat("}", 20), nested, want},
		{"glob", `if body :matches "*` + strings.Repeat("a?", 2000) + `b" {}`, long, want},
		{"contains", strings.Repeat(`if body :contains "aaaaaaaaaaaaaaaaaaaaaaaab" {}`, 500), long, want},
		{"regex", strings.Repeat(`if body :regex "a*a*a*a*a*a*a*[ab]{20}c" {}`, 500), long, want},
		{"decoding", numberedCopies(100, `if body :comparator "i;unicode-casemap" :content ["text", "#"] :contains "x" {}`), accents, want},
		{"fields", strings.Repeat(`if header "a" "b" {}`, 1000), strings.Repeat("A:\n", 150_000), want},
		{"addresses", strings.Repeat(`if address "to" "b" {}`, 1000), strings.Repeat("To: "+strings.Repeat("a@b,", 999)+"\n", 100), want},
		{"edits", strings.Repeat(`addheader "b" "";`, 1000), strings.Repeat("A:\n", 150_000), want},
	}
}

func TestGreedyScriptsAreStopped(t *testing.T) {
	cases := greedy()
	if os.Getenv("QUORUMAIL_LONG") == "" {
		cases = cases[:2]
	}
	for _, c := range cases {
		c.check(t)
	}
}

func BenchmarkGreedy(b *testing.B) {
	for _, c := range greedy() {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				c.check(b)
			}
		})
	}
}
