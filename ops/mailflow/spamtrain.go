package mailflow

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/adminapi"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/filter/learn"
	"github.com/quorumail/quorumail/queue/filter/rspamd"
	"github.com/quorumail/quorumail/queue/filter/spamd"
	"github.com/quorumail/quorumail/store"
)

// trainer passes the messages that users classified to rspamd and spamd. Each node trains the
// scanners on its own machine, and the leader trains the shared ones.
type trainer struct {
	cfg    *Config
	lookup config.Lookup
	site   *learn.Site

	mu       sync.Mutex
	failures map[string]trainingFailure // by learner; only train replaces it
}

type trainingFailure struct {
	at  time.Time
	err error
}

// retryTrainingAfter is the pause after a scanner failed to learn.
const retryTrainingAfter = 10 * time.Second

func (t *trainer) train(ctx context.Context) {
	failures := map[string]trainingFailure{}
	for name, learner := range t.learners() {
		if SpamTraining.CheckLocal(t.cfg.Replica) != nil {
			break
		}
		if f := t.failures[name]; time.Since(f.at) < retryTrainingAfter {
			failures[name] = f
		} else if err := t.site.Teach(ctx, name, learner); err != nil {
			failures[name] = trainingFailure{time.Now(), err}
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failures = failures
}

// learners returns the scanners that this node trains. Their names are stored, and identify the same
// scanner on every node.
func (t *trainer) learners() map[string]learn.Learner {
	learners := map[string]learn.Learner{}
	add := func(program, address string, l learn.Learner) {
		if onThisMachine(address) {
			learners[program+" at "+address+" beside "+t.cfg.Node.Name] = l
		} else if t.cfg.Cluster.IsLeader() {
			learners[program+" at "+address] = l
		}
	}
	for _, address := range config.SpamRspamdController.From(t.lookup) {
		add("rspamd", address, func(ctx context.Context, spam bool, message []byte) error {
			return t.withController(address, func(c rspamd.Controller) error { return c.Learn(ctx, spam, message) })
		})
	}
	if config.SpamTeachSpamd.From(t.lookup) {
		for _, c := range config.ChecksSpamd.From(t.lookup) {
			for _, address := range c.Addresses {
				add("spamd", address, spamd.New([]string{address}).Learn)
			}
		}
	}
	return learners
}

func onThisMachine(address string) bool {
	a, err := netip.ParseAddrPort(address)
	return err == nil && a.Addr().IsLoopback() || strings.HasPrefix(address, "/") || strings.HasPrefix(address, "localhost:")
}

// withController calls f with the stored password, if there is one.
func (t *trainer) withController(address string, f func(rspamd.Controller) error) error {
	v := t.cfg.Replica.View()
	password, err := v.Secret(adminapi.RspamdSecret)
	v.Close()
	if err == nil {
		password, err = t.cfg.Sealer.Open(adminapi.RspamdSecret, password)
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return fmt.Errorf("decrypt the controller's password (quorumail spam rspamd-password): %w", err)
	}
	if err = f(rspamd.Controller{Address: address, Password: string(password)}); errors.Is(err, rspamd.ErrPassword) {
		return fmt.Errorf("%w (quorumail spam rspamd-password)", err)
	}
	return err
}

func (t *trainer) tryControllers(ctx context.Context, addresses []string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for _, address := range addresses {
		if err := t.withController(address, func(c rspamd.Controller) error { return c.Probe(ctx) }); err != nil {
			return fmt.Errorf("test the rspamd controller at %s: %w", address, err)
		}
	}
	return nil
}

func (t *trainer) warnings() (out []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for name, f := range t.failures {
		out = append(out, i18n.Stored("mailflow.training-failed", "failed to train %s with the messages that users moved into or out of Junk; training will be retried: %v", name, f.err))
	}
	slices.Sort(out)
	return out
}
