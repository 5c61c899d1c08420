package config

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/internal/i18n"
)

func TestEveryAliasNamesOneSetting(t *testing.T) {
	for original, standard := range settingAliases {
		for _, name := range []string{original, standard} {
			if s, err := FindSetting(name); err != nil || s.Name != original || s.StandardName != standard {
				t.Errorf("%s: found %s (%s), %v", name, s.Name, s.StandardName, err)
			}
		}
	}
	if _, err := FindSetting("checks.absense"); err == nil || !strings.Contains(err.Error(), `did you mean "filtering.on_failure"?`) {
		t.Errorf("a misspelt older name: %v", err)
	}
}

func TestValuesAreStoredInTheOriginalSpelling(t *testing.T) {
	for _, tc := range []struct{ name, in, stored, shown string }{
		{"filtering.on_failure", "Defer rspamd=FAIL-OPEN", "put-off, rspamd=let-through", "defer, rspamd=fail-open"},
		{"checks.absence", "let-through,clamd=defer", "let-through, clamd=put-off", "fail-open, clamd=defer"},
		{"filtering.on_failure", "hold, defer=defer, put-off=hold", "hold, defer=put-off, put-off=hold", "hold, defer=defer, put-off=hold"},
		{"filtering.clamd_oversize", "truncate", "beginning", "truncate"},
		{"filtering.blocked_extensions", "executables", commas(programEndings), commas(programEndings)},
		{"filtering.clamd", "/run/Defer", "/run/Defer", "/run/Defer"},
	} {
		s, err := FindSetting(tc.name)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := s.Normalize(tc.in); got != tc.stored || s.StandardValue(got) != tc.shown {
			t.Errorf("%s %q: stored as %q, shown as %q, %v", tc.name, tc.in, got, s.StandardValue(got), err)
		}
		// parse knows no aliases, like an older node.
		if name, value := StoredSpelling(tc.name, tc.in); name == ChecksAbsence.Name {
			if p, err := ChecksAbsence.parse(value); err != nil || p.text != tc.stored {
				t.Errorf("an older node reads %q as %q, %v", value, p.text, err)
			}
		}
	}
}

func TestKeysHaveTwoSpellings(t *testing.T) {
	const keys = "listeners.proxy_from = \"10.0.0.1\"\nlimits.dns_answers = 7\ndns.validating = \"127.0.0.1\"\n"
	standard := keys
	for original, alias := range keyAliases {
		standard = strings.Replace(standard, original, alias, 1)
	}
	want, _, err := parse("/etc/node.toml", []byte(minimal+keys))
	if err != nil || want.Limits.DNSAnswers != 7 || standard == keys {
		t.Fatal(want, err)
	}
	got, _, err := parse("/etc/node.toml", []byte(minimal+standard))
	if diff := cmp.Diff(fmt.Sprint(want), fmt.Sprint(got)); diff != "" || err != nil {
		t.Error(diff, err)
	}
	for text, want := range map[string]string{
		"[limits]\ndns_answers = 1\ndns_response_rate = 1\n": "node.toml:5: limits.dns_answers: is the older name of limits.dns_response_rate, which is also set: remove one of them",
		"[limits]\ndns_response_rate = -1\n":                 "node.toml:5: limits.dns_response_rate: -1 is out of range: choose 0 to 1000000",
		"[limits]\ndns_answers = -1\n":                       "node.toml:5: limits.dns_answers: -1 is out of range: choose 0 to 1000000",
		"[dns]\ndns_response_rate = 1\n":                     `node.toml:5: dns.dns_response_rate: unknown key; "dns_response_rate" belongs under [limits]`,
	} {
		if _, _, err := parse("node.toml", []byte(minimal+text)); err == nil || err.Error() != want {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// The previous release must be able to read a file that this one writes.
func TestComposeWritesOriginalKeys(t *testing.T) {
	v := Values{"limits.dns_response_rate": "7"}
	text, c, err := v.Compose("/etc/node.toml")
	if err != nil || c.Limits.DNSAnswers != 7 || !strings.Contains(text, "\ndns_answers = 7\n") {
		t.Errorf("%v in\n%s", err, text)
	}
	v["limits.dns_answers"] = "8"
	if _, _, err := v.Compose("/etc/node.toml"); err == nil || !strings.Contains(err.Error(), "give only one") {
		t.Errorf("both spellings: %v", err)
	}
}

func TestEverySettingIsTranslated(t *testing.T) {
	for _, language := range i18n.Languages()[1:] {
		path := "../../internal/i18n/locales/" + language + "/setting.json"
		raw, err := os.ReadFile(path)
		var catalogue map[string]string
		if err != nil || json.Unmarshal(raw, &catalogue) != nil {
			t.Fatalf("%s cannot be read: %v", path, err)
		}
		for _, s := range Settings() {
			if doc := s.DocMessage(); slices.Contains([]string{"", s.Doc}, doc.In(language)) {
				t.Errorf("%s lacks %s: %s", path, doc.Code, s.Doc)
			}
			delete(catalogue, s.DocMessage().Code)
		}
		for code := range catalogue {
			t.Errorf("%s translates %s, which is not a setting", path, code)
		}
	}
}
