package sieve

import (
	"strings"
	"testing"
)

func TestRecipientsCoverEveryPossibleDestination(t *testing.T) {
	for script, want := range map[string]string{
		`keep;`: "",
		`if true { redirect "Archive <archive@a.test>"; }`:                  "archive@a.test",
		`notify "mailto:an%40a.test?cc=binh@a.test&subject=${1}";`:          "an@a.test binh@a.test",
		`set "to" "an@a.test"; set "TO" "binh@a.test"; redirect "${to}";`:   "an@a.test binh@a.test",
		`set :lower "user" "AN"; redirect "x${user}@a.test";`:               "x@a.test xan@a.test",
		`set "user" "${1}"; redirect "archive+${user}@a.test";`:             "archive+*@a.test archive+@a.test",
		`redirect "archive@${1}";`:                                          "archive@*",
		`redirect "${global.to}";`:                                          "*",
		`global "to"; set "to" "an@a.test"; redirect "${to}";`:              "* an@a.test",
		`notify "mailto:${1}";`:                                             "*",
		`set "v" "a"; redirect "` + strings.Repeat("${v}", 9) + `@a.test";`: "*********@a.test",
	} {
		compiled, err := Compile("test", `require ["variables", "enotify", "include"]; `+script)
		if err != nil {
			t.Fatalf("%s: %v", script, err)
		}
		if got := strings.Join(compiled.Recipients(), " "); got != want {
			t.Errorf("%s can send to %q; want %q", script, got, want)
		}
	}
}
