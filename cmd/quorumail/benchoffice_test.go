package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
)

// What each user does. An office's peak is taken to be 6 received messages per account and hour,
// which is 15% of a day's 40.
const (
	officePeakMailEvery = 10 * time.Minute
	officeReadAfter     = 2 * time.Second // the desktop client opens each message
	officeWebOpenEvery  = 30 * time.Second
	officeCalendarEvery = 5 * time.Minute
	officeWebPercent    = 15

	// officePatience is how long the clients get to finish after the last phase.
	officePatience = time.Minute
	officePassword = "password of the office"
)

// BenchmarkOfficeDay connects a whole office to three nodes. Each account has a desktop client and
// a phone in IDLE over TLS, the phone synchronises a calendar, and some users also have webmail
// open. The realistic mix arrives during three phases of equal length. The leader is killed at the
// start of the second, and stays down. The same runs first with a tenth of the accounts.
//
//	QUORUMAIL_ACCOUNTS    accounts (2000)
//	QUORUMAIL_SECONDS     length of a phase (20)
//	QUORUMAIL_PEAKS       rate of mail, as a multiple of the peak (10)
//	QUORUMAIL_INBOX       messages in each inbox at the start (2); webmail users have ten times as many
//	QUORUMAIL_DOVECOT     sessions with which Dovecot's memory is measured (400)
//	QUORUMAIL_PROFILES    directory for CPU and heap profiles of the first phase
//	QUORUMAIL_CHEAP_HASH  if set, shortens the set-up with password hashes at a fifth of the default cost
func BenchmarkOfficeDay(b *testing.B) {
	accounts := max(20, numberFromEnv("QUORUMAIL_ACCOUNTS", 2000))
	dovecotKiB := runOnce(b, "Dovecot", dovecotSessionKiB, func(b *testing.B, kib float64) { b.ReportMetric(kib, "KiB/session") })
	var costs []officeCost
	for _, n := range []int{accounts / 10, accounts} {
		measure := func(b *testing.B) officeCost { return startOfficeDay(b, n).run() }
		if cost := runOnce(b, fmt.Sprint(n), measure, reportOfficeCost); cost != nil {
			costs = append(costs, *cost)
		}
	}
	printOfficeCosts(costs, dovecotKiB)
}

// officeDay is one run.
type officeDay struct {
	b       *testing.B
	cluster *clusterContestant
	phase   time.Duration
	staff   []*employee
	mail    []*officeMail
	log     *officeLog
	cost    officeCost
	start   time.Time

	clients sync.WaitGroup // run until the benchmark ends
	actions sync.WaitGroup // what was scheduled
}

// employee is an account with its devices.
type employee struct {
	bench.Account
	desktop, phone *idleClient
	calendar       *calendarPhone
	browser        *webmailTab // nil for most
}

func officeAccounts(n int) (all []bench.Account) {
	for i := range n {
		all = append(all, bench.Account{Address: fmt.Sprintf("staff%d@example.test", i), Password: officePassword})
	}
	return all
}

func usesWebmail(i int) bool { return i*officeWebPercent%100 < officeWebPercent }

func startOfficeDay(b *testing.B, n int) *officeDay {
	began, senders, accounts := time.Now(), newMixSenders(b), officeAccounts(n)
	d := &officeDay{b: b, cluster: startClusterContestant(b, sideOurs, senders), log: newOfficeLog(), cost: officeCost{accounts: n},
		phase: time.Duration(numberFromEnv("QUORUMAIL_SECONDS", 20)) * time.Second}
	b.Cleanup(d.clients.Wait)
	for i, a := range accounts {
		d.staff = append(d.staff, d.newEmployee(i, a))
	}
	empty := d.memoryKiB()
	d.addAccounts()
	forEachOf(b, n, func(i int) error { return d.staff[i].desktop.fillInbox(b.Context(), i) })
	forEachOf(b, n, func(i int) error {
		e := d.staff[i]
		if err := e.calendar.sync(true); err != nil || e.browser == nil {
			return err
		}
		return e.browser.start(b.Context(), &d.clients)
	})
	d.prepareMail(senders)
	// The sessions come last, when the nodes have had time to release the memory of password hashing.
	before := d.memoryKiB()
	forEachOf(b, n, func(i int) error { return connectAll(b.Context(), &d.clients, d.staff[i].desktop, d.staff[i].phone) })
	connected, sessions := d.memoryKiB(), float64(2*n)
	d.cost.sessionKiB, d.cost.allKiB = (connected-before)/sessions, (connected-empty)/sessions
	fmt.Printf("%d accounts: the set-up took %.0f s\n", n, time.Since(began).Seconds())
	return d
}

