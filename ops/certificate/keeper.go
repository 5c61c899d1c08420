package certificate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
)

const (
	lookEvery = time.Second // so soon a changed setting counts
	tellEvery = 24 * time.Hour
	soon      = 14 * 24 * time.Hour // a certificate that runs out within it is warned of; one of a short life in its last fifth
)

// Config says which certificate it is. Every field but the files and ACME is required.
type Config struct {
	Node      string // this node's name, for warnings
	Cert, Key string // PEM files; both "": the cluster's authority signs one
	ACME      ACME   // comes before the cluster's authority, and after files; nil: there is none
	// Uploaded reports whether ACME answers with a certificate that an administrator uploaded. It may be nil.
	Uploaded func() bool

	DataDir   string                          // where that one lies, and ca.pem
	Names     func() []string                 // for which it shall be: host names and IP addresses, the first in its subject
	Authority func() (*transport.CA, error)   // the cluster's; store.ErrNotFound: not known yet
	Await     func(ctx context.Context) error // returns when Authority knows it

	Now    func() time.Time // should be right even where this machine's clock is not
	Logger *slog.Logger
}

// source gives a certificate.
type source interface {
	// look returns the one to show now: that from before, or a new one.
	look(before *tls.Certificate) (*tls.Certificate, error)
	// advice is what to do when it runs out.
	advice() string
}

// Keeper has the certificate. It is safe for concurrent use.
type Keeper struct {
	cfg  Config
	from source

	mu      sync.Mutex
	shown   *tls.Certificate // nil before Open; guarded by mu
	trouble string           // why there is no newer one, as the log was told; guarded by mu
}

// New makes a Keeper that has nothing yet.
func New(cfg Config) *Keeper {
	if cfg.Cert != "" {
		cfg.ACME, cfg.Uploaded = nil, nil
		return &Keeper{cfg: cfg, from: &files{cert: cfg.Cert, key: cfg.Key}}
	}
	return &Keeper{cfg: cfg, from: &own{cfg: cfg}}
}

// Open reads or makes the certificate. It comes before everything else, and waits until the cluster's authority is known, if that is needed.
func (k *Keeper) Open(ctx context.Context) (err error) {
	var shown *tls.Certificate
	if o, ok := k.from.(*own); ok {
		if shown = o.load(); shown == nil {
			err = k.cfg.Await(ctx)
		}
	}
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if shown == nil { // else Get asks whether it is still good: this early the node has not compared its clock with those of others
		shown, err = k.from.look(nil)
	}
	k.shown = shown
	return err
}

// local is the certificate of the files or of the cluster's authority. Where there can be no new one, perhaps because only one of two files was replaced yet,
// it is the one from before.
func (k *Keeper) local() *tls.Certificate {
	k.mu.Lock()
	defer k.mu.Unlock()
	next, err := k.from.look(k.shown)
	switch {
	case err != nil && k.trouble != err.Error():
		k.trouble = err.Error()
		k.cfg.Logger.Error("failed to update the TLS certificate for mail clients; still using the previous certificate", "pkg", "certificate", "err", err)
	case err == nil && next != k.shown:
		k.shown, k.trouble = next, ""
		k.cfg.Logger.Info("using a new TLS certificate for mail clients", "pkg", "certificate", "until", next.Leaf.NotAfter)
	}
	return k.shown
}

// FollowSigner names the cluster's authority. A certificate from a former one is replaced at once.
func (k *Keeper) FollowSigner(ca *transport.CA) {
	o, ok := k.from.(*own)
	if !ok {
		return
	}
	o.signer.Store(ca)
	if leaf := k.leaf(); leaf != nil && o.superseded(leaf) {
		k.local() // it logs what goes wrong, and tries again
	}
}

// Run looks after the certificate until ctx ends, also while no client comes.
func (k *Keeper) Run(ctx context.Context) error {
	for told, at := "", (time.Time{}); task.Tick(ctx, lookEvery); {
		k.local()
		text, now := k.Warning(), k.cfg.Now()
		if text != "" && (text != told || now.Sub(at).Abs() >= tellEvery) {
			k.cfg.Logger.Warn(text, "pkg", "certificate")
			told, at = text, now
		}
	}
	return nil
}

func (k *Keeper) leaf() *x509.Certificate {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.shown == nil {
		return nil
	}
	return k.shown.Leaf
}

// Covers tells whether the certificate is good for a name.
func (k *Keeper) Covers(host string) bool {
	if k.leaf() == nil {
		return false
	}
	return covers(k.byACME(), host) || covers(k.local(), host) // a name that was just set counts at once
}

// Until is when the certificate runs out; the zero time before there is one.
func (k *Keeper) Until() time.Time {
	if leaf, _ := k.main(); leaf != nil {
		return leaf.NotAfter
	}
	return time.Time{}
}

// Warning is a sentence for an administrator when the certificate has run out or soon will; else "".
func (k *Keeper) Warning() string {
	leaf, advice := k.main()
	if leaf == nil {
		return ""
	}
	left, day := leaf.NotAfter.Sub(k.cfg.Now()), leaf.NotAfter.Local().Format(time.DateOnly)
	switch {
	case left <= 0:
		return fmt.Sprintf("the TLS certificate for mail clients on %s expired on %s, so clients refuse to connect: %s", k.cfg.Node, day, advice)
	case left < min(soon, leaf.NotAfter.Sub(leaf.NotBefore)/5):
		return fmt.Sprintf("the TLS certificate for mail clients on %s expires on %s: %s", k.cfg.Node, day, advice)
	}
	return ""
}
