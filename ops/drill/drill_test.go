package drill

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestDrillMeasuresTheFailover(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		d := r.start(admin.DrillRequest{})
		r.await("the kill", func() bool { return r.killed() == 1 })
		if _, err := r.node("n2").Start(t.Context(), admin.DrillRequest{}); !strings.Contains(fmt.Sprint(err), "another drill") {
			t.Errorf("a second drill: %v", err)
		}
		v := r.View()
		_ = v.Accounts(0, func(a *storepb.Account) bool { t.Errorf("%s is listed", a.Address); return true })
		v.Close()
		if r.node("n2").ProbeAccount(d.ID) != 0 {
			t.Error("the drill's public id admits probes")
		}
		d = r.result(d.ID)
		if d.Result != health.DrillPassed || d.Leader != "n1" || d.NewLeader != "n3" || d.Coordinator == "n1" || d.Sent != d.Acknowledged || d.Sent < 12 {
			t.Errorf("%+v", d)
		}
		if pause := time.Duration(d.PauseMs) * time.Millisecond; (pause-electionTime).Abs() > 2*fastInterval || d.ReturnMs < restartTime.Milliseconds() {
			t.Errorf("pause %v, return after %d ms", pause, d.ReturnMs)
		}
	})
}

func TestFaultsFailTheDrill(t *testing.T) {
	copiesOf := func(p probe, n int) func(*rig) {
		return func(r *rig) {
			r.copies = func(q probe) int { return map[bool]int{true: n, false: 1}[q == p] }
		}
	}
	onN3 := func(fault func([]byte) ([]byte, error)) func(*rig) {
		return func(r *rig) {
			r.onRead = func(node string, body []byte) ([]byte, error) {
				if p, _ := identify(body, ""); node == "n3" && p == 1 {
					return fault(body)
				}
				return body, nil
			}
		}
	}
	for _, tt := range []struct {
		name                      string
		fault                     func(*rig)
		lost, duplicated, damaged int
		reason                    string
		severity                  health.Severity
	}{
		{"acknowledged and dropped", copiesOf(3, 0), 1, 0, 0, "1 lost", health.Critical},
		{"stored twice", copiesOf(4, 2), 0, 1, 0, "1 duplicated", health.Warning},
		{"missing on one disk", onN3(func([]byte) ([]byte, error) { return nil, store.ErrNotFound }), 1, 0, 0, "on n3: 1 lost", health.Critical},
		{"one bit on one disk", onN3(func(b []byte) ([]byte, error) { b[len(b)/2] ^= 1; return b, nil }), 0, 0, 1, "1 damaged", health.Critical},
		{"no return", func(r *rig) { r.staysDown = true }, 0, 0, 0, "n1 did not return to service within 8s", health.Warning},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withRig(t, func(t *testing.T, r *rig) {
				tt.fault(r)
				d := r.result(r.start(admin.DrillRequest{TimeoutSeconds: 8}).ID)
				if d.Result != health.DrillFailed || d.Lost != tt.lost || d.Duplicated != tt.duplicated || d.Damaged != tt.damaged || !strings.Contains(d.Reason.EN, tt.reason) {
					t.Errorf("%+v", d)
				}
				if f := r.finding("drill.failed"); f.Severity != tt.severity || f.Problem.VI == f.Problem.EN {
					t.Errorf("the finding is %+v", f)
				}
			})
		})
	}
}

func TestOnlyAPassedDrillResolvesAFailure(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.copies = func(p probe) int { return min(int(p), 1) }
		r.result(r.start(admin.DrillRequest{}).ID)
		r.copies = func(probe) int { return 1 }
		if d := r.result(r.start(admin.DrillRequest{Attended: true}).ID); d.Result != health.DrillInterrupted || r.killed() != 1 {
			t.Errorf("without its client: %+v, %d kills", d, r.killed())
		}
		if r.finding("drill.failed").Code == "" {
			t.Error("an interrupted drill hides the failure")
		}
		if d := r.result(r.start(admin.DrillRequest{}).ID); d.Result != health.DrillPassed || r.finding("drill.failed").Code != "" {
			t.Errorf("%+v", d)
		}
	})
}

