package roster

import (
	"bytes"
	"context"

	"github.com/quorumail/quorumail/cluster/gossip"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store adapts the replica to membership.State and membership.KeyStore.
type Store struct{ *replica.Replica }

// Cluster returns the cluster's record.
func (s Store) Cluster() (*storepb.ClusterRecord, error) {
	v := s.View()
	defer v.Close()
	return v.Cluster()
}

// Servers returns all servers, including removed ones.
func (s Store) Servers() ([]*storepb.Server, error) {
	v := s.View()
	defer v.Close()
	return v.EverServers()
}

// Propose replicates a command.
func (s Store) Propose(ctx context.Context, fill func(*storepb.Command)) error {
	_, err := s.Replica.Propose(ctx, fill)
	return err
}

// Keys returns the gossip keys.
func (s Store) Keys() (gossip.Keys, error) {
	v := s.View()
	defer v.Close()
	raw, err := v.Secret(identity.GossipKeysSecret)
	if err != nil {
		return gossip.Keys{}, err
	}
	return gossip.ParseKeys(bytes.Clone(raw))
}

// SaveKeys stores the gossip keys.
func (s Store) SaveKeys(ctx context.Context, k gossip.Keys, create bool) error {
	raw, err := k.Marshal()
	if err != nil {
		return err
	}
	return s.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_PutSecret{PutSecret: &storepb.PutSecret{Name: identity.GossipKeysSecret, Value: raw, Create: create}}
	})
}
