package seal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// IDSecret names the id of the cluster's key in the replicated state: what a node has under another id is not the cluster's.
	IDSecret = "secrets.id"
	// Method is the call by which a member that lacks the key gets it from one that has it.
	Method = "node/secrets-key"

	retryEvery  = 2 * time.Second        // for a node that lacks the key
	retrySoon   = 200 * time.Millisecond // while it is not known yet whether it lacks the key
	callTimeout = 5 * time.Second        // of one question
)

// Config is what a Keeper needs. There are no defaults.
type Config struct {
	DataDir string
	Store   Store
	Sealer  *Sealer                   // gets the key
	Others  func() []cluster.ServerID // the other members
	Call    func(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error)
	OnKey   func() // the key is there: what could not be opened before can be now
	Logger  *slog.Logger
}

// Store is the node's copy of the state; *replica.Replica is one.
type Store interface{ record.Store }

// Keeper brings a node the cluster's key, if the file from its founding or its joining is not there: programs of the time before it
// made none.
//
// Invariant: nothing is sealed under a key before the replicated state holds its id, so of several that nodes made at the same time all but
// one can go.
type Keeper struct {
	cfg     Config
	trouble atomic.Pointer[error] // why the key is not there; nil: it is
}

// NewKeeper makes a keeper. It asks nobody before Run.
func NewKeeper(c Config) *Keeper { return &Keeper{cfg: c} }

// Run looks for the key until this node has it, or ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	k.useKnownKey()
	for {
		err := k.agree(ctx)
		if err == nil {
			k.trouble.Store(nil)
			k.cfg.OnKey()
			return nil
		}
		if k.trouble.Swap(&err) == nil {
			k.cfg.Logger.Info("waiting for the cluster's encryption key", "pkg", "seal", "err", err)
		}
		again := retryEvery
		if !errors.Is(err, ErrNoKey) { // the cluster begins to work, as after a loss of power
			again = retrySoon
		}
		if !task.Sleep(ctx, again) {
			return nil
		}
	}
}

// useKnownKey uses the file's key if this node's state already names it. A node that starts without
// a quorum needs the key to send alerts: for the webhook URL, a relay host's password and DKIM.
func (k *Keeper) useKnownKey() {
	mine, _ := ReadFile(k.cfg.DataDir) // agree reports errors
	v := k.cfg.Store.View()
	id, err := v.Secret(IDSecret)
	known := err == nil && mine != nil && bytes.Equal(mine.id[:], id)
	v.Close()
	if known {
		k.cfg.Sealer.Use(mine)
		k.cfg.OnKey()
	}
}

// Await returns when it is known whether this node has the key, or ctx ends: before that, mail that is due could not be signed, and would be put off.
func (k *Keeper) Await(ctx context.Context) {
	for !k.cfg.Sealer.HasKey() && k.Warning() == "" && task.Sleep(ctx, retrySoon/4) {
	}
}

// agree takes the file's key into use if it is the cluster's, or gets the one that is. Without any in the whole cluster it makes one.
func (k *Keeper) agree(ctx context.Context) error {
	mine, err := ReadFile(k.cfg.DataDir)
	if err != nil {
		return err
	}
	id, err := k.clusterID(ctx)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return k.propose(ctx, mine)
	case err != nil:
		return err
	case mine != nil && bytes.Equal(mine.id[:], id):
		k.cfg.Sealer.Use(mine)
		return nil
	}
	return k.fetch(ctx, id)
}

// clusterID is the id of the key that the cluster has agreed on.
func (k *Keeper) clusterID(ctx context.Context) ([]byte, error) {
	if err := record.BarrierWithin(ctx, callTimeout, k.cfg.Store); err != nil {
		return nil, fmt.Errorf("read the ID of the cluster's encryption key: %w", err)
	}
	v := k.cfg.Store.View()
	defer v.Close()
	id, err := v.Secret(IDSecret)
	return bytes.Clone(id), err
}

// propose offers this node's key, made if need be, as the cluster's. Which one counts is found out the next time.
func (k *Keeper) propose(ctx context.Context, mine *Key) error {
	if mine == nil {
		if err := MakeFile(k.cfg.DataDir); err != nil {
			return err
		}
		var err error
		if mine, err = ReadFile(k.cfg.DataDir); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, err := k.cfg.Store.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_PutSecret{PutSecret: &storepb.PutSecret{Name: IDSecret, Value: mine.id[:], Create: true}}
	})
	switch {
	case err == nil:
		k.cfg.Sealer.Use(mine)
		return nil
	case errors.Is(err, store.ErrExists):
		return fmt.Errorf("another node registered its key first: %w", err)
	}
	return fmt.Errorf("store the ID of the cluster's encryption key: %w", err)
}

// fetch asks the other nodes for the key with an id.
func (k *Keeper) fetch(ctx context.Context, id []byte) error {
	var errs []error
	for _, other := range k.cfg.Others() {
		raw, err := k.ask(ctx, other)
		if err != nil {
			errs = append(errs, fmt.Errorf("node %s: %w", other, err))
			continue
		}
		got, err := ParseKey(raw)
		if err != nil || !bytes.Equal(got.id[:], id) {
			errs = append(errs, fmt.Errorf("node %s has a different key (%v)", other, err))
			continue
		}
		if err := WriteFile(k.cfg.DataDir, raw); err != nil {
			return err
		}
		k.cfg.Sealer.Use(got)
		k.cfg.Logger.Info("received the cluster's encryption key from another node", "pkg", "seal", "node", other)
		return nil
	}
	return fmt.Errorf("%w (key ID %x) and no other node can supply it, so DKIM keys and relay host passwords cannot be used here; copy the file into the data directory from a node that has it or from your backup: %w",
		ErrNoKey, id, errors.Join(errs...))
}

func (k *Keeper) ask(ctx context.Context, other cluster.ServerID) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return k.cfg.Call(ctx, other, Method, nil)
}

// Answer gives the key to another member, who has shown a certificate of the cluster's.
func (k *Keeper) Answer(_ context.Context, from cluster.ServerID, _ []byte) ([]byte, error) {
	key, err := k.cfg.Sealer.loaded()
	if err != nil {
		return nil, err
	}
	k.cfg.Logger.Info("sending the cluster's encryption key to another node", "pkg", "seal", "node", from)
	return key.raw, nil
}

// Warning is what an administrator must know of the key; "" when it is there.
func (k *Keeper) Warning() string {
	if err := k.trouble.Load(); err != nil && errors.Is(*err, ErrNoKey) { // the rest passes, or others tell of it
		return (*err).Error()
	}
	return ""
}