func (d *officeDay) addAccounts() {
	d.cluster.command(0, "set", "auth.scram_iterations", "4096") // no client uses SCRAM
	if os.Getenv("QUORUMAIL_CHEAP_HASH") != "" {
		d.cluster.command(0, "set", "auth.argon2_memory", "8MiB")
		d.cluster.command(0, "set", "auth.argon2_passes", "1")
	}
	forEachOf(d.b, len(d.staff), func(i int) error {
		return d.cluster.admin(i%3, "account.add", admin.AccountRequest{Address: d.staff[i].Address, Password: officePassword}, nil)
	})
}

// newEmployee puts all devices of a user on one node, so that no other node has seen the password.
// Desktops and browsers share the address of the office's router. Each phone has its own.
func (d *officeDay) newEmployee(i int, a bench.Account) *employee {
	var imaps, https []string
	for _, node := range nodeOrder(i) {
		imaps, https = append(imaps, d.cluster.Nodes[node].IMAPS), append(https, d.cluster.Nodes[node].HTTPS)
	}
	router, mobile := "198.51.100.1", fmt.Sprintf("198.18.%d.%d", i/250, 1+i%250)
	e := &employee{Account: a,
		desktop:  newIdleClient(a, officeRoute{imaps, router}, d.log),
		phone:    newIdleClient(a, officeRoute{imaps, mobile}, d.log),
		calendar: newCalendarPhone(a, officeRoute{https, mobile}),
	}
	if usesWebmail(i) {
		e.browser = newWebmailTab(a, officeRoute{https, router}, d.log)
	}
	return e
}

// nodeOrder returns the order in which DNS gives the nodes to client i.
func nodeOrder(i int) []int {
	step := 1 + i/3%2
	return []int{i % 3, (i + step) % 3, (i + 2*step) % 3}
}

// forEachOf calls do for 0 <= i < n, a few at a time.
func forEachOf(b *testing.B, n int, do func(i int) error) {
	b.Helper()
	g, failed := errgroup.WithContext(b.Context())
	g.SetLimit(24)
	for i := 0; i < n && failed.Err() == nil; i++ {
		g.Go(func() error { return do(i) })
	}
	if err := g.Wait(); err != nil {
		b.Fatal(err)
	}
}

// officeMail is a message, with its data in the form that follows DATA.
type officeMail struct {
	bench.Mail
	to                *employee
	due, acknowledged time.Time
	attempts          int
}

// officeNumber finds a message's index in officeDay.mail in its subject.
var officeNumber = regexp.MustCompile(`\[office-(\d+)\]`)

func numberIn(pattern *regexp.Regexp, text []byte) (int, bool) {
	match := pattern.FindSubmatch(text)
	if match == nil {
		return 0, false
	}
	n, err := strconv.Atoi(string(match[1]))
	return n, err == nil
}

func (d *officeDay) prepareMail(senders *mixSenders) {
	order := rand.New(rand.NewPCG(1, 1)).Perm(len(d.staff))
	to := func(n int) *employee { return d.staff[order[n%len(order)]] }
	count := d.count(len(d.staff), officePeakMailEvery/time.Duration(numberFromEnv("QUORUMAIL_PEAKS", 10)))
	for n, m := range bench.Prepare(count, func(n int) bench.Mail {
		m := bench.Mix(1, n, to(n).Address)
		m.Data = bytes.Replace(m.Data, []byte("\nSubject: "), fmt.Appendf(nil, "\nSubject: [office-%d] ", n), 1)
		m.Data = append(bytes.ReplaceAll(senders.sign(d.b, m).Data, []byte("\n."), []byte("\n..")), ".\r\n"...)
		return m
	}) {
		d.mail = append(d.mail, &officeMail{Mail: m, to: to(n)})
	}
}

// count returns how often something happens in a run, if each of some users does it at an interval.
func (d *officeDay) count(users int, every time.Duration) int {
	return max(1, int(3*d.phase*time.Duration(users)/every))
}

