package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	// pointsFile, in the data directory, holds the recovery points that a node knows.
	pointsFile    = "recovery-points.json"
	maxPointsFile = 1 << 20
)

// savedPoints is the content of pointsFile.
type savedPoints struct {
	Self    store.ServerID                `json:"self"`
	Written time.Time                     `json:"written"`
	Points  map[store.ServerID]savedPoint `json:"points"`
	// Through is set on a replica: the bodies of all emails up to it are durable.
	Through store.EmailID `json:"through,omitempty"`
}

type savedPoint struct {
	Index uint64    `json:"index"`
	Time  time.Time `json:"time"`
}

// ReadRecoveryPoint returns the recovery point of the replica whose data directory is dataDir. The
// node need not be running. The entries up to Index may be in its Raft log and not yet in its state.
func ReadRecoveryPoint(dataDir string) (RecoveryPoint, error) {
	saved, err := readPoints(durable.OS, dataDir)
	now := time.Now()
	return saved.known(now)[saved.Self].at(now), err
}

// ReadBodiesThrough returns the email id up to which the replica in dataDir has stored all bodies.
func ReadBodiesThrough(dataDir string, self store.ServerID) (store.EmailID, error) {
	saved, err := readPoints(durable.OS, dataDir)
	if saved.Self != self {
		return 0, err
	}
	return saved.Through, err
}

func readPoints(disk durable.Disk, dataDir string) (s savedPoints, err error) {
	path := filepath.Join(dataDir, pointsFile)
	raw, err := disk.ReadFile(path, maxPointsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &s)
	}
	if err != nil {
		return savedPoints{}, fmt.Errorf("read %s: %w", path, err)
	}
	return s, nil
}

// known returns the points. If the clock was set back, they keep the age that they had when written.
func (s savedPoints) known(now time.Time) map[store.ServerID]knownPoint {
	setBack := max(s.Written.Sub(now), 0)
	known := map[store.ServerID]knownPoint{}
	for id, p := range s.Points {
		known[id] = knownPoint{RecoveryPoint: RecoveryPoint{Index: p.Index, Time: p.Time.Add(-setBack)}}
	}
	return known
}

// recoveryPoints are the recovery points that this node knows, including its own.
type recoveryPoints struct {
	cfg    *Config
	saving sync.Mutex // held while the file is written; taken before mu

	mu      sync.Mutex
	known   map[store.ServerID]knownPoint // guarded by mu, as the following
	through store.EmailID                 // as in savedPoints
	changed bool                          // since the file was written
}

// load reads the file. Without it, a replica checks all its bodies again and other nodes ask.
func (p *recoveryPoints) load(cfg *Config) {
	p.cfg, p.known = cfg, map[store.ServerID]knownPoint{}
	if cfg.DataDir == "" {
		return
	}
	saved, err := readPoints(durable.Disk{FS: cfg.FS}, cfg.DataDir)
	if err != nil {
		cfg.Logger.Warn("failed to read the saved recovery points; they will be measured again", "err", err)
	}
	if saved.Self == cfg.Self { // after a promotion or recovery, the file describes another cluster
		p.known, p.through = saved.known(cfg.Now()), saved.Through
	}
}

func (p *recoveryPoints) get(id store.ServerID) knownPoint {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.known[id]
}

func (p *recoveryPoints) durableThrough() store.EmailID {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.through
}

// update changes a point in memory.
func (p *recoveryPoints) update(id store.ServerID, change func(*knownPoint)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	k := p.known[id]
	before := k.Time
	change(&k)
	p.known[id], p.changed = k, p.changed || !k.Time.Equal(before)
}

// advance moves this replica's own point to a mark, if there is one. The file is written first, so
// that an index is never reported that a power loss could take back.
func (p *recoveryPoints) advance(through store.EmailID, reached *mark) error {
	p.saving.Lock()
	defer p.saving.Unlock()
	p.mu.Lock()
	known, moved := maps.Clone(p.known), through != p.through
	p.mu.Unlock()
	own := known[p.cfg.Self]
	if reached != nil {
		moved = moved || reached.index > own.Index
		// After a power loss, the state may be behind the saved index until the log is applied again.
		own.Index, own.Time, own.measured = max(own.Index, reached.index), reached.time, true
		known[p.cfg.Self] = own
	}
	if moved {
		if err := p.write(known, through); err != nil {
			return err
		}
	}
	p.update(p.cfg.Self, func(k *knownPoint) {
		p.through = through
		k.Index, k.Time, k.measured = own.Index, own.Time, own.measured
	})
	return nil
}

// saveChanges writes the file if a point has changed.
func (p *recoveryPoints) saveChanges() error {
	p.saving.Lock()
	defer p.saving.Unlock()
	p.mu.Lock()
	known, through, changed := maps.Clone(p.known), p.through, p.changed
	p.changed = false
	p.mu.Unlock()
	if !changed {
		return nil
	}
	return p.write(known, through)
}

func (p *recoveryPoints) write(known map[store.ServerID]knownPoint, through store.EmailID) error {
	if p.cfg.DataDir == "" {
		return nil
	}
	now := p.cfg.Now()
	s := savedPoints{Self: p.cfg.Self, Written: now.UTC(), Points: map[store.ServerID]savedPoint{}, Through: through}
	for id, k := range known {
		if point := k.at(now); !point.Copying {
			s.Points[id] = savedPoint{point.Index, point.Time.UTC()}
		}
	}
	raw, err := json.Marshal(s)
	if err == nil {
		err = durable.Disk{FS: p.cfg.FS}.WriteFile(filepath.Join(p.cfg.DataDir, pointsFile), raw, 0o600)
	}
	if err != nil {
		return fmt.Errorf("save the recovery point: %w", err)
	}
	return nil
}
