package offline

import (
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup/jobs"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/node/internal/outside"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Remains describes what a restored or recovered cluster has inherited from the former cluster,
// as far as an administrator must act on it.
type Remains struct {
	Format          uint32   `json:"format"`
	HeldMessages    int      `json:"held_messages"`
	HeldRecipients  int      `json:"held_recipients"`
	BackupTarget    string   `json:"paused_backup_target"` // "" if there were no scheduled backups
	BackupEncrypted bool     `json:"paused_backup_encrypted"`
	Nodes           []string `json:"former_nodes"`
	FrontEnds       []string `json:"former_frontends"`
	TierLocation    string   `json:"read_only_tier,omitempty"` // the former cluster's object store

	PausedJobs []admin.PausedJob `json:"paused_jobs"`
}

// readPaused needs the state with which the new cluster starts.
func (r *Remains) readPaused(v *state.View) { r.PausedJobs = outside.Paused(v, outside.Jobs()) }

// readNodes needs the state of the former cluster, because the new one has forgotten its members.
func (r *Remains) readNodes(v *state.View) error {
	servers, err := v.Servers()
	r.Nodes = []string{}
	for _, s := range servers {
		r.Nodes = append(r.Nodes, s.Name)
	}
	slices.Sort(r.Nodes)
	return err
}

// read fills in everything except Nodes and PausedJobs from the state of the new cluster.
func (r *Remains) read(v *state.View) error {
	record, err := v.Cluster()
	if err != nil {
		return err
	}
	r.Format = record.Version
	if r.BackupTarget, r.BackupEncrypted, err = jobs.TargetIn(v); err != nil {
		return err
	}
	tier, err := v.Tier()
	if err != nil {
		return err
	}
	if !tier.Target.GetRecalling() {
		r.TierLocation = tier.Target.GetLocation()
	}
	fronts, err := gateway.RegisteredNames(v)
	if err != nil {
		return err
	}
	r.FrontEnds = append([]string{}, fronts...)
	var last uint64
	return v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool {
		if state.HeldByRestore(e) {
			if r.HeldRecipients++; e.Message != last {
				r.HeldMessages, last = r.HeldMessages+1, e.Message
			}
		}
		return true
	})
}

// Remains describes the new cluster after Run has succeeded.
func (r *Recovery) Remains() Remains { return r.remains }
