//go:build linux

package packaging

import (
	"os"
	"testing"
)

// testMaintenance drains, restarts and replaces a running node.
func testMaintenance(t *testing.T, s *site) {
	nodes := s.cluster(3)
	node1, node2, node3 := nodes[0], nodes[1], nodes[2]

	node1.follow("operations.md#drain-a-node", "drain node2")
	node2.reboot()
	if node2.send(newMessage()) == nil {
		t.Error("the drained node accepted mail after its reboot")
	}
	node3.deliver()
	node1.follow("operations.md#drain-a-node", "undrain node2")
	checkServing(nodes...)

	node2.follow("operations.md#stop-or-restart-a-node", "systemctl stop", "systemctl restart", "systemctl kill")
	checkServing(nodes...)

	node4 := s.machine("node4", "192.0.2.14")
	replace := node1.begin("operations.md#replace-a-node", "node replace node2")
	s.define("TOKEN", replace.await(joinToken))
	node4.follow("setup.md#add-a-node", "join")
	replace.wait()
	if node2.send(newMessage()) == nil {
		t.Error("the replaced node accepted mail")
	}
	checkRecovered(node4, node1, node3)
}

// testRollback upgrades a cluster from the previous release, rolls a node back, and then finishes
// the upgrade.
func testRollback(t *testing.T, s *site) {
	s.define("OLD.deb", "previous.deb")
	s.define("NEW.deb", "current.deb")
	var nodes []*machine
	for _, host := range []struct{ name, address string }{{"node1", "192.0.2.11"}, {"node2", "192.0.2.12"}, {"node3", "192.0.2.13"}} {
		m := s.bareMachine(host.name, host.address)
		m.upload(os.Getenv("QUORUMAIL_PREVIOUS_PACKAGE"), home+"/previous.deb")
		m.upload(os.Getenv("QUORUMAIL_PACKAGE"), home+"/current.deb")
		m.boot()
		m.run("sudo apt-get update && sudo apt-get install ./previous.deb")
		nodes = append(nodes, m)
	}
	s.setUp(nodes)
	node1, node2, node3 := nodes[0], nodes[1], nodes[2]
	previous := node1.runningVersion()
	upgrade := func(m *machine) {
		m.follow("upgrading.md#upgrade-each-node", "drain", "apt install", "undrain")
		awaitCluster(nodes...)
		if m.runningVersion() == previous {
			t.Fatalf("%s still runs %s", m.name, previous)
		}
	}

	node1.follow("upgrading.md#prepare", "dpkg-deb", "new/usr/bin/quorumail upgrade check")
	upgrade(node1)
	upgrade(node2)
	checkServing(nodes...)

	node2.follow("upgrading.md#roll-back-downgrade", "undrain", "apt install")
	checkRecovered(node2, node1, node3)
	if got := node2.runningVersion(); got != previous {
		t.Fatalf("after the rollback, node2 runs %s, want %s", got, previous)
	}

	upgrade(node2)
	// The last node stands for an installation whose unit runs a copied binary.
	node3.run("dpkg-deb --extract current.deb new && mv new/usr/bin/quorumail .")
	node3.writeFile("/etc/systemd/system/quorumail.service.d/binary.conf", []byte("[Service]\nExecStart=\nExecStart=/usr/local/bin/quorumail serve\n"), 0o644)
	node3.run("sudo systemctl daemon-reload")
	node3.follow("upgrading.md#upgrade-each-node", "drain", "install quorumail", "undrain")
	awaitCluster(nodes...)
	node1.follow("upgrading.md#finish-the-upgrade", "upgrade finish", "set cluster.finish_upgrade_after")
	checkServing(nodes...)
}

func (m *machine) runningVersion() string {
	m.t.Helper()
	s, err := m.status()
	must(m.t, err)
	return s.Version
}
