package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// A scan has no time limit, because it takes longer the larger the store is. It ends when its server
// has not answered another call for scanSilence, or this node has lost the leadership.
const (
	scanSilence = 30 * time.Second
	scanPing    = 2 * time.Second
)

// Scans that found something missing are repeated at growing distances: each reads whole indexes.
const (
	minScanPause = time.Second
	maxScanPause = 15 * time.Second
)

// scans paces those that failed. Its owner's lock guards it.
type scans struct {
	of    string // what was asked
	last  error
	until time.Time // not before this
	pause time.Duration
}

// checkBodies returns nil if every live body is on a majority of target, by the scan that each server there makes of its own index at a read
// barrier, and each of must holds all of them. The error says who lacks what (B4).
func (m *Manager) checkBodies(ctx context.Context, s snapshot, target, must []cluster.ServerID) error {
	of := fmt.Sprint(target, must)
	m.mu.Lock()
	if m.scanned.of == of && time.Now().Before(m.scanned.until) {
		defer m.mu.Unlock()
		return m.scanned.last
	}
	m.mu.Unlock()
	err := m.scanBodies(ctx, s, target, must)
	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil || m.scanned.of != of {
		m.scanned = scans{of: of, pause: minScanPause / 2}
	}
	if err != nil {
		m.scanned.pause = min(2*m.scanned.pause, maxScanPause)
		m.scanned.last, m.scanned.until = err, time.Now().Add(m.scanned.pause)
	}
	return err
}

// scanned is what one server's scan found.
type scanned struct {
	id    cluster.ServerID
	total int64          // of live bodies that it lacks
	ids   []store.BodyID // the first of these
	err   error
}

func (m *Manager) scanBodies(ctx context.Context, s snapshot, target, must []cluster.ServerID) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if m.stepTimer != nil && m.stepTimer.Stop() {
		defer m.stepTimer.Reset(stepTimeout)
	}
	var others []cluster.ServerID // may hold what the target lacks
	for _, x := range s.config.Servers {
		if !slices.Contains(target, x.ID) && s.role(x.ID) != store.RoleReplica {
			others = append(others, x.ID)
		}
	}
	of := m.collectScans(ctx, target, func(so []scanned) error { return judgeScans(s, so, target, must, nil) })
	err := judgeScans(s, of, target, must, nil)
	// A witness does not name a body that it need not hold, as long as another node may have it.
	stores := slices.DeleteFunc(slices.Clone(of), func(a scanned) bool { return s.role(a.id) != store.RoleStore })
	if err == nil || len(nowhere(stores)) == 0 {
		return err
	}
	rest := m.collectScans(ctx, others, nil)
	gone := nowhere(slices.Concat(of, rest))
	if len(gone) == 0 {
		var leaving cluster.ServerID
		if gone, leaving = onlyOnLeaving(s, stores, rest); len(gone) == 0 {
			return err
		}
		if !m.isForced(leaving) {
			return errors.New(i18n.Stored("node.only-on-leaving", "%d messages are on no reachable store node; if %s is lost permanently, add --force to give them up", len(gone), s.name(leaving)))
		}
	}
	m.cfg.Logger.Warn("message bodies are lost: no node holds them, so membership changes do not wait for them", "pkg", "membership", "count", len(gone), "first", gone[0].String())
	return judgeScans(s, of, target, must, gone)
}

var errScanning = errors.New("its scan has not ended")

// collectScans returns a scan for each server. It does not wait for the rest if judge finds most
// servers silent, because new bodies may be waiting for the change to end. Nor does it if judge is
// content without a scan that takes much longer than the others, because that disk may hang.
func (m *Manager) collectScans(ctx context.Context, servers []cluster.ServerID, judge func([]scanned) error) []scanned {
	of := make([]scanned, len(servers))
	for i, id := range servers {
		of[i] = scanned{id: id, err: errScanning}
	}
	began, answers, failed := time.Now(), m.askForScans(ctx, servers), 0
	var patience <-chan time.Time
	for range servers {
		select {
		case <-patience:
			return of
		case a := <-answers:
			of[slices.Index(servers, a.id)] = a
			if a.err != nil {
				failed++
			}
		}
		switch {
		case judge == nil:
		case len(servers)-failed <= len(servers)/2:
			return of
		case judge(of) == nil:
			patience = time.After(max(scanSilence, time.Since(began)))
		}
	}
	return of
}

func (m *Manager) askForScans(ctx context.Context, servers []cluster.ServerID) <-chan scanned {
	answers := make(chan scanned, len(servers))
	for _, id := range servers {
		go func() {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			go m.watchScan(ctx, cancel, id) // ends with ctx
			a := scanned{id: id}
			a.total, a.ids, a.err = m.cfg.Bodies.MissingAt(ctx, store.ServerID(id))
			answers <- a
		}()
	}
	return answers
}

