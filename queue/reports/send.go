package reports

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/tlsrpt"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// settle is how long after its end a day is reported: all nodes have flushed by then.
	settle = time.Hour
	// domainsAtOnce keeps silent name servers of some domains from holding up all.
	domainsAtOnce = 8
)

// Sends tells whether reports of any kind are switched on.
func (r *Reporter) Sends() bool { return r.cfg.Sends(DMARC) || r.cfg.Sends(TLS) }

// Send queues the reports about the days (UTC) that are over, and tells how many; early, also those about today so far. What fails is tried by the next call.
func (r *Reporter) Send(ctx context.Context, early bool) (int, error) {
	if err := Job.CheckLocal(r.cfg.Store); err != nil {
		return 0, err
	}
	var topics []topic
	open := dayOf(r.cfg.Now().Add(-settle))
	v := r.cfg.Store.View()
	err := observations.Each(v, record.Site, "", func(row record.Row[string]) bool {
		t := topicOf(row.Key)
		due := early || t.day < open
		if due && r.cfg.Sends(t.kind) {
			topics = append(topics, t)
		}
		return due
	})
	v.Close()
	var sent atomic.Int64
	var all errgroup.Group
	all.SetLimit(domainsAtOnce)
	for _, t := range slices.Compact(topics) {
		if ctx.Err() != nil {
			break
		}
		all.Go(func() error {
			done, err := r.send(ctx, t)
			if err != nil && !errors.Is(err, store.ErrConflict) { // else another node has sent it, or added to it
				return fmt.Errorf("send the %s report for %s: %w", t.kind, t.domain, err)
			}
			if done {
				sent.Add(1)
			}
			return nil
		})
	}
	err = errors.Join(err, all.Wait(), ctx.Err())
	return int(sent.Load()), err
}

// send queues one report, or drops its rows if nobody wants it.
func (r *Reporter) send(ctx context.Context, t topic) (bool, error) {
	to, err := r.destinations(ctx, t)
	if err != nil {
		return false, err
	}
	d, changes, err := r.draft(t)
	if err != nil || len(d.rows) == 0 {
		return false, err
	}
	if len(to) > 0 && d.begin.Before(d.end) { // else the rows came after their day's report
		d.to = to
		memos := make([]*storepb.MemoChange, len(changes))
		for i, c := range changes {
			memos[i], _ = c.Memo() // strings always encode
		}
		posting, cancel := context.WithTimeout(ctx, stepTime)
		defer cancel()
		if err := r.cfg.Post(posting, to, memos, d.write); !errors.Is(err, store.ErrNotFound) {
			return err == nil, err
		}
	}
	return false, r.change(ctx, changes)
}

// destinations waits a day for name servers that do not answer; then the report goes to those who are known.
func (r *Reporter) destinations(ctx context.Context, t topic) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTime)
	defer cancel()
	find := dmarc.Destinations
	if t.kind == TLS {
		find = tlsrpt.Destinations
	}
	to, err := find(ctx, r.cfg.Resolver, t.domain)
	if len(to) > 0 && t.day < dayOf(r.cfg.Now().Add(-day)) {
		return to, nil
	}
	return to, err
}

// draft reads a report's rows. The changes remove them and note how far the day is reported, unless another node has touched either.
func (r *Reporter) draft(t topic) (*draft, []record.Change, error) {
	midnight, err := time.Parse(time.DateOnly, t.day)
	if err != nil {
		return nil, nil, err
	}
	v := r.cfg.Store.View()
	defer v.Close()
	sent, err := reported.Get(v, record.Site, t.key())
	if err != nil {
		return nil, nil, err
	}
	now, before := r.cfg.Now(), time.Duration(sent.Count())*time.Second
	until := min(max(now.Sub(midnight).Truncate(time.Second), before+time.Second), day)
	d := &draft{topic: t, from: r.cfg.From(), now: now, begin: midnight.Add(before), end: midnight.Add(until)}
	changes := []record.Change{reported.Save(sent).Add(int64((until - before).Seconds()))}
	err = observations.Each(v, record.Site, t.key(), func(row record.Row[string]) bool {
		d.rows = append(d.rows, row)
		changes = append(changes, observations.Delete(record.Site, row.Key).IfRevision(row.Revision))
		return len(changes) < state.MaxMemoChanges
	})
	return d, changes, err
}
