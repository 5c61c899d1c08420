//go:build linux

package packaging

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestPackage runs the scenarios, the longest first. Each has its own site.
func TestPackage(t *testing.T) {
	if os.Getenv("QUORUMAIL_LAB_CGROUP") == "" {
		t.Skip(`"make package-test" runs it`)
	}
	image := installedImage(t)
	for _, scenario := range []struct {
		name string
		run  func(*testing.T, *site)
	}{
		{"AnsibleFailures", testAnsibleFailures},
		{"AnsibleSmallClusters", testAnsibleSmallClusters},
		{"Ansible", testAnsible},
		{"Rollback", testRollback},
		{"RollbackTo020", testRollbackTo020},
		{"DrillAndVerify", testDrillAndVerify},
		{"FormerMembers", testFormerMembers},
		{"Maintenance", testMaintenance},
		{"FullDisk", testFullDisk},
		{"FrontEnd", testFrontEnd},
		{"LostQuorum", testLostQuorum},
		{"SiteFailure", testSiteFailure},
		{"FailedNode", testFailedNode},
		{"StolenNode", testStolenNode},
		{"ChangedAddresses", testChangedAddresses},
		{"RestoreCluster", testRestoreCluster},
		{"RestoreOverNode", testRestoreOverNode},
		{"RestoreFromS3", testRestoreFromS3},
		{"BackupCare", testBackupCare},
		{"Undelete", testUndelete},
		{"CompromisedAccount", testCompromisedAccount},
		{"Lifecycle", testLifecycle},
		{"Service", testService},
	} {
		t.Run(scenario.name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			s.image = image
			scenario.run(t, s)
		})
	}
}

// installedImage installs the package on a bare machine, and returns that machine's disk. Starting
// from it saves every other machine the installation.
func installedImage(t *testing.T) string {
	m := newSite(t).bareMachine("template", "192.0.2.2")
	m.boot()
	if m.exists("/etc/ssl/certs/ca-certificates.crt") == nil {
		t.Fatal("the bare machine already has CA certificates")
	}
	m.installPackage()
	must(t, m.exists("/etc/ssl/certs/ca-certificates.crt"))
	m.run("sudo rm -r /var/log/journal")
	m.shutDown()
	return m.disk + "/upper:" + os.Getenv("QUORUMAIL_LAB_ROOT")
}

// bareMachine returns a machine that is off, with the package's file where "make package" puts it.
func (s *site) bareMachine(name, address string) *machine {
	s.t.Helper()
	m := s.newMachine(name, address, os.Getenv("QUORUMAIL_LAB_ROOT"))
	deb := os.Getenv("QUORUMAIL_PACKAGE")
	m.upload(deb, home+"/bin/"+filepath.Base(deb))
	return m
}

func (m *machine) installPackage() {
	m.t.Helper()
	m.run("sudo apt-get update")
	m.follow("../README.md#install", "apt install")
}

// machine boots a new machine on which the package is installed, but not configured.
func (s *site) machine(name, address string) *machine {
	s.t.Helper()
	m := s.newMachine(name, address, s.image)
	m.boot()
	return m
}

// follow runs commands of a section of the manual as they are printed, and returns their output.
// All arguments must be string literals, because TestEveryRecipeIsFollowed reads them.
func (m *machine) follow(anchor string, selectors ...string) (output string) {
	m.t.Helper()
	for _, selector := range selectors {
		output += m.begin(anchor, selector).wait()
	}
	return output
}

// placeholder matches the upper-case words of a command, such as TOKEN and OLD.deb.
var placeholder = regexp.MustCompile(`\b[A-Z]{2,}[A-Z0-9_]*(\.deb)?\b`)

// begin is follow for one command that keeps running, or that may fail.
func (m *machine) begin(anchor, selector string) *session {
	t := m.t
	t.Helper()
	section, err := readSection(anchor)
	must(t, err)
	printed, err := section.find(selector)
	must(t, err)
	line := placeholder.ReplaceAllStringFunc(printed, func(word string) string {
		value, ok := m.site.placeholders[word]
		if !ok {
			t.Fatalf("%s: %s: the scenario has no value for %s", anchor, printed, word)
		}
		return value
	})
	t.Logf("%s$ %s", m.name, printed)
	return m.start(line)
}

// define gives a placeholder of the manual its value.
func (s *site) define(placeholder, value string) { s.placeholders[placeholder] = value }

func wantText(t *testing.T, output string, want ...string) {
	t.Helper()
	for _, text := range want {
		if !strings.Contains(output, text) {
			t.Errorf("missing %q in:\n%s", text, output)
		}
	}
}
