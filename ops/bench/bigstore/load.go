package bigstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"

	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
)

// Options describe a store.
type Options struct {
	Messages      int           // in all accounts together
	Accounts      int           // besides the two special ones; default 2,000
	ProbeMessages int           // of ProbeAddress; at most half of Messages
	Content       bench.Content // default bench.Compact
	Seed          uint64
	// Progress, if set, is told the number of loaded messages after each run.
	Progress func(loaded int)
}

// DefaultAccounts is the default of Options.Accounts.
const DefaultAccounts = 2000

// LargeMessages returns the number of messages in the INBOX of LargeAddress.
func (o Options) LargeMessages() int { return o.Messages / 20 }

// maxUnindexed bounds how far indexing falls behind, so that it finds the mail in the page cache.
const maxUnindexed = 200_000

// Load adds a generated store to a node. The node must have been stopped cleanly, must be the only
// member of its cluster, and must not have Domain yet. Other nodes can join afterwards.
func Load(ctx context.Context, cfg *config.Config, o Options) (err error) {
	o.Accounts = cmp.Or(o.Accounts, DefaultAccounts)
	if o.Accounts < 0 || o.ProbeMessages < 0 || o.ProbeMessages > o.Messages/2 {
		return store.Errorf(store.ErrInvalid, "cannot generate %d messages for %d accounts with %d in the probe account", o.Messages, o.Accounts, o.ProbeMessages)
	}
	n, err := openNode(ctx, cfg)
	if err != nil {
		return fmt.Errorf("open the node in %s: %w", cfg.DataDir, err)
	}
	defer func() { err = errors.Join(err, n.close()) }()
	folders := planFolders(o)
	if err := n.createAccounts(ctx, folders); err != nil {
		return err
	}
	if err := n.loadAndIndex(ctx, o, planRuns(folders)); err != nil {
		return err
	}
	if err := n.expireLedger(); err != nil {
		return err
	}
	return n.replaceLog(ctx)
}

func (n *node) loadAndIndex(ctx context.Context, o Options, runs []run) (err error) {
	g := &generator{seed: o.Seed, total: o.Messages, spoolDir: n.cfg.DataDir}
	index, err := n.openIndex(g)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer func() { cancel(); wg.Wait(); err = errors.Join(err, index.Close()) }()
	wg.Go(func() { _ = index.Run(ctx) }) // it logs its failures
	ahead := make(chan *generated, 2*runtime.GOMAXPROCS(0))
	wg.Go(func() { g.generateAhead(ctx, runs, ahead) })
	for next := range ahead {
		<-next.done
		if err := cmp.Or(next.err, index.awaitIndexed(ctx, next.before-o.ProbeMessages-maxUnindexed)); err != nil {
			return err
		}
		if err := n.addMessages(ctx, next.messages); err != nil {
			return fmt.Errorf("add messages to %s of %s: %w", next.name, next.address, err)
		}
		// The probe account is indexed last, so that its blocks do not depend on the speed of the load.
		if next.address != ProbeAddress {
			index.Changed(store.AccountID(next.account))
		}
		if o.Progress != nil {
			o.Progress(next.before + next.count)
		}
	}
	return index.complete(ctx)
}

// generated is a run whose messages are being generated.
type generated struct {
	run
	done     chan struct{} // closed when the fields below are set
	messages []message
	err      error
}

// generateAhead sends the runs in order, until ctx ends, and generates those in out concurrently.
// It closes out.
func (g *generator) generateAhead(ctx context.Context, runs []run, out chan<- *generated) {
	var wg sync.WaitGroup
	defer wg.Wait()
	defer close(out)
	for _, r := range runs {
		next := &generated{run: r, done: make(chan struct{})}
		select {
		case out <- next:
		case <-ctx.Done():
			return
		}
		wg.Go(func() {
			defer close(next.done)
			next.messages, next.err = g.messages(r)
		})
	}
}