func TestRefusals(t *testing.T) {
	survey := func(edit func(*health.Report)) func(*rig) { return func(r *rig) { r.onSurvey = edit } }
	for want, fault := range map[string]func(*rig){
		"n2 is down":          func(r *rig) { r.halt("n2") },
		"not redundant":       survey(func(r *health.Report) { r.Nodes = r.Nodes[:2] }),
		"n2 is drained":       survey(func(r *health.Report) { r.Nodes[1].Ready, r.Nodes[1].Vitals.Drained = false, true }),
		"n2 has not finished": survey(func(r *health.Report) { r.Nodes[1].Voter = false }),
		"n3 has not caught":   survey(func(r *health.Report) { r.Nodes[2].Lag = 500 }),
		"7 message bodies":    survey(func(r *health.Report) { r.Nodes[2].Vitals.MissingBodies = 7 }),
		"not healthy":         survey(func(r *health.Report) { r.Findings = []health.Finding{{Code: "member.link"}} }),
		"n3 is being replace": func(r *rig) { r.list.Replacements = []admin.Replacement{{Old: "n3", Step: admin.StepInvited}} },
		"different versions":  func(r *rig) { r.list.Nodes = []admin.Node{{Program: "1"}, {Program: "2"}} },
		"upgrade finish":      func(r *rig) { r.list.Upgrade.CanGoBack = true },
		"backup job":          func(r *rig) { r.backingUp = true },
	} {
		withRig(t, func(t *testing.T, r *rig) {
			fault(r)
			_, err := r.node("n1").Start(t.Context(), admin.DrillRequest{})
			if !errors.Is(err, store.ErrConflict) || !strings.Contains(err.Error(), want) || r.drills().Running != nil {
				t.Errorf("want %q, got %v", want, err)
			}
		})
	}
}

func TestHealthIsCheckedAgainBeforeTheKill(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.onSurvey = func(report *health.Report) { report.Nodes[2].Slow = report.Drills.Running != nil }
		if d := r.result(r.start(admin.DrillRequest{}).ID); d.Result != health.DrillRefused || r.killed() != 0 {
			t.Errorf("%+v, %d kills", d, r.killed())
		}
	})
}

func TestDeadCoordinatorIsCleanedUpAfter(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		withRig(t, func(t *testing.T, r *rig) {
			d := r.start(admin.DrillRequest{})
			r.await("the kill", func() bool { return r.killed() == 1 })
			if r.halt(d.Coordinator); restarts {
				r.boot(d.Coordinator)
			}
			if d = r.result(d.ID); d.Result != health.DrillInterrupted || !strings.Contains(d.Reason.EN, "coordinator n2") || r.killed() != 1 {
				t.Errorf("%+v, %d kills", d, r.killed())
			}
		})
	}
}

func TestClientThatLeavesAfterTheKillIsRecorded(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		d := r.start(admin.DrillRequest{Attended: true})
		r.await("the kill", func() bool {
			_, err := r.node("n3").Show(t.Context(), admin.DrillQuery{Attending: d.ID})
			return err == nil && r.killed() == 1
		})
		if d = r.result(d.ID); d.Result != health.DrillInterrupted || d.Acknowledged == 0 || d.ReturnMs == 0 {
			t.Errorf("%+v", d)
		}
	})
}

