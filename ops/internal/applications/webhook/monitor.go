package webhook

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// reportFailingAfter outlasts a restart of the application.
	reportFailingAfter = time.Minute
	reportDroppedFor   = 24 * time.Hour
)

// eachStatus calls f for each webhook in this node's copy of the state.
func (s *Service) eachStatus(f func(*storepb.Webhook, *storepb.WebhookStatus)) error {
	v := s.Store.View()
	defer v.Close()
	hooks, err := v.Webhooks()
	for _, h := range hooks {
		status, err := v.WebhookStatus(h.Id)
		if err != nil {
			return err
		}
		f(h, status)
	}
	return err
}

// Findings reports webhooks that fail, have dropped events, or were paused automatically.
func (s *Service) Findings() (found []health.Finding) {
	err := s.eachStatus(func(h *storepb.Webhook, status *storepb.WebhookStatus) {
		switch since := timeOf(status.FailingSinceUnixMs); {
		case h.Paused == state.PausedByRestore:
			found = append(found, health.MailWebhookRestored(h.Name))
		case h.Paused == state.PausedByEndpoint:
			found = append(found, health.MailWebhookGone(h.Name))
		case h.Paused == "" && !since.IsZero() && s.Now().Sub(since) >= reportFailingAfter:
			found = append(found, health.MailWebhookFailing(h.Name, since, status.LastError))
		}
		if s.Now().Sub(timeOf(status.LastDroppedUnixMs)) < reportDroppedFor {
			found = append(found, health.MailWebhookDropped(h.Name))
		}
	})
	if err != nil {
		return health.Unreadable.Of("webhooks", "failed to read the webhooks: "+err.Error())
	}
	return found
}

// Collector returns the metrics. They are totals of the cluster.
func (s *Service) Collector() prometheus.Collector { return collector{s} }

type collector struct{ service *Service }

// Describe names no metric, because they come and go with the webhooks.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	var set metric.Set
	backlog := set.GaugeVec("quorumail_webhook_backlog_events", "Events that wait to be sent.", "webhook")
	requests := set.CounterVec("quorumail_webhook_requests_total", "Attempts to send an event, by result.", "webhook", "result")
	dropped := set.CounterVec("quorumail_webhook_dropped_total", "Events that will never be sent, by reason.", "webhook", "reason")
	_ = c.service.eachStatus(func(h *storepb.Webhook, s *storepb.WebhookStatus) { // Findings reports the error
		backlog.WithLabelValues(h.Name).Set(float64(s.Backlog))
		requests.WithLabelValues(h.Name, "ok").Add(float64(s.Sent))
		requests.WithLabelValues(h.Name, "failed").Add(float64(s.Failures))
		dropped.WithLabelValues(h.Name, "overflow").Add(float64(s.Overflowed))
		dropped.WithLabelValues(h.Name, "expired").Add(float64(s.Expired))
	})
	set.Collect(ch)
}
