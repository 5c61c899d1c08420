package meters

import (
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/monitoring/statistics"
	"github.com/quorumail/quorumail/ops/metrics"
)

// Totals returns the counters behind the charts of the admin UI.
func (f *Set) Totals() statistics.Totals {
	c := f.MailCounts()
	judged := func(verdict string) int64 {
		return metrics.Sum(f.SMTP.Judged, "mx", verdict) + metrics.Sum(f.SMTP.Judged, "lmtp", verdict)
	}
	mail := admin.MailVolume{Received: c.In, Rejected: c.Refused, Bounced: metrics.Sum(f.Queue.Attempts, "failed"),
		Junk: judged("filed as junk"), Quarantined: judged("quarantined"), Blocked: judged("refused")}
	for _, mode := range []string{"submission", "submissions", "jmap"} {
		mail.Sent += metrics.Sum(f.SMTP.Messages, mode, "accepted")
	}
	return statistics.Totals{Mail: mail, Writes: durations(f.Replica.ProposeSeconds), Attempts: durations(f.Queue.AttemptSeconds)}
}

func durations(h prometheus.Histogram) statistics.Durations {
	var m dto.Metric
	_ = h.Write(&m) // a histogram's Write cannot fail
	return statistics.Durations{Count: int64(m.GetHistogram().GetSampleCount()), Seconds: m.GetHistogram().GetSampleSum()}
}
