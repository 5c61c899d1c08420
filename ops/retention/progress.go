package retention

import (
	"errors"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const day = 24 * time.Hour

// pass is one walk over all accounts.
type pass struct {
	admin.RetentionPass
	Tick     uint64          `json:"tick"`     // replicated time at its start
	Revision uint64          `json:"revision"` // a rule with a higher revision was saved after its start
	Next     store.AccountID `json:"next"`     // the account at which it continues
}

// progress is the state of the job. It is written together with the first rule.
type progress struct {
	// Cluster is the identity of the cluster in which the rules were confirmed. A restore or a recovery
	// changes it, which pauses the job: whoever restores an old backup wants the old mail.
	Cluster string `json:"cluster"`
	AgeClock

	Running *pass `json:"running,omitempty"`
	Last    pass  `json:"last"` // the last complete one
}

var progressTable = record.Declare[progress]("retention-progress", record.OfSite, record.Transient)

func readProgress(v *state.View) (record.Row[progress], *storepb.ClusterRecord, error) {
	row, rowErr := progressTable.Get(v, record.Site, "")
	cluster, err := v.Cluster()
	return row, cluster, errors.Join(rowErr, err)
}

// confirm accepts the cluster and the time as they are.
func (p *progress) confirm(cluster *storepb.ClusterRecord, now time.Time) {
	p.Cluster, p.Clock, p.Tick = cluster.ClusterId, now, cluster.TicksMs
}

func (p *progress) isPaused(cluster *storepb.ClusterRecord) bool {
	return p.Cluster != cluster.ClusterId
}
