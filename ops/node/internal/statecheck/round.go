package statecheck

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

var (
	requests = record.Declare[request](state.HashRequestMemo, record.OfSite, record.Transient)
	// reports has one record for each node, under its id. Those of removed nodes expire.
	reports = record.Declare[report]("replica-hash", record.OfSite, record.Transient).Expiring(90 * 24 * time.Hour)
)

// Tables lists the tables of this package.
var Tables = record.Tables{requests, reports}

// request begins a round: every node hashes its state as of the command that writes it.
type request struct {
	ID      string    `json:"id"`
	Cluster string    `json:"cluster"` // a restore or a recovery changes the cluster's id
	At      time.Time `json:"at"`
	Voters  []string  `json:"voters"`
	Urgent  bool      `json:"urgent,omitempty"` // somebody waits, so the nodes hash at full speed
	// Before is the outcome of the earlier rounds, which holds until this one has its own.
	Before health.Comparison `json:"before"`
}

// report is one node's answer.
type report struct {
	Round string `json:"round"`
	Index uint64 `json:"index,omitempty"`
	Hash  string `json:"hash,omitempty"` // "": the node has missed the round, for example by a restart
}

// round is the latest request with its answers. Every node draws the same conclusions from it.
type round struct {
	request
	hashes map[string]string // by node id
	names  map[string]string // by node id; without nodes that were removed
}

func readRound(v *state.View) (r round, err error) {
	cluster, err := v.Cluster()
	if err != nil {
		return r, err
	}
	row, err := requests.Get(v, record.Site, "")
	if err != nil || !row.Exists() || row.Value.Cluster != cluster.ClusterId {
		return r, err
	}
	r = round{row.Value, map[string]string{}, map[string]string{}}
	servers, err := v.EverServers()
	if err != nil {
		return r, err
	}
	for _, s := range servers {
		if !s.Removed {
			r.names[s.Id] = cmp.Or(s.Name, s.Id)
		}
	}
	r.Voters = slices.DeleteFunc(r.Voters, func(id string) bool { return r.names[id] == "" })
	return r, reports.Each(v, record.Site, "", func(answer record.Row[report]) bool {
		if answer.Value.Round == r.ID && r.names[answer.Key] != "" {
			r.hashes[answer.Key] = answer.Value.Hash
		}
		return true
	})
}

// majority returns the hash that most voters have reported, or "", and those voters.
func (r round) majority() (hash string, voters []string) {
	for _, id := range r.Voters {
		hash = r.hashes[id]
		same := slices.DeleteFunc(slices.Clone(r.Voters), func(other string) bool { return r.hashes[other] != hash })
		if hash != "" && len(same) > len(r.Voters)/2 {
			return hash, same
		}
	}
	return "", nil
}

// pending returns the voters that have not answered.
func (r round) pending() []string {
	return slices.DeleteFunc(slices.Clone(r.Voters), func(id string) bool { _, answered := r.hashes[id]; return answered })
}

// missed reports whether a voter has said that it cannot answer.
func (r round) missed() bool {
	return slices.ContainsFunc(r.Voters, func(id string) bool { hash, answered := r.hashes[id]; return answered && hash == "" })
}

func (r round) agreed() bool {
	_, voters := r.majority()
	return len(voters) > 0 && len(voters) == len(r.Voters) && len(r.differing()) == 0
}

// differing returns the names for health.Comparison.Differ.
func (r round) differing() (names []string) {
	majority, _ := r.majority()
	distinct := map[string]bool{}
	for id, hash := range r.hashes {
		if hash != "" && hash != majority {
			names, distinct[hash] = append(names, r.names[id]), true
		}
	}
	if majority == "" && len(distinct) < 2 {
		return nil // too few have answered
	}
	slices.Sort(names)
	return names
}

func (r round) comparison() health.Comparison {
	if r.agreed() {
		return health.Comparison{Agreed: r.At, Since: r.At}
	}
	c := r.Before
	if differ := r.differing(); len(differ) > 0 {
		majority, _ := r.majority()
		c.Differ, c.NoMajority = differ, majority == ""
	}
	return c
}

// olderNode returns the name of a voter whose version takes no part in rounds, or "".
func olderNode(v *state.View, voters []string) string {
	for _, id := range voters {
		if s, err := v.Server(store.ServerID(id)); err == nil && s.MaxVersion < store.FormatWorkLimits {
			return cmp.Or(s.Name, id)
		}
	}
	return ""
}
