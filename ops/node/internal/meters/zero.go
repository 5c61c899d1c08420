package meters

// exportZeros creates the labelled series that the dashboard and the alert rules in deploy read.
// A series otherwise appears with its first event, which Prometheus's rate and increase then miss.
func (f *Set) exportZeros() {
	for _, mode := range []string{"mx", "lmtp", "submission", "submissions", "jmap"} {
		f.SMTP.Connections.WithLabelValues(mode)
		for _, result := range []string{"accepted", "deferred", "refused"} {
			f.SMTP.Messages.WithLabelValues(mode, result)
			f.SMTP.Recipients.WithLabelValues(mode, result)
		}
	}
	for _, verdict := range []string{"accepted", "tagged", "filed as junk", "put off", "held", "quarantined", "refused", "late"} {
		f.SMTP.Judged.WithLabelValues("mx", verdict)
	}
	for _, result := range []string{"delivered", "deferred", "failed", "unknown"} {
		f.Remote.Recipients.WithLabelValues(result)
	}
	for _, result := range []string{"accepted", "denied", "slowed", "unavailable"} {
		f.Directory.Logins.WithLabelValues(result)
	}
}
