//go:build linux

package packaging

import (
	"os"
	"os/exec"
	"testing"
)

// Arguments of ansible-playbook.
const (
	createCluster   = "-e quorumail_create_cluster=true"
	finishUpgrade   = "-e quorumail_finish_upgrade=true"
	previousPackage = "-e quorumail_package=/srv/previous.deb"
)

func TestAnsibleLint(t *testing.T) {
	lint := exec.Command("ansible-lint", "--offline", "--strict", "--nocolor")
	if lint.Err != nil {
		t.Skip("ansible-lint is not installed")
	}
	// A copy keeps the linter's cache out of the source tree.
	lint.Dir = t.TempDir()
	must(t, os.CopyFS(lint.Dir, os.DirFS("../../deploy/ansible")))
	lint.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "XDG_CACHE_HOME="+t.TempDir())
	if out, err := lint.CombinedOutput(); err != nil {
		t.Fatalf("ansible-lint: %v\n%s", err, out)
	}
}

// testAnsible creates a cluster of the previous release with the role, and upgrades it.
func testAnsible(t *testing.T, s *site) {
	c := s.newController(latestRelease())
	node1, node3 := c.hosts[0], c.hosts[2]
	c.checkSecrets(c.play(3, createCluster, previousPackage, "-vvv"))
	node1.run("sudo quorumail account add " + user)
	node1.deliver()

	// As after an interrupted run, node3 has the new package but runs the old version.
	previous := node3.runningVersion()
	node3.writeFile("/usr/sbin/policy-rc.d", []byte("#!/bin/sh\nexit 101\n"), 0o755)
	node3.run("sudo apt-get install --yes /srv/current.deb && sudo rm /usr/sbin/policy-rc.d")
	checkVersion(previous, node3)

	c.checkOneAtATime(func() { c.play(3) })
	node1.checkUpgradeState("ready_to_finish")
	checkServing(c.hosts...)
	c.play(0, createCluster)

	node1.wipe()
	c.playFails("-e quorumail_replace=node1.example.org", createCluster, "--limit node1.example.org")
	node1.checkEmpty()
}

// testAnsibleFailures runs the role while nodes are down, fail to start or have lost their data.
func testAnsibleFailures(t *testing.T, s *site) {
	skipUnlessLong(t)
	c := s.newController(release020())
	node1, node2, node3 := c.hosts[0], c.hosts[1], c.hosts[2]
	c.play(3, createCluster, "--check")
	node1.run("test ! -e /usr/bin/quorumail && systemctl is-active exim4")
	c.playFails("without --limit", createCluster, "--limit node1.example.org")
	c.play(3, createCluster, previousPackage)
	node1.run("sudo quorumail account add " + user)
	node1.deliver()
	previous := node1.runningVersion()
	c.play(3, "--check", finishUpgrade)

	node3.run("sudo systemctl stop quorumail")
	c.playFails("cannot tolerate a restart", "--limit node1.example.org -e quorumail_timeout=2")
	checkVersion(previous, node1, node2)
	node3.run("sudo systemctl start quorumail")
	awaitCluster(c.hosts...)

	// node2 fails as the last host of a batch, which would not stop Ansible.
	c.run("sudo sed -i '/hosts:/a\\  serial: 2' " + playbookDir + "/playbook.yml")
	const override = "/etc/systemd/system/quorumail.service.d/fail.conf"
	node2.writeFile(override, []byte("[Service]\nExecStartPre=/bin/false\n"), 0o644)
	c.playFails("failed or are unreachable: node2.example.org")
	checkVersion(previous, node3)
	node2.run("sudo rm " + override + " && sudo systemctl daemon-reload")
	c.play(2, finishUpgrade)
	node1.checkUpgradeState("current")
	checkServing(c.hosts...)

	node1.wipe()
	c.writeInventory("node2.example.org:", "node2.example.org: {ansible_port: 9}", "quorumail_role: store", "ansible_port: 9")
	c.playFails("No node with a quorum was found", createCluster, "--limit node1.example.org")
	node1.checkEmpty()
	c.writeInventory()
	c.play(1, "-e quorumail_replace=node1.example.org")
	checkServing(c.hosts...)

	c.run("sudo sed -i 's/serial: 2/strategy: free/' " + playbookDir + "/playbook.yml")
	c.playFails("not supported in the free strategy")
}

// testAnsibleSmallClusters upgrades a single node, and then two nodes with a witness.
func testAnsibleSmallClusters(t *testing.T, s *site) {
	skipUnlessLong(t)
	c := s.newController(release020())
	node1, node2 := c.hosts[0], c.hosts[1]
	c.writeInventory("node2.example.org:", "", "node3.example.org:", "")
	c.playFails("No host is a node", previousPackage)
	// init gives up while the node is starting, before it has created the first account.
	c.playFails("the node is still", createCluster, previousPackage, `-e '{"quorumail_setup_flags": "--yes --wait=1ms"}'`)
	c.checkSecrets(c.play(1, previousPackage))
	node1.run("sudo quorumail account add " + user)
	node1.deliver()
	previous := node1.runningVersion()

	c.play(1)
	c.playFails("older than the installed package", previousPackage)
	c.play(1, previousPackage, "-e quorumail_allow_downgrade=true")
	checkVersion(previous, node1)
	c.play(1, finishUpgrade)

	c.writeInventory("role: store", "role: witness",
		"node2.example.org:", "node2.example.org: {quorumail_data_dir: /srv/mail, quorumail_node_config: {log.format: json}}")
	c.play(2)
	node2.run(`sudo test -e /srv/mail/node.json && grep '^format = "json"' /etc/quorumail/node.toml`)
	wantText(t, node1.run("sudo quorumail node list --json"), `"role":"witness"`)

	c.run(`dpkg-deb --raw-extract /srv/current.deb next && sed -i 's/^Version: .*/&+next/' next/DEBIAN/control`)
	c.run("dpkg-deb -Znone --root-owner-group --build next next.deb && rm -r next")
	const nextPackage = "-e quorumail_package=" + home + "/next.deb"
	c.play(3, nextPackage)
	awaitCluster(c.hosts...)
	node2.checkInbox()
	c.play(0, nextPackage, finishUpgrade, "--check")
}

func skipUnlessLong(t *testing.T) {
	if os.Getenv("QUORUMAIL_LONG") == "" {
		t.Skip("it runs only with QUORUMAIL_LONG=1")
	}
}

func checkVersion(want string, nodes ...*machine) {
	nodes[0].t.Helper()
	for _, m := range nodes {
		if got := m.runningVersion(); got != want {
			m.t.Fatalf("%s runs %s, want %s", m.name, got, want)
		}
	}
}

func (m *machine) checkUpgradeState(want string) {
	m.t.Helper()
	var upgrade struct{ State string }
	must(m.t, m.query("upgrade check", &upgrade))
	if upgrade.State != want {
		m.t.Fatalf("the state of the upgrade is %q, want %q", upgrade.State, want)
	}
}

// wipe deletes the node's data and configuration.
func (m *machine) wipe() {
	m.t.Helper()
	m.run("sudo systemctl disable --now quorumail && sudo find " + dataDir + " /etc/quorumail -mindepth 1 -delete")
}

func (m *machine) checkEmpty() {
	m.t.Helper()
	if out := m.run("sudo find " + dataDir + " /etc/quorumail -mindepth 1"); out != "" {
		m.t.Fatalf("%s is no longer empty:\n%s", m.name, out)
	}
}
