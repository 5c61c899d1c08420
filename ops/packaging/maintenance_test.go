//go:build linux

package packaging

import "testing"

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
