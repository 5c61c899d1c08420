//go:build linux

package packaging

import "testing"

// testDrillAndVerify runs failover drills under the unit, and then accounts for all mail.
func testDrillAndVerify(t *testing.T, s *site) {
	nodes := s.cluster(3)
	m := nodes[1]
	m.setBackupTarget()

	m.follow("drill.md#run-a-drill", "drill")
	var health struct {
		Health struct {
			Drills struct {
				Last struct {
					Result, Method   string
					Acknowledged     int
					Lost, Duplicated int
				}
			}
		}
	}
	must(t, m.query("status", &health))
	if last := health.Health.Drills.Last; last.Result != "passed" || last.Method != "sigkill" || last.Acknowledged == 0 || last.Lost+last.Duplicated > 0 {
		t.Errorf("the last drill is %+v, want one that killed the leader and passed", last)
	}
	checkServing(nodes...)

	m.follow("drill.md#test-the-backup-too", "drill --restore")
	m.follow("drill.md#schedule-drills", "set drill.schedule", "set drill.restore")
	wantText(t, m.follow("drill.md#see-the-last-result", "drill show"), "passed")
	checkServing(nodes...)

	wantText(t, m.follow("verify.md#verify-that-no-mail-is-lost", "verify --since 7d", "verify ... --all"), user)
	m.follow("verify.md#after-a-loss", "verify", "verify dismiss")
	var report struct {
		Result   string
		Messages int
	}
	must(t, m.query("verify", &report))
	if report.Result != "ok" || report.Messages < len(s.inbox) {
		t.Errorf("verify reports %+v, want ok and at least %d messages", report, len(s.inbox))
	}
}
