package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench/bigstore"
	"github.com/quorumail/quorumail/ops/config"
)

// backup takes a first backup, delivers 1% of new mail, and takes another. Each includes its
// verification. The rate is not limited.
func (s *scaleRun) backup(b *testing.B) {
	p := s.onBoth(b, func(n scaleNode) []float64 {
		target := filepath.Join(n.dir, "backup")
		n.must(os.RemoveAll(target))
		defer os.RemoveAll(target)
		n.must(n.admin(0, "set", admin.SettingRequest{Name: config.BackupRate.Name, Value: "0"}, nil))
		n.must(n.admin(0, "backup.target", admin.BackupPlace{Location: target}, nil))
		defer func() { n.must(n.admin(0, "backup.target", admin.BackupPlace{}, nil)) }()
		first := n.takeBackup("first-backup", target)
		n.deliverMail(int(n.metric("quorumail_blob_bodies")) / 100)
		n.awaitIdle()
		next := n.takeBackup("next-backup", target)
		return []float64{max(first.memoryMiB, next.memoryMiB), 100 * next.addedMiB / first.addedMiB, first.addedMiB, first.seconds, next.seconds}
	})
	s.reportMemory("during backups", p[0])
	s.reportLimit("backup after 1% of new mail, % of the first's bytes", p[1], maxNextBackupPercent)
	s.report("first backup, MiB", p[2])
	s.report("first backup, s", p[3])
	s.report("backup after 1% of new mail, s", p[4])
}

type backupCost struct{ memoryMiB, addedMiB, seconds float64 }

func (n scaleNode) takeBackup(name, target string) (cost backupCost) {
	before, began := n.mibIn(target), time.Now()
	var job admin.BackupJob
	cost.memoryMiB = n.peakMemory(name, func() {
		n.must(n.admin(0, "backup.now", admin.Empty{}, &job))
		for job.Ended.IsZero() && task.Sleep(n.t.Context(), memoryPoll) {
			var all admin.Backups
			n.must(n.admin(0, "backup.list", admin.Empty{}, &all))
			if i := slices.IndexFunc(all.Ended, func(j admin.BackupJob) bool { return j.ID == job.ID }); i >= 0 {
				job = all.Ended[i]
			}
		}
	})
	if job.Error != "" {
		n.t.Fatalf("the backup failed: %s", job.Error)
	}
	cost.addedMiB, cost.seconds = n.mibIn(target)-before, time.Since(began).Seconds()
	return cost
}

func (n scaleNode) mibIn(dir string) float64 {
	size, err := bigstore.FileBytes(dir, "*")
	n.must(err)
	return float64(size) / (1 << 20)
}

// refillTime bounds how long a joining node fetches bodies. That spares the disk a second copy.
const refillTime = time.Minute

// snapshot lets a second node join, and removes it again.
func (s *scaleRun) snapshot(b *testing.B) {
	p := s.onBoth(b, func(n scaleNode) []float64 {
		var cost joinCost
		memory := n.peakMemory("snapshot", func() { cost = n.joinAndRemove() })
		disk, err := bigstore.MeasureDisk(n.dataDir())
		n.must(err)
		return []float64{memory, cost.memoryMiB, cost.snapshotSeconds, n.metric("quorumail_blob_bodies") / cost.snapshotSeconds,
			float64(disk.State) / (1 << 20) / cost.snapshotSeconds, cost.bodies / cost.refillSeconds, cost.bodyMiB / cost.refillSeconds}
	})
	s.reportMemory("while sending a snapshot", p[0])
	s.reportMemory("of the joining node", p[1])
	for i, what := range []string{"snapshot until installed, s", "snapshot, messages/s", "snapshot, MiB of state on disk/s", "refill, compact bodies/s", "refill, MiB/s"} {
		s.report(what, p[2+i])
	}
}

type joinCost struct{ memoryMiB, snapshotSeconds, refillSeconds, bodies, bodyMiB float64 }

func (n scaleNode) joinAndRemove() (cost joinCost) {
	const name = "joiner"
	n.removeMember(name) // of a run that was interrupted
	joiner := n.newLone(name)
	cfg, err := config.Load(joiner.config)
	n.must(err)
	var invite admin.InviteResponse
	n.must(n.admin(0, "invite", admin.InviteRequest{ValidMinutes: 240}, &invite))
	began := time.Now()
	joiner.start("--join", invite.Token)
	// A joiner that has become a voter must run until it is removed, or the node would lose its quorum.
	defer func() { n.removeMember(name); joiner.kill(); n.must(os.RemoveAll(joiner.dir)) }()
	stop := watchBesideCache(n.t, joiner.cmd.Process.Pid, cfg.Listeners.Metrics, func(float64) {})
	defer stop()

	// The joiner opens its listeners when it has installed the snapshot.
	for !answers(cfg.Listeners.Metrics) {
		if len(joiner.done) > 0 || !task.Sleep(n.t.Context(), 100*time.Millisecond) {
			n.t.Fatal("the joining node has ended")
		}
	}
	cost.snapshotSeconds, began = time.Since(began).Seconds(), time.Now()
	fetched := func(metric string) float64 {
		v, err := tryFigure(cfg.Listeners.Metrics, metric)
		n.must(err)
		return v
	}
	for all := n.metric("quorumail_blob_bodies"); cost.bodies < all && time.Since(began) < refillTime; cost.bodies = fetched("quorumail_blob_bodies") {
		task.Sleep(n.t.Context(), memoryPoll)
	}
	cost.refillSeconds, cost.bodyMiB = time.Since(began).Seconds(), fetched("quorumail_blob_live_bytes")/(1<<20)
	cost.memoryMiB = stop()
	return cost
}

func (n scaleNode) removeMember(name string) {
	n.until(name+" is removed", func() bool {
		if _, _, _, found := n.member(0, name); !found {
			return true
		}
		n.must(n.admin(0, "node.remove", admin.RemoveRequest{ID: name, Force: true}, nil))
		return false
	})
}
