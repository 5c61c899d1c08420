package preflight

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	// slowSync is more than a healthy spinning disk takes.
	slowSync = 50 * time.Millisecond
	// littleRoom, above limits.min_free_disk, is soon filled by the log alone.
	littleRoom = 2 << 30
)

// Disk looks at the disk on which the data folder is, or will be.
func Disk(cfg *config.Config) []Check { return DiskFor(cfg, store.RoleStore) }

// DiskFor is Disk for a member with the given role.
func DiskFor(cfg *config.Config, role store.Role) []Check {
	judgeSpace := judgeSpace
	if role == store.RoleWitness {
		cfg, judgeSpace = cfg.ForRole(role), judgeWitnessSpace
	}
	checks := checkDisk(cfg, judgeSpace)
	if cfg.BodyDir == "" {
		return checks
	}
	return append(checks, checkBodyDisk(cfg, judgeSpace))
}

// checkBodyDisk reports whether body_dir can be written and has room. A slow disk is expected there.
func checkBodyDisk(cfg *config.Config, judgeSpace func(*config.Config, uint64) Check) Check {
	if !identity.Exists(cfg.DataDir) {
		if err := identity.CheckNewBodyDir(cfg.DataDir, cfg.BodyDir); err != nil {
			return Failed.of("bodies", "%v", err).mend("Give a new or empty directory with --body-dir.")
		}
	}
	bodies := *cfg
	bodies.DataDir = cfg.BodyDir
	checks := checkDisk(&bodies, judgeSpace)
	c := checks[len(checks)-1]
	c.Name, c.Remedy = "bodies", strings.ReplaceAll(c.Remedy, "--data-dir", "--body-dir")
	return c
}

func checkDisk(cfg *config.Config, judgeSpace func(*config.Config, uint64) Check) []Check {
	dir := cfg.DataDir
	for _, err := os.Stat(dir); os.IsNotExist(err); _, err = os.Stat(dir) {
		dir = filepath.Dir(dir)
	}
	free, err := durable.FreeBytes(dir)
	var took time.Duration
	if err == nil {
		took, err = syncTime(dir)
	}
	switch {
	case durable.IsNoSpace(err):
		return []Check{judgeSpace(cfg, 0)}
	case err != nil:
		return []Check{Failed.of("disk", "cannot write to %s: %v", dir, err).mend("Run this command with sudo, or choose another directory with --data-dir.")}
	}
	return []Check{judgeSync(took), judgeSpace(cfg, free)}
}

// syncTime is the median of some small writes, each made durable as an entry of the log is.
func syncTime(dir string) (time.Duration, error) {
	f, err := os.CreateTemp(dir, ".quorumail-probe")
	if err != nil {
		return 0, err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	times := make([]time.Duration, 9)
	for i := range times {
		begin := time.Now()
		if _, err := f.Write(make([]byte, 4096)); err != nil {
			return 0, err
		}
		if err := durable.SyncFile(f); err != nil {
			return 0, err
		}
		times[i] = time.Since(begin)
	}
	slices.Sort(times)
	return times[len(times)/2], nil
}

func judgeSync(took time.Duration) Check {
	c := OK.of("disk", "fsync takes %.1f ms", took.Seconds()*1000)
	if took > slowSync {
		c.Verdict = Warning
		return c.mend("Every message waits that long. Put the data directory on a local SSD (--data-dir).")
	}
	return c
}

func judgeSpace(cfg *config.Config, free uint64) Check {
	c, least := OK.of("space", "%.1f GiB free for %s", float64(free)/(1<<30), cfg.DataDir), uint64(cfg.Limits.MinFreeDiskBytes)
	switch {
	case free < least:
		c.Verdict = Failed
	case free < least+littleRoom:
		c.Verdict = Warning
	default:
		return c
	}
	return c.mend("Every node stores all mail, and stops accepting mail below %d MiB of free space. Free up space, or choose a larger disk with --data-dir.", least>>20)
}

// littleWitnessRoom, above limits.min_free_disk, is filled by a short outage of a store node.
const littleWitnessRoom = 512 << 20

func judgeWitnessSpace(cfg *config.Config, free uint64) Check {
	c, least := judgeSpace(cfg, free), uint64(cfg.Limits.MinFreeDiskBytes)
	if free >= least+littleWitnessRoom {
		c.Verdict, c.Remedy = OK, ""
		return c
	}
	return c.mend("While a store node is down, the witness stores all new mail, and mail is deferred below %d MiB of free space. Free up space, or choose a larger disk with --data-dir.", least>>20)
}

// Ports looks whether the node could listen where it should.
func Ports(cfg *config.Config) (checks []Check) {
	for _, p := range cfg.TryPorts() {
		if p.Forbidden && !p.Dispensable { // the other low ports would only repeat it
			return append(checks, Failed.of("ports", "%s: %s", p.Key, p.Trouble).mend("Run this command with sudo, or choose higher ports with --set."))
		}
		c := Failed.of("ports", "%s: %s", p.Key, p.Trouble).mend("\"ss -ltnup\" shows which process uses the port; --set %s=HOST:PORT sets another address.", p.Key)
		if p.Dispensable {
			c.Verdict, c.Remedy = Warning, "The node will run without this listener. "+c.Remedy
		}
		checks = append(checks, c)
	}
	if checks == nil && cfg.FrontEnd() {
		return []Check{OK.of("ports", "all are free")}
	}
	if checks == nil {
		return []Check{OK.of("ports", "all are free; other nodes will connect to %s", cfg.Cluster.Advertise)}
	}
	return checks
}

// Certificate looks at the one for mail clients, if the configuration names one.
func Certificate(cfg *config.Config) []Check {
	if cfg.TLS.Automatic() {
		return nil
	}
	if _, err := config.ReadKeyPair(cfg.TLS.Cert, cfg.TLS.Key); err != nil {
		return []Check{Failed.of("certificate", "%v", err).mend("Correct tls.cert and tls.key, or omit both for now.")}
	}
	return []Check{OK.of("certificate", "%s matches its key", cfg.TLS.Cert)}
}