// schedule spreads count actions evenly over the run. None waits for an earlier one.
func (d *officeDay) schedule(ctx context.Context, count int, act func(n int, due time.Time)) {
	d.actions.Go(func() {
		for n := range count {
			due := d.start.Add(3 * d.phase * time.Duration(n) / time.Duration(count))
			task.Sleep(ctx, time.Until(due))
			d.actions.Go(func() { act(n, due) })
		}
	})
}

func (d *officeDay) scheduleAll(ctx context.Context) {
	d.schedule(ctx, len(d.mail), func(n int, due time.Time) { d.deliver(ctx, n, due) })
	d.schedule(ctx, len(d.mail), func(n int, due time.Time) {
		due = due.Add(officeReadAfter)
		task.Sleep(ctx, time.Until(due))
		d.log.add(rowOpenIMAP, due, due, d.mail[n].to.desktop.openNewest(ctx))
	})
	d.schedule(ctx, d.count(len(d.staff), officeCalendarEvery), func(n int, due time.Time) {
		phone := d.staff[n%len(d.staff)].calendar
		d.log.add(rowCalendar, due, due, d.log.retry(ctx, "CalDAV", clientPause, func() error { return phone.sync(n%5 == 0) }))
	})
	var tabs []*webmailTab
	for _, e := range d.staff {
		if e.browser != nil {
			tabs = append(tabs, e.browser)
		}
	}
	d.schedule(ctx, d.count(len(tabs), officeWebOpenEvery), func(n int, due time.Time) {
		d.log.add(rowOpenWeb, due, due, tabs[n%len(tabs)].open(ctx))
	})
}

func (d *officeDay) run() officeCost {
	d.start = time.Now()
	ctx, cancel := context.WithDeadline(d.b.Context(), d.start.Add(3*d.phase+officePatience))
	defer d.actions.Wait()
	defer cancel()
	d.scheduleAll(ctx)

	stopProfiles := profileIfAsked(d.b, d.cluster)
	d.watchNodes(ctx, 0, -1)
	stopProfiles()
	leader := d.cluster.leader()
	d.saveHeapIfAsked(leader)
	killed := time.Now()
	d.cluster.kill(leader)
	if late := killed.Sub(d.start) - d.phase; late > d.phase/2 {
		d.b.Errorf("the leader was killed %v late, so the phases are invalid: the machine is overloaded", late)
	}
	d.watchNodes(ctx, 1, leader)
	d.watchNodes(ctx, 2, leader)

	d.actions.Wait()
	d.collectNotifications(ctx)
	d.checkInboxes(ctx)
	d.report(leader, killed)
	return d.cost
}

// collectNotifications waits until each device has learned of each acknowledged message.
func (d *officeDay) collectNotifications(ctx context.Context) {
	for n, m := range d.mail {
		if m.acknowledged.IsZero() {
			continue // already counted as a failure
		}
		for _, device := range []*idleClient{m.to.desktop, m.to.phone} {
			at := device.arrivals.await(ctx, n)
			d.log.add(rowNotifyIMAP, m.due, m.acknowledged, at)
			d.log.add(rowEndToEnd, m.due, m.due, at)
		}
		if m.to.browser != nil {
			d.log.add(rowNotifyWeb, m.due, m.acknowledged, m.to.browser.arrivals.await(ctx, n))
		}
	}
}

// checkInboxes lists every inbox again. Only a message that was sent twice may be there twice.
func (d *officeDay) checkInboxes(ctx context.Context) {
	var inboxes sync.Map
	forEachOf(d.b, len(d.staff), func(i int) error {
		inboxes.Store(d.staff[i], d.staff[i].desktop.copies(ctx))
		return nil
	})
	for n, m := range d.mail {
		inbox, _ := inboxes.Load(m.to)
		switch copies := inbox.(map[int]int); {
		case copies == nil:
			d.b.Errorf("no time was left to list the inbox of %s", m.To)
			return
		case copies[n] == 0 && !m.acknowledged.IsZero(), copies[n] > m.attempts:
			d.b.Errorf("%s has %d copies of message %d after %d attempts", m.To, copies[n], n, m.attempts)
		}
	}
}

func (d *officeDay) saveHeapIfAsked(node int) {
	dir := os.Getenv("QUORUMAIL_PROFILES")
	if dir == "" {
		return
	}
	var p admin.Profile
	err := d.cluster.admin(node, "profile", admin.ProfileRequest{Kind: "heap"}, &p)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, fmt.Sprintf("office-%d.heap", len(d.staff))), p.Data, 0o644)
	}
	if err != nil {
		d.b.Error(err)
	}
}
