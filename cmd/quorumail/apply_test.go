package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/dev"
)

func TestApplyAndExportConfig(t *testing.T) {
	c := startClusterWith(t, 1, 0, elsewhere(t, newSink(t), "elsewhere.test"))
	q, dir := backupLine{t, c.Bin, c.configOf(0)}, t.TempDir()
	apply := func(status int, want, content string, flags ...string) string {
		t.Helper()
		path := filepath.Join(dir, "site.yaml")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return q.ends(status, want, append([]string{"apply", path}, flags...)...)
	}
	read := func(path string) string {
		t.Helper()
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}
	export := func() string {
		t.Helper()
		q.ends(0, "", "export-config", filepath.Join(dir, "export.yaml"))
		return read(filepath.Join(dir, "export.yaml"))
	}
	expectSite := func(want string) {
		t.Helper()
		if got := export(); got != want {
			t.Fatalf("the site is:\n%s\nwant:\n%s", got, want)
		}
	}

	q.ends(0, "", "room", "add", "room@example.test", "Room")
	q.ends(0, "", "mailing-list", "add", "news@example.test", c.Accounts[0].Address, "--archive")
	initial, sample := export(), read("internal/siteconfig/testdata/site.yaml")
	if strings.Count(initial, "room@") != 1 || strings.Count(initial, "news") != 1 {
		t.Errorf("the export must have the room and the mailing list only in their own sections:\n%s", initial)
	}
	apply(0, "+ account an@example.org", sample, "--dry-run")
	apply(exitDrift, "differs", sample, "--check")
	apply(exitUsage, "--yes", sample)
	apply(exitFailed, "nothing was changed", sample+"typo: 1\n", "--yes")
	expectSite(initial)

	// Only the node can tell that the scanner is missing, so this run fails midway.
	missingScanner := "settings:\n  filtering.clamd: " + filepath.Join(dir, "clamd") + "\n"
	out := apply(exitFailed, "stopped after", strings.Replace(sample, "settings:\n", missingScanner, 1), "--yes")
	mustHave(t, out, "keep the file for the next run")
	apply(0, "All changes were applied", sample, "--yes")
	apply(0, "No changes", sample)
	password := regexp.MustCompile(`an@example.org,(\w+)`).FindStringSubmatch(read(filepath.Join(dir, "site-passwords.csv")))[1]
	login(t, c.Nodes[0].IMAP, dev.Account{Address: "an@example.org", Password: password})

	full := export()
	apply(0, "The site matches", full, "--check")
	apply(exitFailed, "--max-removals", initial, "--prune", "--yes")
	apply(0, "All changes were applied", initial, "--prune", "--yes", "--max-removals", "30")
	expectSite(initial)
	apply(0, `"status":"done"`, full, "--yes", "--json")
	expectSite(full)

	edited := strings.NewReplacer("write, send-as", "all", "      an@example.org: read\n", "", "Bán hàng", "Sales",
		"    may_send_as:\n      - '@bücher.test'\n", "", "    catch_all: info@bücher.test\n", "",
		"quota: 2GiB", "quota: 15GiB", "storage: 10GiB", "storage: 20GiB", ".exe", ".js").Replace(full)
	apply(0, "may_send_as: - @bücher.test", edited, "--yes")
	expectSite(edited)
	q.ends(0, "room@example.test", "room", "list")
	q.ends(0, "news-archive@example.test", "mailing-list", "show", "news@example.test")

	if err := os.WriteFile(filepath.Join(dir, "shop.url"), []byte("http://127.0.0.1:1/s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	resources := read("internal/siteconfig/testdata/resources.yaml")
	apply(0, "+ retention rule example.test (messages that it deletes: 0 now", resources, "--dry-run")
	expectSite(edited)
	apply(0, "All changes were applied", resources, "--yes")
	apply(0, "No changes", resources)
	q.ends(0, `"text":" {name}\n-- "`, "signature", "show", "r.test", "--json")
	full = export()
	apply(0, "The site matches", full, "--check")
	apply(0, "All changes were applied", edited, "--prune", "--yes", "--max-removals", "30")
	expectSite(edited)
	apply(exitFailed, "add url_file", full, "--yes")
	apply(0, "All changes were applied", strings.Replace(full, "name: shop\n", "name: shop\n    url_file: shop.url\n", 1), "--yes")
	expectSite(full)
	edited = regexp.MustCompile(`    (logo|capacity|grace_days|external_only|bounce_limit): .*\n`).ReplaceAllString(strings.ReplaceAll(full, "Far@", "Near@"), "")
	apply(0, "members: + Near@", edited, "--yes")
	expectSite(edited)
}
