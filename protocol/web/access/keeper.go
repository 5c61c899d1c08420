package access

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Keeper checks logins and keeps what they need. It is safe for concurrent use.
type Keeper struct{ cfg Config }

// Config is what a Keeper stands on. All of it is required.
type Config struct {
	Store     Store
	Directory Directory
	Sealer    Sealer
	TicketKey func() ([]byte, error) // the same at all nodes
	// IdleTime is how long a session lasts without a request, for people who asked to be remembered and for the others.
	IdleTime func(remembered bool) time.Duration
	// Tell lets the owner of an account know what has happened to it. It deals with its failures itself.
	Tell func(context.Context, Login, Event)
	Now  func() time.Time
}

// Store is the node's copy of the state; *replica.Replica is one.
type Store interface {
	Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error)
	ReadBarrier(ctx context.Context) error
	View() *state.View
}

// Directory checks passwords under the throttle that all protocols share. Errors: store.ErrDenied, store.ErrTooMany, store.ErrUnavailable.
type Directory interface {
	// OwnPassword takes the account's own password alone.
	OwnPassword(ctx context.Context, remote netip.Addr, user, password string) (Login, error)
	// ProgramPassword takes what IMAP takes.
	ProgramPassword(ctx context.Context, remote netip.Addr, user, password string) (Login, error)
	// TrySecondFactor calls check, unless it has failed too often for that address.
	TrySecondFactor(remote netip.Addr, address string, check func() error) error
}

// Sealer encrypts secrets before they are replicated; *seal.Sealer is one.
type Sealer interface {
	Seal(name string, secret []byte) ([]byte, error)
	Open(name string, sealed []byte) ([]byte, error)
}

var (
	// ErrExpired is a login that took too long, or whose ticket was used: it has to begin again.
	ErrExpired = errors.New("this step has expired or was done already: begin again")
	// ErrUpgrading is the answer while some node may run a program that knows nothing of sessions and second factors.
	ErrUpgrading = fmt.Errorf("the cluster is being upgraded, until quorumail upgrade finish: %w", store.ErrUnavailable)
)

// since is the version of commands from which every node honours second factors.
const since = 7

// barrierTime is how long a check waits for the cluster.
const barrierTime = 5 * time.Second

// New makes a Keeper.
func New(cfg Config) *Keeper { return &Keeper{cfg} }

// view is the state as the cluster has it now. The caller closes it.
func (k *Keeper) view(ctx context.Context) (*state.View, error) {
	ctx, cancel := context.WithTimeout(ctx, barrierTime)
	defer cancel()
	if err := k.cfg.Store.ReadBarrier(ctx); err != nil {
		return nil, fmt.Errorf("read who may log in: %w: %w", store.ErrUnavailable, err)
	}
	return k.cfg.Store.View(), nil
}

// change has plan fill a command from the state as it is now, and does so again if a memo that the command depends on has changed meanwhile.
func (k *Keeper) change(ctx context.Context, plan func(*state.View, *storepb.ChangeMemos) error) (err error) {
	for range 10 {
		if err = k.changeOnce(ctx, plan); !errors.Is(err, store.ErrConflict) {
			return err
		}
	}
	return fmt.Errorf("%w: %w", store.ErrUnavailable, err)
}

func (k *Keeper) changeOnce(ctx context.Context, plan func(*state.View, *storepb.ChangeMemos) error) error {
	v, err := k.view(ctx)
	if err != nil {
		return err
	}
	defer v.Close()
	cluster, err := v.Cluster()
	if err != nil {
		return err
	}
	if cluster.GetVersion() < since {
		return ErrUpgrading
	}
	if err := CheckSession(ctx, v); err != nil {
		return err
	}
	op := &storepb.ChangeMemos{}
	if err := plan(v, op); err != nil || len(op.Changes) == 0 {
		return err
	}
	_, err = k.cfg.Store.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_ChangeMemos{ChangeMemos: op} })
	return err
}

// denied is a refusal with its reason, which is for the log alone.
func denied(reason string) error { return fmt.Errorf("%s: %w", reason, store.ErrDenied) }
