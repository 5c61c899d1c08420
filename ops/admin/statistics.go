package admin

import "time"

// StatisticsRequest asks for the history of the cluster (method "statistics").
type StatisticsRequest struct {
	Range    string `json:"range"`               // "day" (the default) by half hours, "week" by six hours, or "month" by days
	TimeZone string `json:"time_zone,omitempty"` // the IANA zone in which days begin; default: site.time_zone
}

// Statistics is the history of all store nodes together.
type Statistics struct {
	Points      []StatisticsPoint `json:"points"`                // the oldest first; the last one is not over yet
	Unreachable []string          `json:"unreachable,omitempty"` // nodes whose last minutes are missing because they did not respond
	Outdated    []string          `json:"outdated,omitempty"`    // nodes whose version records no statistics
}

// StatisticsPoint describes the time until the next point. What was not measured is absent.
type StatisticsPoint struct {
	Time            time.Time          `json:"time"`
	Mail            *MailVolume        `json:"mail,omitempty"`
	QueueAgeSeconds *float64           `json:"queue_age_seconds,omitempty"` // the longest wait of mail that was neither held nor scheduled
	WriteSeconds    *float64           `json:"write_seconds,omitempty"`     // the mean time to replicate and apply a change
	DeliverySeconds *float64           `json:"delivery_seconds,omitempty"`  // the mean duration of a remote delivery attempt
	DiskPercent     map[string]float64 `json:"disk_percent,omitempty"`      // the highest use, by node
}

// MailVolume counts mail.
type MailVolume struct {
	Received int64 `json:"received"` // incoming messages
	Sent     int64 `json:"sent"`     // messages that users submitted
	Rejected int64 `json:"rejected"` // incoming recipients and messages, permanently
	Bounced  int64 `json:"bounced"`  // remote recipients

	// The verdicts of filtering during SMTP, for incoming mail.
	Junk        int64 `json:"junk"`
	Quarantined int64 `json:"quarantined"`
	Blocked     int64 `json:"blocked"` // also counted as rejected
}
