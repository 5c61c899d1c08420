package main

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// testBuild returns a build of the real source tree with a small stand-in for the binary.
func testBuild(t *testing.T) *build {
	components, err := listComponents("arm64", "go1.26.8")
	if err != nil {
		t.Fatal(err)
	}
	commit := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	return &build{version: "0.3.0-dev+1a2b3c4d", packageVersion: packageVersion("0.3.0-dev", commit), arch: "arm64",
		maintainer: "Quorumail <root@localhost>", time: commit, binary: []byte("the binary\n"), components: components}
}

func TestReleaseFiles(t *testing.T) {
	t.Chdir("../../..")
	dir := t.TempDir()
	if err := write(dir, testBuild(t).artifacts(false)); err != nil {
		t.Fatal(err)
	}

	t.Run("reproducible", func(t *testing.T) {
		for _, a := range testBuild(t).artifacts(false) {
			first, _ := os.ReadFile(filepath.Join(dir, a.name))
			if second, err := a.content(); err != nil || !bytes.Equal(first, second) {
				t.Errorf("%s differs in a second build: %v", a.name, err)
			}
		}
	})
	t.Run("deb", func(t *testing.T) {
		wantOutput(t, dir, "dpkg-deb --field *.deb", "Version: 0.3.0~dev+20260102030405\n", "Architecture: arm64\n",
			"Provides: mail-transport-agent\n", "Conflicts: mail-transport-agent\n", "Replaces: mail-transport-agent\n")
		wantOutput(t, dir, "dpkg-deb --raw-extract *.deb deb && cd deb && md5sum -c DEBIAN/md5sums && cat DEBIAN/conffiles",
			"THIRD-PARTY-LICENSES: OK", "\n/etc/fail2ban/filter.d/quorumail.conf\n")
		wantOutput(t, dir+"/deb/usr", "cat sbin/sendmail lib/sendmail bin/mailq bin/newaliases", strings.Repeat("the binary\n", 4))
	})
	t.Run("rpm", func(t *testing.T) {
		const rpm = `rpm --dbpath "$PWD/db" `
		wantOutput(t, dir, rpm+"--checksig *.rpm", "digests OK")
		wantOutput(t, dir, rpm+"-qp *.rpm", "quorumail-0.3.0~dev+20260102030405-1.aarch64")
		wantOutput(t, dir, rpm+"-qp --conflicts --scripts --list -v *.rpm", "postfix", "useradd", "/usr/sbin/sendmail -> ../bin/quorumail")
		wantOutput(t, dir, rpm+"-qp --configfiles *.rpm", "/etc/fail2ban/filter.d/quorumail.conf")
	})
	t.Run("tarball", func(t *testing.T) {
		wantOutput(t, dir, "tar xzf *.tar.gz && cd quorumail_0.3.0-dev_arm64 && test -x quorumail && cat sendmail && ls . docs",
			"the binary\n", "LICENSE\n", "THIRD-PARTY-LICENSES\n", "setup.md\n")
	})
	t.Run("licences", func(t *testing.T) {
		wantOutput(t, dir, "cat *licenses.txt", "Mozilla Public License", "The LevelDB-Go Authors", "---- NOTICE ----", "pdfjs-dist")
	})
	t.Run("SBOM", func(t *testing.T) { checkSBOM(t, filepath.Join(dir, "quorumail_0.3.0-dev_arm64.sbom.cdx.json")) })
}

func checkSBOM(t *testing.T, name string) {
	var bom struct {
		Components []struct {
			PURL     string
			Licenses []struct{ Expression string }
		}
	}
	raw, _ := os.ReadFile(name)
	if err := json.Unmarshal(raw, &bom); err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, c := range bom.Components {
		url, _, _ := strings.Cut(c.PURL, "@")
		got[url] = c.Licenses[0].Expression
	}
	for url, want := range map[string]string{
		"pkg:golang/stdlib":                       "BSD-3-Clause",
		"pkg:golang/github.com/hashicorp/raft":    "MPL-2.0",
		"pkg:golang/github.com/pkg/errors":        "BSD-2-Clause",
		"pkg:golang/github.com/spf13/cobra":       "Apache-2.0",
		"pkg:npm/%40preact/signals-core":          "MIT",
		"pkg:golang/github.com/chromedp/chromedp": "", // only tests use it
		"pkg:npm/typescript":                      "",
	} {
		if got[url] != want {
			t.Errorf("%s has the licence %q, want %q", url, got[url], want)
		}
	}
}

func TestUnknownLicenseIsNotGuessed(t *testing.T) {
	if id := identifyLicenses("GNU GENERAL PUBLIC LICENSE\nVersion 3, 29 June 2007"); id != "" {
		t.Errorf("identified as %s", id)
	}
}

func TestUntrackedFilesAreNotShipped(t *testing.T) {
	t.Chdir(t.TempDir())
	wantOutput(t, ".", "git init -q && mkdir deploy && touch deploy/compose.yaml deploy/password && git add deploy/compose.yaml")
	if names, err := sourceFiles("deploy"); err != nil || !slices.Equal(names, []string{"deploy/compose.yaml"}) {
		t.Errorf("got %q, %v", names, err)
	}
}

func wantOutput(t *testing.T, dir, script string, want ...string) {
	t.Helper()
	program, _, _ := strings.Cut(script, " ")
	if _, err := exec.LookPath(program); err != nil {
		t.Skipf("%s is not installed", program)
	}
	cmd := exec.Command("sh", "-c", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%.2000s", script, err, out)
	}
	for _, text := range want {
		if !bytes.Contains(out, []byte(text)) {
			t.Errorf("%s: the output lacks %q:\n%.2000s", script, text, out)
		}
	}
}
