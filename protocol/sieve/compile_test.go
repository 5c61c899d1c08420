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
		"keep\nstop;":                             `keep: unexpected "stop": add a ";" before it, or put it in quotes`,
		"if true { keep\n}":                       `expected ";" or "{", got "}"`,
		"if true { keep;":                         `expected "}"`,
		"}\ndiscard;":                             `"}" without a matching "{"`,
		"fileinto \"a;\nkeep;\n":                  `this string has no closing quote`,
		"/* a\n\n":                                `this comment has no closing "*/"`,
		"vacation text:\na\n":                     `this text block does not end with a line containing only "."`,
		"fileinto “a”;":                           `unexpected "“"`,
		"# H\xf3a":                                `the script is not valid UTF-8 text`,
		`if size :over 99999999999999999999 {}`:   `unexpected "99999999999999999999"`,
		`else {}`:                                 `else must follow if or elsif`,
		`require "copy";`:                         `require: must come before all other commands`,
		`reject "a";`:                             `reject: needs require "reject" at the top of the script`,
		`fileinto :copy "a";`:                     `fileinto: :copy needs require "copy" at the top of the script`,
		`fileinto;`:                               `fileinto: a string is missing for the mailbox`,
		`fileinto ["a", "b"];`:                    `fileinto: the mailbox must be a string`,
		`fileinto "${a.b}";`:                      `fileinto: the variable "a.b" is in an unknown namespace`,
		`vacation "a" :days 1;`:                   `vacation: :days must come before the other arguments`,
		`redirect "a b";`:                         `redirect: "a b" is not a valid email address`,
		`notify "a@b.c";`:                         `notify: "a@b.c" does not begin with "mailto:", the only supported method`,
		`set "1" "a";`:                            `set: "1" is not a valid variable name`,
		`if header :is :contains "a" "b" {}`:      `header: :is and :contains cannot be used together`,
		`if header :last "a" "b" {}`:              `header: :last needs :index`,
		`if header :regex "a" "(" {}`:             `header: invalid regular expression at "(": missing closing )`,
		`if currentdate :zone "7" "hour" "1" {}`:  `currentdate: "7" is not a time zone offset such as "+0700"`,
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
