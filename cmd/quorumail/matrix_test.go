package main

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// TestEverySourceMeetsEveryGuard sends mail by each of waysIn, to a local and to a remote recipient,
// against each of mailGuards. Each cell has its own accounts, and first sends a control message with
// the guard off. The guard must then hold, unless the source declares that it skips the guard's
// stage: in that case the mail must arrive.
func TestEverySourceMeetsEveryGuard(t *testing.T) {
	for _, source := range pipeline.Sources {
		// Nobody can choose the sender, recipient or text of a drill's probe.
		if source != pipeline.Probe && !slices.ContainsFunc(waysIn, func(w wayIn) bool { return w.source == source }) {
			t.Errorf("the source %q has no entry in waysIn", source.Name)
		}
	}
	m := newMatrix(t)
	for _, g := range mailGuards {
		t.Run(g.name, func(t *testing.T) {
			m.t = t
			m.run(g)
		})
	}
	m.check()
}

// matrix is the node that all cells share.
type matrix struct {
	*guardSite
	zone    *routetest.Zone
	auditor http.Header
	cells   int
}

// matrixCell is one way in with one kind of recipient, under one guard.
type matrixCell struct {
	*matrix
	way               wayIn
	traits            trait
	name              string
	sender, recipient dev.Account

	// The current message. Its subject identifies it.
	to                    []string
	subject, header, text string

	isMeeting bool        // a local recipient's calendar gets a copy
	isHandled func() bool // reports whether a source that works in the background has finished; may be nil
	earlier   int         // messages with the same subject that arrived before
	sent      int         // calls of trigger
	answer    string      // what the client was told
}

// matrixSettings hold unless a guard changes one. Passwords are cheap, and the limits count from the start.
var matrixSettings = map[string]string{"auth.argon2_memory": "8MiB", "auth.argon2_passes": "1", "auth.scram_iterations": "4096",
	"smtp.rate_per_account": "100000", "outbound.recipients_per_hour": "1000", "smtp.max_message_bytes": "50MiB",
	"smtp.trusted_networks": trustedHost, "fetch.enabled": "yes", "reports.send": "dmarc", "archive.enabled": "no"}

func newMatrix(t *testing.T) *matrix {
	i, roots := &internet{t: t, zone: routetest.New()}, filepath.Join(t.TempDir(), "roots.pem")
	far := i.site("far.test", nil)
	c := startClusterWith(t, 1, 0, i.configuration(), "SSL_CERT_FILE="+roots) // the node reads the file at its first fetch
	if err := os.Symlink(c.CA, roots); err != nil {
		t.Fatal(err)
	}
	c.trustProxy()
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	t.Cleanup(web.CloseIdleConnections)
	m := &matrix{guardSite: &guardSite{devCluster: c, t: t, far: far, node: c.Nodes[0], web: web}, zone: i.zone}
	for name, value := range matrixSettings {
		m.set(name, value)
	}
	m.set("fetch.private_servers", m.node.IMAPS)
	m.must("dkim.create", fields{"domain": "example.test"})
	auditor := m.account("auditor@example.test", nil)
	m.must("auditor.set", fields{"address": auditor.Address, "site": true})
	m.auditor = m.cookie(auditor)
	return m
}

func (m *matrix) remoteDomain(label string) string {
	m.zone.Add(label + ".far.test. 60 IN MX 10 mx.far.test.")
	return label + ".far.test"
}

func (m *matrix) newCell(way wayIn, traits trait) *matrixCell {
	m.cells++
	c := &matrixCell{matrix: m, way: way, traits: traits, name: fmt.Sprintf("c%03d", m.cells)}
	switch c.sender.Address = "from-" + c.name + "@example.test"; {
	case c.has(byAccount):
		c.sender = m.account(c.sender.Address, nil)
	case c.has(byOutsider):
		c.sender.Address = "from-" + c.name + "@far.test"
	}
	if c.has(toLocal) {
		c.recipient = m.account("to-"+c.name+"@example.test", nil)
	} else {
		c.recipient.Address = "to@" + m.remoteDomain(c.name)
	}
	c.to, c.subject, c.text = []string{c.recipient.Address}, c.name+"control", "Hello."
	return c
}

func (c *matrixCell) has(t trait) bool { return c.traits&t == t }
func (c *matrixCell) note(answer any)  { c.answer = fmt.Sprintf("%.400s", fmt.Sprint(answer)) }
func (c *matrixCell) String() string   { return c.way.name + " to " + c.to[0] }

