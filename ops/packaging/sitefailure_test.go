//go:build linux

package packaging

import "testing"

// testSiteFailure promotes a replica, merges the mail that only the old site has, and fails back.
func testSiteFailure(t *testing.T, s *site) {
	old, replica := s.cluster(1)[0], s.machine("node4", "192.0.2.14")
	s.define("TOKEN", old.begin("site-failure.md#fail-back", "invite --replica").await(joinToken))
	replica.follow("site-failure.md#fail-back", "join")
	replica.follow("site-failure.md#prepare", "promote --dry-run")

	replica.powerOff()
	old.deliver()
	old.powerOff()
	replica.boot()
	replica.follow("site-failure.md#promote-the-replica", "promote")
	replica.checkUnit()
	replica.deliver()

	old.boot()
	old.awaitSuperseded()
	replica.follow("site-failure.md#merge-the-old-sites-mail", "merge")
	replica.checkInbox()

	s.define("TOKEN", replica.begin("site-failure.md#fail-back", "invite").await(joinToken))
	old.follow("site-failure.md#fail-back", "systemctl stop", "mv", "join")
	awaitCluster(old, replica)
	old.follow("site-failure.md#fail-back", "node remove node4")
	checkServing(old)
}