// watchScan calls giveUp if nobody can expect the answer of a server any longer.
func (m *Manager) watchScan(ctx context.Context, giveUp func(), id cluster.ServerID) {
	defer giveUp()
	for heard := time.Now(); task.Sleep(ctx, scanPing) && m.cfg.Cluster.IsLeader() && time.Since(heard) < scanSilence; {
		if m.isForced(id) {
			continue // an answer does not show that its disk works
		}
		ping, cancel := context.WithDeadline(ctx, heard.Add(scanSilence))
		if _, err := m.cfg.Calls.Call(ping, id, methodWaits, nil); err == nil {
			heard = time.Now()
		}
		cancel()
	}
}

// onlyOnLeaving lists the bodies that, of the store nodes, only an unreachable voter that is to
// leave may hold. stores are the scans of those that stay, and rest those of the other members.
func onlyOnLeaving(s snapshot, stores, rest []scanned) ([]store.BodyID, cluster.ServerID) {
	i := slices.IndexFunc(rest, func(a scanned) bool { return a.err != nil && slices.Contains(s.voters(), a.id) })
	if i < 0 {
		return nil, ""
	}
	return nowhere(slices.Concat(stores, rest[:i], rest[i+1:])), rest[i].id
}

// wholeStoresNeeded returns how many store nodes of the target must hold every body. A witness is
// whole without the older bodies, so it cannot be their second copy. A change that drops no store
// node need not wait for one that is down, or a full witness could not be replaced during an outage.
func wholeStoresNeeded(s snapshot, of []scanned, target []cluster.ServerID) int {
	isStore := func(id cluster.ServerID) bool { return s.role(id) == store.RoleStore }
	dropsStore := slices.ContainsFunc(minus(s.voters(), target), isStore)
	stores := 0
	for _, a := range of {
		if isStore(a.id) && (dropsStore || a.err == nil) {
			stores++
		}
	}
	return min(max(stores, 1), 2)
}

// lacksBesides counts the bodies that a server lacks, apart from those that are gone.
func (a scanned) lacksBesides(gone []store.BodyID) int64 {
	named := slices.DeleteFunc(slices.Clone(a.ids), func(id store.BodyID) bool { return !slices.Contains(gone, id) })
	return a.total - int64(len(named))
}

// judgeScans is whole's answer, given the target's scans. Bodies that are gone everywhere do not count: no change makes it worse for them, and
// without changes the cluster could never replace a node again.
func judgeScans(s snapshot, of []scanned, target, must []cluster.ServerID, gone []store.BodyID) error {
	holders, answered, lacking := 0, 0, []string(nil)
	enough, wholeStores := true, 0
	for _, a := range of {
		if a.err == nil {
			answered++
		}
		missing := a.lacksBesides(gone)
		switch {
		case a.err == nil && missing == 0:
			holders++
			if s.role(a.id) == store.RoleStore {
				wholeStores++
			}
			continue
		case a.err != nil:
			lacking = append(lacking, i18n.Stored("node.scan-unreachable", "%s is unreachable (%v)", s.name(a.id), a.err))
		default:
			lacking = append(lacking, i18n.Stored("node.scan-missing", "%s is missing %d messages", s.name(a.id), missing))
		}
		enough = enough && !slices.Contains(must, a.id)
	}
	// A whole server holds every live body, so a majority of whole servers has each body on a majority.
	if enough && holders > len(target)/2 && wholeStores >= wholeStoresNeeded(s, of, target) {
		return nil
	}
	slices.Sort(lacking)
	err := errors.New(i18n.Stored("node.copies-incomplete", "%d of the %d future voters hold every message: %s", holders, len(target), strings.Join(lacking, "; ")))
	if answered <= len(target)/2 {
		return silentError{err}
	}
	return err
}

// errSilent: so many of those that shall vote do not answer that they could agree on nothing.
var errSilent = errors.New("most of the future voters are unreachable")

type silentError struct{ error }

func (silentError) Is(target error) bool { return target == errSilent }

// nowhere lists the bodies that every member says it lacks. While a member does not answer it may hold them, so then there are none. A
// body that is too new for some member's scan is not in its list either.
func nowhere(all []scanned) []store.BodyID {
	if len(all) == 0 || slices.ContainsFunc(all, func(a scanned) bool { return a.err != nil }) {
		return nil
	}
	count := map[store.BodyID]int{}
	for _, a := range all {
		for _, id := range a.ids {
			count[id]++
		}
	}
	return slices.DeleteFunc(slices.Clone(all[0].ids), func(id store.BodyID) bool { return count[id] < len(all) })
}