// run tests all cells of a guard together, because some guards are settings of the whole site.
func (m *matrix) run(g mailGuard) {
	var cells []*matrixCell
	for _, way := range waysIn {
		for _, other := range []trait{toRemote, toLocal} {
			if traits := way.traits &^ other; traits&toAny != 0 && traits&g.needs == g.needs && (g.needsAny == 0 || traits&g.needsAny != 0) {
				cells = append(cells, m.newCell(way, traits))
			}
		}
	}
	m.send(cells, mailGuard{})
	for _, c := range cells {
		c.expect(1, "the guard is off")
		c.subject = c.name + "probe"
	}
	m.send(cells, g)
	for _, c := range cells {
		c.judge(g)
	}
	if len(m.queued()) > 0 {
		m.must("queue.act", fields{"action": "delete", "filter": fields{}})
	}
}

// send sends each cell's message under a guard, and waits until the node has finished with them.
func (m *matrix) send(cells []*matrixCell, g mailGuard) {
	var steps []func()
	for _, c := range cells {
		if g.message != nil {
			g.message(c)
		}
		steps = append(steps, c.way.prepare(c))
	}
	if g.site != nil {
		g.site(m)
	}
	for i, c := range cells {
		if g.cell != nil {
			g.cell(c)
		}
		steps[i]()
	}
	for _, c := range cells {
		await(m.t, c.String(), func() bool { return c.isHandled == nil || c.isHandled() })
	}
	m.settle()
}

func (m *matrix) queued() []admin.QueueEntry {
	return as[struct{ Entries []admin.QueueEntry }](m.t, m.must("queue.list", fields{"limit": 1000}).String()+"\n").Entries
}

// settle waits until all that is left in the queue has been held or deferred. Mail is in the queue
// from its acceptance until its arrival, so mail that has not arrived by then was stopped.
func (m *matrix) settle() {
	for p := newPoller(m.t); ; {
		moving := slices.DeleteFunc(m.queued(), func(e admin.QueueEntry) bool {
			return e.Held || strings.HasPrefix(e.Reason, "calendar message deferred") || e.Attempts > 0 && e.Reason != "" && e.Notice == "" && e.Next.After(time.Now())
		})
		if len(moving) == 0 {
			return
		}
		if !p.pause() {
			m.t.Fatalf("the queue does not finish with %+v", moving)
		}
	}
}

func (c *matrixCell) judge(g mailGuard) {
	exempt := c.way.source.Skips[g.stage]
	if c.way.source == pipeline.List { // the post was submitted first, which skips nothing
		exempt = ""
	}
	if exempt == "" && g.except != nil {
		exempt = g.except(c)
	}
	if g.reopen != nil {
		g.reopen(c)
	}
	switch {
	case g.shows != nil:
		if c.expect(1, "this guard stops nothing") && g.shows(c) != (exempt == "") {
			c.t.Errorf("%s: the guard's effect is %v, and the declared exception is %q", c, exempt != "", exempt)
		}
	case exempt != "":
		c.expect(1, exempt)
	default:
		c.expect(g.copies, "the guard applies")
	}
}

// mail returns the recipient's copies of the current message.
func (c *matrixCell) mail() (copies []string) {
	if c.has(toLocal) {
		client := login(c.t, c.node.IMAP, c.recipient)
		defer client.Close()
		for _, raw := range fetchAll(c.t, client) {
			copies = append(copies, string(raw))
		}
	}
	for _, a := range c.far.all() {
		for _, to := range a.to {
			if to == c.to[0] {
				copies = append(copies, a.raw)
			}
		}
	}
	return slices.DeleteFunc(copies, func(raw string) bool { return !strings.Contains(raw, c.subject) })[c.earlier:]
}

// expect checks the number of copies in the recipient's inbox and, for a meeting, in their calendar.
func (c *matrixCell) expect(want int, because string) bool {
	if got := len(c.mail()); got != want {
		c.t.Errorf("%s: %d copies arrived, want %d because %s; the client was told: %s", c, got, want, because, c.answer)
		return false
	}
	if c.isMeeting && c.has(toLocal) {
		var got int
		await(c.t, c.String()+": the event", func() bool { // after slow checks, the event follows its mail
			res, events := c.jmap(c.recipient).Do("GET", c.calendarURL(c.recipient.Address), "", nil)
			got = bytes.Count(events, []byte("SUMMARY:"+c.subject))
			return res.StatusCode == http.StatusOK && got >= want
		})
		if got != want {
			c.t.Errorf("%s: the calendar has %d copies, want %d because %s", c, got, want, because)
		}
	}
	return true
}
