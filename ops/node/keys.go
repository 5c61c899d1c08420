package node

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// clusterKeys are the keys that all nodes of a cluster share. The key of the cluster's CA is in the replicated state. The key that seals other secrets is in
// a file on each node (package seal).
type clusterKeys struct {
	*host
	replica *replica.Replica
	sealer  seal.Sealer
	keeper  *seal.Keeper // brings the sealer its key
}

// startKeeper makes the keeper, which gets the key for secrets from another member if this node lacks it. It calls onKey when the key is there.
func (k *clusterKeys) startKeeper(c *cluster.Node, onKey func()) {
	k.keeper = seal.NewKeeper(seal.Config{DataDir: k.cfg.DataDir, Store: k.replica, Sealer: &k.sealer, Logger: k.log, OnKey: onKey, Call: c.Call,
		Others: func() (ids []cluster.ServerID) {
			for _, s := range c.Configuration().Servers {
				if s.ID != k.id.ID {
					ids = append(ids, s.ID)
				}
			}
			return ids
		}})
	c.Handle(seal.Method, k.keeper.Answer)
}

// waitAuthority waits until this node knows the cluster's CA.
func (k *clusterKeys) waitAuthority(ctx context.Context) (*transport.CA, error) {
	for {
		ca, err := k.authority()
		if err == nil || !errors.Is(err, store.ErrNotFound) {
			return ca, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// authority reads the cluster's CA from the replicated state.
func (k *clusterKeys) authority() (*transport.CA, error) {
	v := k.replica.View()
	defer v.Close()
	cert, err := v.Secret(identity.CACertSecret)
	if err != nil {
		return nil, fmt.Errorf("read the cluster's CA: %w", err)
	}
	key, err := v.Secret(identity.CAKeySecret)
	if err != nil {
		return nil, fmt.Errorf("read the cluster's CA: %w", err)
	}
	return transport.ParseCA(cert, key)
}

func (k *clusterKeys) saltKey() ([]byte, error) { return k.derive("quorumail scram salts 1") }

// derive gives a secret for one purpose that is the same at all nodes. It is derived from the key of the cluster's CA, which cannot be computed back from it.
func (k *clusterKeys) derive(purpose string) ([]byte, error) {
	v := k.replica.View()
	defer v.Close()
	key, err := v.Secret(identity.CAKeySecret)
	if err != nil {
		return nil, err
	}
	return hkdf.Key(sha256.New, key, nil, purpose, sha256.Size)
}
