//go:build linux

package packaging

import (
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-smtp"
)

// latestRelease and release020 return the packages that "try" has built from the Git history.
func latestRelease() string { return os.Getenv("QUORUMAIL_PREVIOUS_PACKAGE") }
func release020() string    { return os.Getenv("QUORUMAIL_020_PACKAGE") }

// testRollback upgrades from the latest release, which then refuses the data and leaves it intact.
func testRollback(t *testing.T, s *site) {
	nodes := s.upgradeWithRollback(latestRelease())
	m := nodes[1]
	out, _ := m.try("sudo apt-get install --yes --allow-downgrades ./previous.deb") // it may report the failed start
	m.waitFor("the old version to refuse the data", func() error {
		if _, err := m.try("sudo journalctl --unit quorumail --grep 'this version supports only' --quiet"); err != nil {
			return fmt.Errorf("%w, after:\n%s", err, out)
		}
		return nil
	})
	m.run("sudo apt-get install --yes ./current.deb && sudo systemctl restart quorumail")
	checkServing(nodes...)
}

// testRollbackTo020 covers the package of 0.2.0, which has other maintainer scripts.
func testRollbackTo020(t *testing.T, s *site) {
	checkServing(s.upgradeWithRollback(release020())...)
}

// upgradeWithRollback upgrades a cluster from an older package while mail arrives, rolls a node
// back, and then finishes the upgrade.
func (s *site) upgradeWithRollback(oldPackage string) []*machine {
	nodes := s.clusterOfPackage(oldPackage)
	node1, node2, node3 := nodes[0], nodes[1], nodes[2]
	previous := node1.runningVersion()
	upgrade := func(m *machine) {
		m.follow("upgrading.md#upgrade-each-node", "drain", "apt install", "undrain")
		awaitCluster(nodes...)
		if m.runningVersion() == previous {
			s.t.Fatalf("%s still runs %s", m.name, previous)
		}
	}

	node1.follow("upgrading.md#prepare", "dpkg-deb", "new/usr/bin/quorumail upgrade check")
	s.whileMailArrives(nodes, func() {
		upgrade(node1)
		upgrade(node2)
	})
	checkServing(nodes...)

	s.whileMailArrives(nodes, func() { node2.follow("upgrading.md#roll-back-downgrade", "undrain", "apt install") })
	checkRecovered(node2, node1, node3)
	checkVersion(previous, node2)

	s.whileMailArrives(nodes, func() {
		upgrade(node2)
		// The last node stands for an installation whose unit runs a copied binary.
		node3.run("dpkg-deb --extract current.deb new && mv new/usr/bin/quorumail .")
		node3.writeFile("/etc/systemd/system/quorumail.service.d/binary.conf", []byte("[Service]\nExecStart=\nExecStart=/usr/local/bin/quorumail serve\n"), 0o644)
		node3.run("sudo systemctl daemon-reload")
		node3.follow("upgrading.md#upgrade-each-node", "drain", "install quorumail", "undrain")
		awaitCluster(nodes...)
		node1.follow("upgrading.md#finish-the-upgrade", "upgrade finish", "set cluster.finish_upgrade_after")
	})
	return nodes
}

// clusterOfPackage sets up three nodes with an older package. Each also has the current one's file.
func (s *site) clusterOfPackage(oldPackage string) (nodes []*machine) {
	s.define("OLD.deb", "previous.deb")
	s.define("NEW.deb", "current.deb")
	for i := 1; i <= 3; i++ {
		m := s.bareMachine(fmt.Sprintf("node%d", i), fmt.Sprintf("192.0.2.%d", 10+i))
		m.upload(oldPackage, home+"/previous.deb")
		m.upload(os.Getenv("QUORUMAIL_PACKAGE"), home+"/current.deb")
		m.boot()
		m.run("sudo apt-get update && sudo apt-get install ./previous.deb")
		nodes = append(nodes, m)
	}
	s.setUp(nodes)
	return nodes
}

// whileMailArrives runs f while a remote server sends a message every second, to each node in turn.
// Later checks of the inbox expect these messages.
func (s *site) whileMailArrives(nodes []*machine, f func()) {
	var accepted []string
	var sender sync.WaitGroup
	done := make(chan struct{})
	sender.Go(func() {
		for i, tick := 0, time.Tick(time.Second); !isClosed(done); i++ {
			msg := newMessage()
			msg.bodyBytes = []int{1 << 10, 40 << 10}[i%2] // in the Raft log, and outside it
			if err := sendToAny(nodes, i, msg); err != nil {
				s.t.Error(err)
				return
			}
			accepted = append(accepted, msg.subject)
			<-tick
		}
	})
	defer func() {
		close(done)
		sender.Wait()
		s.inbox = append(s.inbox, accepted...)
	}()
	f()
}

// sendToAny tries the nodes in turn, as a mail server tries MX hosts. None may reject the message.
func sendToAny(nodes []*machine, first int, msg message) error {
	deadline := time.Now().Add(patience)
	for i := first; ; i++ {
		m := nodes[i%len(nodes)]
		err := m.send(msg)
		if err == nil {
			return nil
		}
		if reply, ok := err.(*smtp.SMTPError); ok && !reply.Temporary() || time.Now().After(deadline) {
			return fmt.Errorf("send a message to %s: %w", m.name, err)
		}
		<-time.After(200 * time.Millisecond)
	}
}

func (m *machine) runningVersion() string {
	m.t.Helper()
	s, err := m.status()
	must(m.t, err)
	return s.Version
}
