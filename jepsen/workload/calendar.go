package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/jepsen/client"
)

// organizers is the number of accounts that invite each other.
const organizers = 3

// calendarLoad has accounts of its own, because invitations also arrive by mail.
type calendarLoad struct {
	// calendars are those of the organizers, then the manager's, which has the edited events, and
	// then the room's. Setup writes them.
	calendars []calendarOf

	bookings, edits atomic.Int64 // attempts so far

	mu       sync.Mutex
	finished []*planner // the processes that have ended
}

// calendarOf is a calendar, with an account that can read it.
type calendarOf struct {
	owner, path string
	reader      Account
}

func (w *calendarLoad) managers() calendarOf { return w.calendars[organizers] }
func (w *calendarLoad) room() calendarOf     { return w.calendars[organizers+1] }

// NewCalendar returns the workload "calendar". Its clients race for one room with single and
// recurring meetings, edit the same event with If-Match, and follow the calendars with sync tokens
// from node to node.
func NewCalendar() Workload { return &calendarLoad{} }

// Name implements Workload.
func (*calendarLoad) Name() string { return "calendar" }

// Setup implements Workload.
func (w *calendarLoad) Setup(ctx context.Context, env *Env) error {
	p := w.newPlanner(env, setup)
	defer p.closeClients()
	n, err := p.node()
	if err != nil {
		return err
	}
	if len(env.Accounts) == 0 || env.Admin == nil || env.Admin(n.Name) == nil {
		return errors.New("calendar: it needs an account and the admin API")
	}
	_, domain, _ := strings.Cut(env.Accounts[0].Address, "@")
	admin := env.Admin(n.Name)
	var a Account
	for i := range organizers + 1 {
		a = Account{Address: fmt.Sprintf("cal%d.%s@%s", i, env.tag(), domain), Password: "mật khẩu của lịch"}
		if err := admin.AddAccount(ctx, a.Address, a.Password); err != nil {
			return err
		}
		if err := w.discover(ctx, p.clientOf(a), n, calendarOf{owner: a.Address, reader: a}); err != nil {
			return err
		}
	}
	room := fmt.Sprintf("room.%s@%s", env.tag(), domain)
	if err := admin.AddRoom(ctx, room, a.Address); err != nil {
		return err
	}
	if err := w.discover(ctx, p.clientOf(a), n, calendarOf{owner: room, reader: a}); err != nil {
		return err
	}
	// A first login at a node hashes the password. Beside the other workloads' first logins, that
	// can take a good part of a short run.
	for _, n := range env.Nodes() {
		for _, c := range w.calendars {
			_ = p.query(ctx, n, c, 0) // recorded
		}
	}
	return nil
}

// discover adds the calendar of the reader's home that is not known yet.
func (w *calendarLoad) discover(ctx context.Context, dav *client.CalDAV, n client.Node, c calendarOf) error {
	paths, err := dav.Calendars(ctx, n)
	if err != nil {
		return fmt.Errorf("list the calendars of %s: %w", c.reader.Address, err)
	}
	for _, c.path = range paths {
		if !slices.ContainsFunc(w.calendars, func(known calendarOf) bool { return known.path == c.path }) {
			w.calendars = append(w.calendars, c)
			return nil
		}
	}
	return fmt.Errorf("%s does not see the calendar of %s", c.reader.Address, c.owner)
}

// Process implements Workload.
func (w *calendarLoad) Process(ctx context.Context, env *Env, process int) {
	p := w.newPlanner(env, process)
	defer p.closeClients()
	p.run(ctx, p.step)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.finished = append(w.finished, p)
}

// Final implements Workload. It reads every calendar at every node, and then lets every process
// synchronize its copies once more.
func (w *calendarLoad) Final(ctx context.Context, env *Env) error {
	ctx, cancel := context.WithTimeout(ctx, env.finalWait())
	defer cancel()
	var errs []error
	readAll := func(p *planner, n client.Node, read func(context.Context, client.Node, calendarOf) error) {
		defer p.closeClients()
		for _, c := range w.calendars {
			err := read(ctx, n, c)
			for ; err != nil && ctx.Err() == nil; err = read(ctx, n, c) {
				p.sleep(ctx, 4*insistPause)
			}
			if err != nil {
				errs = append(errs, fmt.Errorf("read the calendar of %s at %s: %w", c.owner, n.Name, err))
			}
		}
	}
	nodes := env.Nodes()
	if len(nodes) == 0 {
		return errNoNode
	}
	for i, n := range nodes {
		p := w.newPlanner(env, finals-i)
		readAll(p, n, func(ctx context.Context, n client.Node, c calendarOf) error { return p.query(ctx, n, c, 0) })
	}
	for i, p := range w.finished {
		readAll(p, nodes[i%len(nodes)], p.sync)
	}
	return errors.Join(errs...)
}
