package siteconfig

import (
	"fmt"
	"strings"
	"testing"
)

func siteWithResources() listings {
	site := exampleSite()
	site["whoami"] = `{"site": true, "methods": ["route.list", "restriction.list", "webhook.list"]}`
	site["domain.list"] = `[{"name": "a.test"}, {"name": "full.test"}, {"name": "alias.test", "alias_of": "a.test"}]`
	site["room.list"] = `[{"address": "room@a.test", "name": "Room"}]`
	site["mailing-list.list"] = `[{"address": "news@a.test", "bounce_limit": 5}]`
	site["restriction.list"] = `[{"scope": "an@a.test", "needs_approval": true}]`
	site["webhook.list"] = `[{"name": "shop", "accounts": ["(removed account 7)"]}]`
	site["retention.list"] = `{"rules": [{"scope": "boss@a.test", "forever": true}, {"scope": "site", "days": 9}]}`
	return site
}

func TestPlannedCallsOfResources(t *testing.T) {
	const team = "{address: team@a.test, members: an@a.test}"
	for file, want := range map[string]string{
		"groups: [" + team + "]":                                                        "",
		"{restrictions: [], webhooks: []}":                                              "",
		"{mailing_lists: [], rooms: []}":                                                "mailing-list.remove news@a.test, room.remove room@a.test",
		"{mailing_lists: [], groups: [" + team + "]}":                                   "group.remove news@a.test",
		"mailing_lists: [{address: news@a.test, members: AN@alias.test}, " + team + "]": "mailing-list.add team@a.test",
		"mailing_lists: [{address: news@a.test, members: boss@a.test}]":                 "mailing-list.members news@a.test",
		"{mailing_lists: [{address: news@a.test, members: an@a.test, archive: true}], two_factor: [news-archive@a.test]}": "mailing-list.set news@a.test, " +
			"two-factor.require news-archive@a.test",
		"{groups: [" + team + ", {address: none@a.test, members: []}], two_factor: [none@a.test]}": "",
		"retention: [{scope: a.test, days: 5}, {scope: an@a.test, forever: true}]": "retention.set an@a.test, retention.set a.test, " +
			"retention.remove site, retention.remove boss@a.test",
	} {
		var calls []string
		for _, s := range mustPlan(t, siteWithResources(), file, Options{Prune: true}).steps {
			calls = append(calls, s.method+" "+s.change.Name)
		}
		if got := strings.Join(calls, ", "); got != want {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
}

func TestInvalidResources(t *testing.T) {
	for file, want := range map[string]string{
		"retention: [a.test]":                                               "give either a period",
		"retention: [{scope: a.test, folder: '', days: 1}]":                 "folder cannot be empty",
		"two_factor: [alias.test]":                                          "alias domain",
		"two_factor: [info@a.test]":                                         "not a domain, account or group",
		"two_factor: [role:king]":                                           "is not one of",
		"{two_factor: [an@a.test], accounts: []}":                           "--prune would remove",
		"signatures: [{scope: site, text: '{shoe}'}]":                       "shoe",
		"rooms: [{address: hr@a.test, name: HR}]":                           "in use by shared mailbox",
		"rooms: [{address: x@b.test, name: X}]":                             "b.test does not exist",
		"{rooms: [], aliases: [{address: x@a.test, targets: room@a.test}]}": "--prune would remove",
		"mailing_lists: [{address: team@a.test, members: info@a.test}]":     "mail loop",
		"mailing_lists: [news@a.test]":                                      "at least one member",
		"webhooks: [new]":                                                   "add url_file",
		"webhooks: [{name: new, url: x}]":                                   "use url_file",
	} {
		if _, err := planOf(t, siteWithResources(), file, Options{Prune: true}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", file, err, want)
		}
	}
}

func TestExportOmitsWhatItWouldMisstate(t *testing.T) {
	site, err := Read(t.Context(), siteWithResources(), nil)
	if err != nil {
		t.Fatal(err)
	}
	text, _ := site.Export()
	notes := strings.Join(site.Omissions(), "\n")
	if !strings.Contains(string(text), "restrictions: []\nwebhooks: []") || !strings.Contains(notes, "approvers were removed") {
		t.Errorf("%s\n%s", text, notes)
	}
}
