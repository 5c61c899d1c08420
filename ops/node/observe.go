package node

import (
	"context"
	"maps"
	"path/filepath"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/certificate/renewal"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/metrics"
	"github.com/quorumail/quorumail/ops/nameserver/dnsd"
	"github.com/quorumail/quorumail/protocol/imap/imapd"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/ldap/ldapd"
	"github.com/quorumail/quorumail/protocol/pop3/pop3d"
	"github.com/quorumail/quorumail/protocol/sieve/managesieved"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/protocol/web"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/remote"
	"github.com/quorumail/quorumail/queue/route/dns"
	"github.com/quorumail/quorumail/queue/rules"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/textindex"
)

// addresses are where this node listens. Administrators ask for them while listeners are still being opened.
type addresses struct {
	mu     sync.Mutex
	byName map[string]string // guarded by mu
}

func (a *addresses) add(name, address string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byName == nil {
		a.byName = map[string]string{}
	}
	a.byName[name] = address
}

func (a *addresses) all() map[string]string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.byName)
}

// figures are what the components of a node count.
type figures struct {
	replica   *replica.Metrics
	directory *directory.Metrics
	smtp      *smtpd.Metrics
	imap      *imapd.Metrics
	jmap      *jmapd.Metrics
	pop3      *pop3d.Metrics
	ldapd     *ldapd.Metrics
	dnsd      *dnsd.Metrics
	sieve     *managesieved.Metrics
	https     *web.Metrics
	queue     *queue.Metrics
	rules     *rules.Metrics
	dns       *dns.Metrics
	remote    *remote.Metrics
	texts     *textindex.Metrics
	checks    *filter.Metrics
	acme      *renewal.Metrics
}

func newFigures() figures {
	return figures{replica: replica.NewMetrics(), directory: directory.NewMetrics(), smtp: smtpd.NewMetrics(), imap: imapd.NewMetrics(), pop3: pop3d.NewMetrics(),
		sieve: managesieved.NewMetrics(), ldapd: ldapd.NewMetrics(), dnsd: dnsd.NewMetrics(),
		https: web.NewMetrics(), acme: renewal.NewMetrics(), rules: rules.NewMetrics(),
		jmap: jmapd.NewMetrics(), queue: queue.NewMetrics(), dns: dns.NewMetrics(), remote: remote.NewMetrics(), texts: textindex.NewMetrics(), checks: filter.NewMetrics()}
}

// openMetrics shows the node's figures.
func (n *node) openMetrics(ctx context.Context) (func(context.Context) error, error) {
	m, err := metrics.New(metrics.Config{Ready: n.readiness.probe, Status: n.watch.statusPage(), Logger: n.log, Collectors: []prometheus.Collector{n.figures.replica, n.figures.directory, n.figures.smtp, n.figures.imap, n.figures.pop3,
		n.figures.https, n.figures.queue, n.figures.rules, n.figures.dns, n.figures.remote, n.figures.texts, n.figures.checks,
		n.figures.jmap, n.figures.sieve, n.figures.ldapd, n.figures.dnsd, n.figures.acme, n.office, n.memory,
		metrics.Bodies(n.blobs.Stats), metrics.State(n.machine.StoreMetrics), metrics.Log(filepath.Join(n.cfg.DataDir, "raft")), metrics.Disk(n.freeBytes, n.cfg.Limits.MinFreeDiskBytes),
		metrics.Status(func() (admin.Status, error) { return n.status(ctx, admin.Empty{}) })}})
	if err != nil {
		return nil, err
	}
	l, err := n.listen("metrics", n.cfg.Listeners.Metrics)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) error { return m.Serve(ctx, l) }, nil
}
