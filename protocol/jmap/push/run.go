package push

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// maxRetryPause is the longest wait for a service that fails without a Retry-After.
	maxRetryPause = 15 * time.Minute
	// quietLooks is how many looks are left out while no memo changes; what ends meanwhile is sent nothing, and only removed later.
	quietLooks = 30
)

// device is a subscription with its user.
type device struct {
	subscription
	user jmapd.User
}

// senders are the goroutines of Run.
type senders struct {
	*Pusher
	server *jmapd.Server
	wg     sync.WaitGroup
	stops  map[string]context.CancelFunc // by senderKey
}

// Run sends news while this node leads, until ctx ends.
func (p *Pusher) Run(ctx context.Context, server *jmapd.Server) error {
	s := &senders{Pusher: p, server: server}
	defer s.wg.Wait()
	var revision uint64 // of the memos at the last look
	for look := 0; task.Tick(ctx, p.cfg.Pause); look++ {
		if !p.cfg.Leads() {
			s.serveOnly(ctx, nil)
			revision = 0
			continue
		}
		v := p.cfg.Store.View()
		cluster, err := v.Cluster()
		if err == nil && (cluster.MemoRevision != revision || look%quietLooks == 0) {
			revision, err = cluster.MemoRevision, s.look(ctx, v)
		}
		if v.Close(); err != nil && ctx.Err() == nil {
			p.cfg.Logger.Warn("failed to update push subscriptions", "err", err)
		}
	}
	return nil
}

// look removes the subscriptions that have ended, and serves those that are verified.
func (s *senders) look(ctx context.Context, v *state.View) (failed error) {
	var devices []device
	err := v.Accounts(0, func(a *storepb.Account) bool {
		user := jmapd.User{Account: store.AccountID(a.Id), Address: a.Address}
		all, err := s.subscriptions.All(v, user.Account)
		own := len(devices)
		for _, record := range all {
			sub, _ := readSubscription(record) // it was checked as it came
			if d := (device{sub, user}); s.ended(d) {
				err = errors.Join(err, s.remove(ctx, user.Account, d.ID))
			} else if d.VerificationCode != "" && !slices.ContainsFunc(devices[own:], d.sameBrowser) {
				devices = append(devices, d)
			}
		}
		failed = cmp.Or(failed, err)
		return ctx.Err() == nil
	})
	s.serveOnly(ctx, devices)
	return errors.Join(failed, err)
}

// ended: RFC 8620 §7.2, and RFC 9749 §5 for a cluster that was restored and so has another key.
func (p *Pusher) ended(d device) bool {
	expires, _ := time.Parse(time.RFC3339, d.Expires)
	key, err := p.vapid()
	return p.cfg.Now().After(expires) || err == nil && key.public != d.ServerKey || p.cfg.Revoked(d.user.Account, d.Credential)
}

// checkActive returns errGone if a device's subscription has ended. It reads the stored subscription,
// whose expiry may have changed since the sender started.
func (p *Pusher) checkActive(d device) error {
	v := p.cfg.Store.View()
	defer v.Close()
	record, err := p.subscriptions.Read(v, d.user.Account, d.ID)
	if record == nil {
		return cmp.Or(err, errGone)
	}
	if d.subscription, err = readSubscription(record); err == nil && p.ended(d) {
		return errGone
	}
	return err
}

// senderKey identifies what is sent, and where. It omits the expiry, because a sender that restarted
// at each renewal would forget which messages it has sent and which are still waiting.
func (s subscription) senderKey() string {
	s.Expires = ""
	return jmap.Digest(s)
}

func (s *senders) serveOnly(ctx context.Context, devices []device) {
	before := s.stops
	s.stops = map[string]context.CancelFunc{}
	for _, d := range devices {
		key := d.senderKey()
		if s.stops[key] = before[key]; before[key] == nil {
			ctx, stop := context.WithCancel(ctx)
			s.stops[key] = stop
			s.wg.Go(func() { s.serve(ctx, d) })
			if slices.Contains(d.Types, calendarAlert) {
				s.wg.Go(func() { s.serveAlerts(ctx, d) })
			}
		}
		delete(before, key)
	}
	for _, stop := range before {
		stop()
	}
}

// serve sends a device its news. After a failure it waits, longer each time, and begins again with all states.
func (s *senders) serve(ctx context.Context, d device) {
	follow := s.follow
	if d.inboxOnly() {
		told := s.firstCursor(d)
		follow = func(ctx context.Context, d device) (bool, error) { return s.followInbox(ctx, d, &told) }
	}
	for wait := s.cfg.Pause; ctx.Err() == nil; wait = min(2*wait, maxRetryPause) {
		sent, err := follow(ctx, d)
		if errors.Is(err, errGone) && s.remove(ctx, d.user.Account, d.ID) == nil {
			return
		}
		if sent {
			wait = s.cfg.Pause
		}
		s.cfg.Logger.Debug("failed to send push notification", "account", d.user.Address, "err", err)
		task.Sleep(ctx, max(wait, pauseAskedBy(err)))
	}
}

func (s *senders) follow(ctx context.Context, d device) (sent bool, err error) {
	news, err := s.server.Follow(ctx, d.user, d.Types, "unknown")
	if err != nil {
		return false, err
	}
	defer news.Close()
	for {
		change, err := news.Next(ctx, maxLife)
		if change == nil {
			return sent, err
		}
		if err := s.checkActive(d); err != nil {
			return sent, err
		}
		for account, states := range change.Changed { // each by itself, for services take 4 KiB
			if err := s.send(ctx, d.subscription, jmap.StateChange{Type: change.Type, Changed: map[string]map[string]string{account: states}}); err != nil {
				return sent, err
			}
		}
		sent = true
		task.Sleep(ctx, s.cfg.Pause)
	}
}

func (p *Pusher) remove(ctx context.Context, account store.AccountID, id string) error {
	return Unsubscribe(ctx, p.cfg.Store, account, id)
}