func TestAlertsExpectOnlyThePlannedFailure(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.staysDown = true
		r.start(admin.DrillRequest{})
		r.await("the kill", func() bool { return r.killed() == 1 })
		alarms := func(at time.Time, edit func(*health.Report)) int {
			report := r.survey(t.Context())
			report.At = at
			edit(&report)
			return len(health.Problems(report.ForAlerts().Findings))
		}
		nothing := func(*health.Report) {}
		planned, overdue := alarms(time.Now(), nothing), alarms(time.Now().Add(time.Hour), nothing)
		second := alarms(time.Now(), func(r *health.Report) { r.Nodes[2].Reached = false })
		if planned != 0 || overdue == 0 || second == 0 {
			t.Errorf("alarms: %d as planned, %d when overdue, %d with a second node down", planned, overdue, second)
		}
	})
}

func TestSampleComesFromTheNodeThatSeesTheBackup(t *testing.T) {
	for mismatched, want := range []string{health.DrillPassed, health.DrillFailed} {
		withRig(t, func(t *testing.T, r *rig) {
			r.sample = func(node string) (health.DrillSample, error) {
				if node != "n3" {
					return health.DrillSample{}, store.ErrUnavailable
				}
				return health.DrillSample{Compared: 9, Deleted: 2, Mismatched: mismatched}, nil
			}
			if d := r.result(r.start(admin.DrillRequest{Restore: true}).ID); d.Result != want || d.Backup == nil || d.Backup.Compared != 9 {
				t.Errorf("%+v", d)
			}
		})
	}
}

func TestScheduleRunsEachTimeOnce(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) { // which begins at midnight
		r.set("site.time_zone", "UTC")
		r.set("drill.schedule", "00:02, 00:04")
		task.Sleep(t.Context(), time.Minute)
		if all := r.drills(); all.Last != nil || all.Next.Minute() != 2 {
			t.Fatalf("before its time: %+v", all)
		}
		task.Sleep(t.Context(), 2*time.Minute)
		if d := r.drills().Last; d == nil || d.Result != health.DrillPassed || !d.Scheduled || r.killed() != 1 {
			t.Fatalf("%+v, %d kills", d, r.killed())
		}
		r.halt("n2")
		task.Sleep(t.Context(), 2*time.Minute)
		r.boot("n2")
		task.Sleep(t.Context(), time.Minute)
		if d := r.drills().Last; d.Result != health.DrillRefused || r.killed() != 1 || r.finding("drill.skipped").Code == "" {
			t.Errorf("%+v, %d kills", d, r.killed())
		}
	})
}

func TestMissedTimeIsNotMadeUpFor(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.set("drill.schedule", "every 1h")
		task.Sleep(t.Context(), 5*time.Second)
		for _, name := range nodeNames {
			r.halt(name)
		}
		task.Sleep(t.Context(), 3*time.Hour)
		for _, name := range nodeNames {
			r.boot(name)
		}
		task.Sleep(t.Context(), time.Minute)
		if d := r.drills().Last; d == nil || d.Result != health.DrillRefused || r.killed() != 0 {
			t.Errorf("%+v, %d kills", d, r.killed())
		}
	})
}

func FuzzIdentify(f *testing.F) {
	f.Add(append([]byte("Received: x\r\n"), probe(2).message("d")...))
	f.Add([]byte("\r\nSubject: Failover drill probe -4\r\n"))
	f.Fuzz(func(t *testing.T, stored []byte) {
		if p, intact := identify(stored, "d"); intact && !bytes.HasSuffix(stored, p.message("d")) {
			t.Errorf("%q passes as probe %d", stored, p)
		}
	})
}

// Nodes of different versions compare a probe's bytes.
func TestProbeIsValidAndStable(t *testing.T) {
	raw := string(probe(1).message("d"))
	if want := "Subject: Failover drill probe 1\r\nMessage-ID: <1.d@%[1]s>\r\nFrom: <probe@%[1]s>\r\nDate: Thu, 1 Jan 2026 00:00:00 +0000\r\n\r\n"; !strings.HasPrefix(raw, fmt.Sprintf(want, smtpd.ProbeDomain)) {
		t.Errorf("the header changed: %.200q", raw)
	}
	composetest.Check(t, raw)
}
