package statetest

import (
	"crypto/sha256"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// AddMember lets a server join with a role. It votes unless it is a replica.
func (s *Alone) AddMember(id, name string, role store.Role) {
	s.test.Helper()
	hash := sha256.Sum256([]byte(id))
	s.Do(&storepb.Command{Op: &storepb.Command_PutInvite{PutInvite: &storepb.PutInvite{SecretHash: hash[:], ExpiresTick: 1 << 40, Role: uint32(role)}}})
	s.Do(&storepb.Command{Op: &storepb.Command_ConsumeInvite{ConsumeInvite: &storepb.ConsumeInvite{SecretHash: hash[:], Server: id,
		Record: &storepb.Server{Id: id, Name: name, DataIncarnation: []byte(id), MaxVersion: state.CommandVersion}}}})
	servers := append(s.Position().Servers, &storepb.ConfiguredServer{Id: id, Voter: role != store.RoleReplica})
	s.applyNext(state.Entry{Configuration: &storepb.LogPosition{ConfigurationIndex: s.index + 1, Servers: servers}})
}
