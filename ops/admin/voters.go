package admin

import (
	"slices"

	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
)

// Is reports whether the member has a role.
func (m Member) Is(role store.Role) bool { return health.Node{Role: m.Role}.Is(role) }

// Voters counts the members that vote.
func (s Status) Voters() (n int) {
	for _, m := range s.Members {
		if m.Voter {
			n++
		}
	}
	return n
}

// VotersDown names the members that vote and are known not to answer.
func (s Status) VotersDown() (names []string) {
	for _, m := range s.Members {
		if m.Voter && (m.Unreachable != "" || m.State == "dead" || m.State == "left") {
			names = append(names, m.Name)
		}
	}
	return names
}

// ReplicasComplete reports whether every off-site replica is known to have a recovery point.
func (s Status) ReplicasComplete() bool {
	return !slices.ContainsFunc(s.Members, func(m Member) bool { return m.Is(store.RoleReplica) && m.RecoveryPointSeconds == nil })
}
