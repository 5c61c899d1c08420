package sieve

import (
	"slices"
	"strings"
	"testing"
)

func TestErrorsNameLineAndReason(t *testing.T) {
	const top = "\uFEFFrequire [\"fileinto\", \"variables\", \"regex\", \"vacation\", \"date\", \"enotify\"];\r\n/* a\rb */ set \"a\" text:\nb\n.\n;\n"
	for source, want := range map[string]string{
		"InvalidSieveCommand\n":                   `expected ";" or "{", got the end of the script`,
		"frob;":                                   `unknown command "frob"`,
		"if keep {}":                              `unknown test "keep"`,
		"keep\nstop;":                             `keep: unexpected "stop": a ";" is missing before it, or quotes around it`,
		"if true { keep\n}":                       `expected ";" or "{", got "}"`,
		"if true { keep;":                         `expected "}"`,
		"}\ndiscard;":                             `this "}" closes no block`,
		"fileinto \"a;\nkeep;\n":                  `this string has no closing quote`,
		"/* a\n\n":                                `this comment has no closing "*/"`,
		"vacation text:\na\n":                     `this text has no line with a single "." at its end`,
		"fileinto “a”;":                           `unexpected "“"`,
		"# H\xf3a":                                `this is not text in UTF-8`,
		`if size :over 99999999999999999999 {}`:   `unexpected "99999999999999999999"`,
		`else {}`:                                 `else must follow if or elsif`,
		`require "copy";`:                         `require: must stand before all other commands`,
		`reject "a";`:                             `reject: needs require "reject" at the top of the script`,
		`fileinto :copy "a";`:                     `fileinto: :copy needs require "copy" at the top of the script`,
		`fileinto;`:                               `fileinto: a string is missing for the mailbox`,
		`fileinto ["a", "b"];`:                    `fileinto: the mailbox must be a string`,
		`fileinto "${a.b}";`:                      `fileinto: the variable "a.b" is in an unknown namespace`,
		`vacation "a" :days 1;`:                   `vacation: :days must stand before the other arguments`,
		`redirect "a b";`:                         `redirect: "a b" is no mail address`,
		`notify "a@b.c";`:                         `notify: "a@b.c" does not begin with "mailto:", the only method there is`,
		`set "1" "a";`:                            `set: "1" is no name for a variable`,
		`if header :is :contains "a" "b" {}`:      `header: :is and :contains exclude each other`,
		`if header :last "a" "b" {}`:              `header: :last needs :index`,
		`if header :regex "a" "(" {}`:             `header: the regular expression is wrong at "(": missing closing )`,
		`if currentdate :zone "7" "hour" "1" {}`:  `currentdate: "7" is no zone such as "+0700"`,
		`if header ["a" "b"] "c" {}`:              `in a string list: expected comma or the end of the list, got string`,
		strings.Repeat("if true {", 99):           `block nesting limit exceeded`,
		"if " + strings.Repeat("not ", 99) + "{}": `nesting limit exceeded`,
	} {
		if _, err := Compile("s", top+source); err == nil || err.Error() != "line 7: "+want {
			t.Errorf("%q:\n got %v\nwant line 7: %s", source, err, want)
		}
	}
}

func TestDestinationsAreThoseOfAllBranches(t *testing.T) {
	script, err := Compile("s", `require ["enotify", "variables"]; if false { redirect "${a}"; } else { notify "mailto:b@example.com"; }`)
	if err != nil {
		t.Fatal(err)
	}
	if got := script.Destinations(); !slices.Equal(got, []string{"${a}", "mailto:b@example.com"}) {
		t.Errorf("got %q", got)
	}
}
