package impact

import (
	"context"
	"encoding/json"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// entry is an item of the changelog.
type entry struct{ release, section, text string }

func changelog(t *testing.T) (entries []entry) {
	raw, err := os.ReadFile("../../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	var at entry
	for line := range strings.Lines(string(raw)) {
		text := strings.Join(strings.Fields(line), " ")
		switch {
		case strings.HasPrefix(line, "## "):
			at.release = strings.Fields(line)[1]
		case strings.HasPrefix(line, "### "):
			at.section = text[4:]
		case strings.HasPrefix(line, "- "):
			entries = append(entries, entry{at.release, at.section, text[2:]})
		case strings.HasPrefix(line, "  ") && len(entries) > 0:
			entries[len(entries)-1].text += " " + text
		}
	}
	return entries
}

func TestEveryIncompatibleChangeIsInTheTable(t *testing.T) {
	entries, covered, codes := changelog(t), map[entry]bool{}, map[string]bool{}
	for _, rel := range releases() {
		for _, c := range rel.changes {
			if codes[c.code] || c.what == "" || c.action == "" {
				t.Errorf("%s: the code is used twice, or a text is missing", c.code)
			}
			codes[c.code] = true
			for _, phrase := range c.changelog {
				i := slices.IndexFunc(entries, func(e entry) bool { return e.release == rel.name && strings.Contains(e.text, phrase) })
				if i < 0 {
					t.Errorf("%s: the changelog of %s does not contain %q", c.code, rel.name, phrase)
					continue
				}
				covered[entries[i]] = true
			}
		}
	}
	for _, e := range entries {
		if e.section == "Incompatible changes" && e.release != "0.1.0" && !covered[e] {
			t.Errorf("add a change to the table of %s that quotes a phrase of: %s", e.release, e.text)
		}
	}
	if all := releases(); all[len(all)-1].format != state.CommandVersion {
		t.Errorf("no release has format %d", state.CommandVersion)
	}
}

// answers are the JSON results of methods. Other methods return nothing.
type answers map[string]string

func (a answers) call(_ context.Context, method string, _, res any) error {
	if text, ok := a[method]; ok {
		return json.Unmarshal([]byte(text), res)
	}
	return nil
}

func TestChangesNameWhatTheyAffect(t *testing.T) {
	const (
		an         = `[{"address":"an@a.test"}]`
		twoDomains = `[{"name":"a.test"},{"name":"b.test"}]`
		unaffected = "-"
	)
	for _, tc := range []struct {
		code   string
		format uint32
		site   answers
		want   string
	}{
		{"legacy-rules", 0, answers{"policy.list": `[{"id":"r1","action":"block","field":"body","pattern":"loan"},{"id":"r2","field":"sender","pattern":"a.test"},
			{"id":"r3","field":"header","header":"X-Bulk","pattern":"*"}]`}, "rule r1 (block body loan)"},
		{"legacy-rules", 8, answers{"policy.list": `[{"id":"r1","field":"body","pattern":"loan"}]`}, unaffected},
		{"legacy-rules", 2, nil, unaffected},
		{"wrapped-attachments", 8, answers{"policy.list": `[{"id":"r1","action":"hold","field":"all","conditions":[{"field":"sender"},{"field":"attachment","pattern":".js"}]}]`,
			"settings": `[{"name":"checks.macros","value":"yes","set":true}]`}, "rule r1 (hold attachment .js), setting filtering.block_macros"},
		{"wrapped-attachments", 8, nil, unaffected},
		{"undelete-window", 2, answers{"account.list": an}, "setting mailbox.undelete_window"},
		{"undelete-window", 2, answers{"account.list": an, "settings": `[{"name":"mailbox.undelete_window","value":"3d","set":true}]`}, unaffected},
		{"alias-srs", 2, answers{"alias.list": `[{"address":"in@a.test"}]`, "group.list": `[{"address":"out@a.test","elsewhere":["x@c.test"]}]`}, "out@a.test"},
		{"postmaster", 8, answers{"domain.list": twoDomains}, "a.test, b.test"},
		{"postmaster", 8, answers{"domain.list": `[{"name":"a.test"}]`}, unaffected},
		{"removed-targets", 8, answers{"domain.list": twoDomains, "account.list": an,
			"alias.list": `[{"address":"ok@a.test","targets":["An@a.test","x@c.test"]},{"address":"stale@a.test","targets":["gone@b.test"]}]`}, "stale@a.test"},
		{"acl-anyone", 8, answers{"domain.list": twoDomains, "share.list": `[{"mailbox":"an@a.test","who":"anyone"},{"mailbox":"b@a.test","who":"an@a.test"}]`}, "an@a.test"},
		{"forward-automatic-mail", 8, answers{"forward.list": `[{"account":"an@a.test"}]`, "sieve.list": `[{"name":"before","forwards":true}]`}, "an@a.test, site script before"},
		{"2fa-redirect", 8, answers{"account.list": an, "sieve.list": `[{"name":"s"}]`, "account.access": `{"second_factors":{"authenticator_app":true}}`}, "an@a.test"},
		{"2fa-redirect", 8, answers{"account.list": an, "sieve.list": `[{"name":"s"}]`}, unaffected},
		{"active-directory", 8, answers{"directory.list": `[{"name":"hq","settings":{"preset":"ad"}},{"name":"lab","settings":{"preset":"openldap"}}]`}, "directory hq"},
		{"scram-iterations", 8, answers{"account.list": an, "settings": `[{"name":"auth.scram_iterations","value":"4096","set":true}]`}, unaffected},
		{"backup-rate", 8, nil, "setting backup.rate"},
		{"backup-rate", 8, answers{"settings": `[{"name":"backup.rate","value":"20MiB","set":true}]`}, unaffected},
		{"backup-target", 8, answers{"backup.list": `{"location":"/var/tmp/mail"}`}, "/var/tmp/mail"},
		{"backup-target", 8, answers{"backup.list": `{"location":"s3://bucket/mail"}`}, unaffected},
		{"prefer-ipv4", 8, nil, "2001:db8::1"},
		{"orphaned-records", 9, answers{"domain.list": twoDomains, "restriction.list": `[{"scope":"site"},{"scope":"a.test"},{"scope":"old.test"}]`}, "restriction of old.test"},
		{"orphaned-records", 9, answers{"upgrade.orphans": `["migration of account:7"]`}, "migration of account:7"},
		{"final-recipients", 9, answers{"policy.list": `[{"id":"r1","field":"all","conditions":[{"field":"recipient"}]},{"id":"r2","field":"sender"}]`}, "rule r1"},
		{"list-owner-limits", 9, answers{"mailing-list.list": `[{"address":"open@a.test","owners_add_external":true},{"address":"b@a.test"}]`}, "open@a.test"},
		{"account-rate", 9, nil, unaffected},
		{"scripts-0.3.0", 8, nil, ""},
		{"scripts-0.3.0", 9, nil, unaffected},
	} {
		got := unaffected
		site := Site{Format: tc.format, Call: tc.site.call, Node: &config.Config{}, Addresses: []netip.Addr{netip.MustParseAddr("fd00::1"), netip.MustParseAddr("2001:db8::1")}}
		for _, c := range List(t.Context(), site) {
			if c.Code == tc.code {
				got = strings.Join(c.Affected, ", ") + c.Unknown
			}
		}
		if got != tc.want {
			t.Errorf("%s in format %d with %v: got %q, want %q", tc.code, tc.format, tc.site, got, tc.want)
		}
	}
}

func TestChangesAreListedIfTheSiteCannotBeRead(t *testing.T) {
	calls := 0
	list := List(t.Context(), Site{Call: func(context.Context, string, any, any) error { calls++; return store.ErrUnavailable }})
	i := slices.IndexFunc(list, func(c admin.UpgradeChange) bool { return c.Code == "legacy-rules" })
	if i < 0 || list[i].Unknown == "" || calls != 1 {
		t.Errorf("after %d calls: %+v", calls, list)
	}
}
