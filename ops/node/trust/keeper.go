package trust

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
)

// Method is the call by which a node is asked how far it is.
const Method = "node/trust"

const (
	renewAfter   = 90 * 24 * time.Hour
	lookEvery    = time.Second
	roundTimeout = 15 * time.Second
	// failuresToTell rounds outlast an election, and the wait of a new node for its keys.
	failuresToTell = 10
)

// Config is what a Keeper needs. There are no defaults.
type Config struct {
	ID          cluster.ServerID
	DataDir     string
	Credentials identity.Credentials // with which Port was opened
	Port        *transport.Port
	Store       seal.Store
	Sealer      *seal.Sealer
	Call        func(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error)
	IsLeader    func() bool
	OnSigner    func(*transport.CA) // is told the CA of this node's certificate, at first and when it is another
	Now         func() time.Time
	Logger      *slog.Logger
}

// Keeper renews this node's certificate, and takes its part in rotations of the CA.
type Keeper struct {
	cfg    Config
	held   identity.Credentials // what the port uses; Run's alone
	signer [32]byte             // the pin of which OnSigner was told; Run's alone

	mu       sync.Mutex
	progress progress         // guarded by mu
	failures int              // rounds in a row with trouble; guarded by mu
	waiting  []health.Finding // of the nodes for which this one waits as the leader; guarded by mu
}

// progress is the answer to Method.
type progress struct {
	Revision uint64    `json:"revision"` // of the record that the node's files and port fit
	Renews   time.Time `json:"renews,omitzero"`
	Trouble  string    `json:"trouble,omitempty"`
}

// New makes a keeper. It changes nothing before Run.
func New(cfg Config) *Keeper {
	c := cfg.Credentials
	return &Keeper{cfg: cfg, held: identity.Credentials{Cert: c.Cert, Key: c.Key, CA: c.CA}}
}

// Authority reads the CA that signs, and the certificates of all that a node must trust. store.ErrNotFound, seal.ErrNoKey: it is not known here yet.
func (k *Keeper) Authority() (signer *transport.CA, roots []byte, err error) {
	s, err := k.read()
	return s.signer, s.roots, err
}

// Answer serves Method.
func (k *Keeper) Answer(context.Context, cluster.ServerID, []byte) ([]byte, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return json.Marshal(k.progress)
}

// Run works until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	for {
		k.round(ctx)
		if !task.Tick(ctx, lookEvery) {
			return nil
		}
	}
}

func (k *Keeper) round(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	if err := k.follow(ctx); err != nil && !errors.Is(err, store.ErrNotFound) { // a cluster that is being founded has no CA yet
		k.mu.Lock()
		k.progress.Trouble = err.Error()
		k.failures++
		k.mu.Unlock()
	}
	waiting, err := k.lead(ctx)
	if err != nil {
		k.cfg.Logger.Debug("failed to continue the CA rotation", "pkg", "trust", "err", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.waiting = waiting
}

// follow makes this node fit the record.
func (k *Keeper) follow(ctx context.Context) error {
	s, err := k.read()
	if err != nil {
		return err
	}
	leaf, err := transport.ParseCertificate(k.held.Cert)
	if err != nil {
		return err
	}
	if s.version >= store.FormatMaintenance && (k.due(leaf, s.signer) || !bytes.Equal(k.held.CA, s.roots) || identity.Replacing(k.cfg.DataDir)) {
		// After a crash the state may be older than the files, and a step back could cut this node off.
		if s, err = k.readLatest(ctx); err != nil {
			return err
		}
		if leaf, err = k.adopt(s, leaf); err != nil {
			return err
		}
	}
	if pin := s.signer.Pin(); pin != k.signer {
		k.signer = pin
		k.cfg.OnSigner(s.signer)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.failures = 0
	k.progress = progress{Revision: s.revision, Renews: leaf.NotBefore.Add(renewAfter)}
	return nil
}

// due tells whether a certificate is of another CA, old, or of a time when the clock was ahead.
func (k *Keeper) due(leaf *x509.Certificate, signer *transport.CA) bool {
	return !signer.Issued(leaf) || signer.Clamp(k.cfg.Now()).Sub(leaf.NotBefore).Abs() >= renewAfter
}

// adopt takes a snapshot's roots into use, with a new key if that is due, and returns the certificate that the node shows from now on.
func (k *Keeper) adopt(s snapshot, leaf *x509.Certificate) (*x509.Certificate, error) {
	next, renew := k.held, k.due(leaf, s.signer)
	next.CA = s.roots
	if renew {
		key, request, err := transport.NewKey()
		if err != nil {
			return nil, err
		}
		next.Key = key
		if next.Cert, err = s.signer.SignNodeAt(request, string(k.cfg.ID), k.cfg.Now()); err != nil {
			return nil, err
		}
	}
	if err := next.Replace(k.cfg.DataDir); err != nil {
		return nil, fmt.Errorf("save the node's certificate: %w", err)
	}
	if err := k.cfg.Port.Use(next.Cert, next.Key, next.CA); err != nil {
		return nil, err
	}
	k.held = next
	if renew {
		k.cfg.Logger.Info("replaced this node's key and certificate for cluster connections", "pkg", "trust")
	}
	return transport.ParseCertificate(next.Cert)
}
