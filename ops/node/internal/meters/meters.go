package meters

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/certificate/renewal"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/internal/calendars/imip"
	"github.com/quorumail/quorumail/ops/internal/records/archiveadmin"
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

// Set has the metrics of each component.
type Set struct {
	Archive   *archiveadmin.Metrics
	Replica   *replica.Metrics
	Directory *directory.Metrics
	SMTP      *smtpd.Metrics
	IMAP      *imapd.Metrics
	JMAP      *jmapd.Metrics
	POP3      *pop3d.Metrics
	LDAP      *ldapd.Metrics
	DNSServer *dnsd.Metrics
	Sieve     *managesieved.Metrics
	HTTPS     *web.Metrics
	Queue     *queue.Metrics
	Rules     *rules.Metrics
	Resolver  *dns.Metrics
	Remote    *remote.Metrics
	Search    *textindex.Metrics
	Filter    *filter.Metrics
	ACME      *renewal.Metrics
	IMIP      *imip.Metrics

	queueAge prometheus.Gauge
}

// New returns a Set in which all metrics are zero.
func New() *Set {
	f := &Set{Archive: archiveadmin.NewMetrics(), Replica: replica.NewMetrics(), Directory: directory.NewMetrics(), SMTP: smtpd.NewMetrics(), IMAP: imapd.NewMetrics(),
		JMAP: jmapd.NewMetrics(), POP3: pop3d.NewMetrics(), LDAP: ldapd.NewMetrics(), DNSServer: dnsd.NewMetrics(),
		Sieve: managesieved.NewMetrics(), HTTPS: web.NewMetrics(), Queue: queue.NewMetrics(), Rules: rules.NewMetrics(),
		Resolver: dns.NewMetrics(), Remote: remote.NewMetrics(), Search: textindex.NewMetrics(), Filter: filter.NewMetrics(), ACME: renewal.NewMetrics(),
		IMIP: imip.NewMetrics()}
	f.queueAge = prometheus.NewGauge(prometheus.GaugeOpts{Name: "quorumail_queue_oldest_seconds",
		Help: "Longest wait of a queued message, without held and scheduled mail (cluster-wide); 0 if unknown."})
	f.exportZeros()
	return f
}

// SetQueueAge records the longest wait in the queue. Nil means that this node does not know it.
func (f *Set) SetQueueAge(seconds *float64) {
	if seconds == nil {
		f.queueAge.Set(0)
		return
	}
	f.queueAge.Set(*seconds)
}

// Collectors returns all metrics of the set.
func (f *Set) Collectors() []prometheus.Collector {
	return []prometheus.Collector{f.Archive, f.Replica, f.Directory, f.SMTP, f.IMAP, f.JMAP, f.POP3, f.LDAP, f.DNSServer, f.Sieve, f.HTTPS,
		f.Queue, f.Rules, f.Resolver, f.Remote, f.Search, f.Filter, f.ACME, f.IMIP, f.queueAge}
}

// MailCounts returns the totals for the weekly report.
func (f *Set) MailCounts() (c admin.MailCounts) {
	for _, mode := range []string{"mx", "lmtp"} {
		c.In += metrics.Sum(f.SMTP.Messages, mode, "accepted")
		c.Refused += metrics.Sum(f.SMTP.Messages, mode, "refused") + metrics.Sum(f.SMTP.Recipients, mode, "refused")
	}
	c.Out, c.Returned = metrics.Sum(f.Remote.Recipients, "delivered"), metrics.Sum(f.Remote.Recipients, "failed")
	return c
}

// Sessions returns the number of open client sessions.
func (f *Set) Sessions() (open int) {
	for _, c := range []prometheus.Collector{f.SMTP.Connections, f.IMAP.Sessions, f.POP3.Sessions, f.Sieve.Sessions, f.HTTPS.Connections} {
		open += int(metrics.Sum(c))
	}
	return open
}
