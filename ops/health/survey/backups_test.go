package survey

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
)

func TestFailedVerificationOfAManualBackup(t *testing.T) {
	s, now, dir := newSurveyor(t), time.Now(), t.TempDir()
	for _, step := range []struct {
		record health.Backup
		good   bool
	}{
		{health.Backup{Target: dir, Taken: now}, false},
		{health.Backup{Target: dir, Taken: now, Verified: now}, true},
		{health.Backup{Target: t.TempDir(), Failure: "another backup"}, true},
		{health.Backup{Target: dir + "/.", Failure: "a wrong checksum"}, false},
		{health.Backup{Target: dir, Taken: now, Verified: now}, true},
	} {
		if _, err := s.RecordBackup(t.Context(), step.record); err != nil {
			t.Fatal(err)
		}
		r := s.Survey(t.Context(), admin.HealthRequest{})
		failed := false
		for _, f := range r.Findings {
			failed = failed || f.Code == "backup.failed"
		}
		if r.Backups.Verified.Taken.IsZero() == step.good || failed != (step.record.Failure != "" && !step.good) {
			t.Errorf("after %+v: %+v, %+v", step.record, r.Backups, r.Findings)
		}
	}
}
