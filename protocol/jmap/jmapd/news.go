package jmapd

import (
	"context"
	"errors"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// newsPause lies between two looks at an account that changes all the time.
	newsPause = 50 * time.Millisecond
	// healthPause is how soon the clients of a node that is cut off stop waiting for news that cannot come, and go to another.
	healthPause = 2 * time.Second
	// maxTypesBytes bounds the names that a stream keeps for as long as it lasts.
	maxTypesBytes = 8 << 10
)

// News follows the states of a user's accounts (RFC 8620 §7). It is for one goroutine.
type News struct {
	server *Server
	user   User
	types  []string
	watch  *replica.Watch
	refs   []state.MailboxRef           // that watch follows
	told   map[string]map[string]string // states by account and type
	missed bool                         // something may have changed before the watch began
	looked time.Time
}

// Follow begins to watch some types; nil: all. since is the PushState that the client had last, from any node: if it is out of date, the first news
// come at once and have all states. "": from now on. Close must be called.
func (s *Server) Follow(ctx context.Context, u User, types []string, since string) (*News, error) {
	if len(strings.Join(types, ",")) > maxTypesBytes {
		return nil, store.Errorf(store.ErrInvalid, "the list of types exceeds %d bytes", maxTypesBytes)
	}
	n := &News{server: s, user: u, types: types, watch: s.cfg.Store.Watch(u.Account, store.AnyMailbox)}
	if _, err := n.look(ctx); err != nil {
		n.Close()
		return nil, err
	}
	if since != "" && since != n.PushState() {
		n.told, n.missed = nil, true
	}
	return n, nil
}

// Close ends the watch.
func (n *News) Close() { n.watch.Close() }

// PushState stands for all that the client knows.
func (n *News) PushState() string { return jmap.Digest(n.told) }

// Next waits for a change. It is nil if there was none within so long.
func (n *News) Next(ctx context.Context, within time.Duration) (*jmap.StateChange, error) {
	quiet := time.After(within)
	for {
		if !n.missed {
			if woken, err := n.wait(ctx, quiet); !woken {
				return nil, err
			}
		}
		n.missed = false
		if change, err := n.look(ctx); err != nil || len(change.Changed) > 0 {
			return change, err
		}
	}
}

func (n *News) wait(ctx context.Context, quiet <-chan time.Time) (woken bool, err error) {
	var changed <-chan struct{}
	rested, health := time.After(newsPause-time.Since(n.looked)), time.Tick(healthPause)
	for {
		select {
		case <-rested:
			changed = n.watch.C
		case <-changed:
			return true, nil
		case <-quiet:
			return false, nil
		case <-ctx.Done():
			return false, ctx.Err()
		case <-health:
			if err := n.server.cfg.Store.Ready(); errors.Is(err, store.ErrUnavailable) {
				return false, err
			}
		}
	}
}

// look finds what differs from what was told, and takes it as told.
func (n *News) look(ctx context.Context) (_ *jmap.StateChange, err error) {
	defer func() { // push runs outside any request, and at one leader after the other
		if p := recover(); p != nil {
			err = errors.New("failed to read the account's state")
			n.server.cfg.Logger.Error("failed to check for changes: panic", "account", n.user.Address, "err", p, "stack", string(debug.Stack()))
		}
	}()
	c := n.server.newCall(n.user)
	defer c.closeViews()
	accounts, err := n.followAccounts(ctx, c)
	if err != nil {
		return nil, err
	}
	change, now := &jmap.StateChange{Type: "StateChange"}, map[string]map[string]string{}
	for _, a := range accounts {
		c.Account = a.ID
		id := AccountID(a.ID)
		if now[id], err = n.states(ctx, c); err != nil {
			return nil, err
		}
		changed := maps.Clone(now[id])
		if maps.DeleteFunc(changed, func(name, state string) bool { return n.told[id][name] == state }); len(changed) > 0 {
			jmap.Put(&change.Changed, id, changed)
		}
	}
	n.noteLostAccounts(change, now)
	n.told, n.looked = now, time.Now()
	change.PushState = n.PushState()
	return change, nil
}

// noteLostAccounts repeats the state of the user's own mailboxes if an account is no longer shared.
// RFC 8620 §7 has no event for that. The client's next response has the new state of the session.
func (n *News) noteLostAccounts(change *jmap.StateChange, now map[string]map[string]string) {
	own := AccountID(n.user.Account)
	for id := range n.told {
		if _, still := now[id]; !still && now[own]["Mailbox"] != "" {
			states := change.Changed[own]
			jmap.Put(&states, "Mailbox", now[own]["Mailbox"])
			jmap.Put(&change.Changed, own, states)
		}
	}
}

// followAccounts lists the user's accounts, and watches them and the shares that concern the user. It
// lists them again after the watch has changed, so that no change falls in between.
func (n *News) followAccounts(ctx context.Context, c *Call) ([]Account, error) {
	for {
		accounts, err := c.accounts(ctx)
		if err != nil {
			return nil, err
		}
		refs, err := c.View().ShareWatches(n.user.Account)
		if err != nil {
			return nil, err
		}
		refs = append(refs, state.MailboxRef{Account: n.user.Account, Mailbox: store.Memos})
		for _, a := range accounts {
			refs = append(refs, state.MailboxRef{Account: a.ID, Mailbox: store.AnyMailbox})
		}
		if slices.Equal(refs, n.refs) {
			return accounts, nil
		}
		n.watch.Follow(refs)
		n.refs = refs
		c.closeViews()
	}
}

func (n *News) states(ctx context.Context, c *Call) (map[string]string, error) {
	all := map[string]string{}
	for _, m := range c.Modules() {
		if m.States == nil {
			continue
		}
		own, err := m.States(ctx, c)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, own)
	}
	maps.DeleteFunc(all, func(name, _ string) bool { return n.types != nil && !slices.Contains(n.types, name) })
	return all, nil
}
