package statistics

import (
	"time"

	"github.com/quorumail/quorumail/ops/admin"
)

// bucketSpan divides every time zone offset in common use, so buckets add up to local days.
const bucketSpan = 30 * time.Minute

// Reading is the state of a node's metrics at one moment.
type Reading struct {
	Totals            // since the process started
	QueueAge *float64 // in seconds; nil: unknown
	DiskUsed *float64 // in percent, of the fuller disk; nil: unknown
}

// Totals are the figures that add up over time and over nodes.
type Totals struct {
	Mail     admin.MailVolume `json:"mail,omitzero"`
	Writes   Durations        `json:"writes,omitzero"`
	Attempts Durations        `json:"attempts,omitzero"` // of remote delivery
}

// Durations sums how long operations took.
type Durations struct {
	Count   int64   `json:"n"`
	Seconds float64 `json:"s"`
}

// add adds other, or subtracts it if sign is -1.
func (t *Totals) add(other Totals, sign int64) {
	t.Mail.Received += sign * other.Mail.Received
	t.Mail.Sent += sign * other.Mail.Sent
	t.Mail.Rejected += sign * other.Mail.Rejected
	t.Mail.Bounced += sign * other.Mail.Bounced
	t.Mail.Junk += sign * other.Mail.Junk
	t.Mail.Quarantined += sign * other.Mail.Quarantined
	t.Mail.Blocked += sign * other.Mail.Blocked
	t.Writes.add(other.Writes, sign)
	t.Attempts.add(other.Attempts, sign)
}

func (d *Durations) add(other Durations, sign int64) {
	d.Count += sign * other.Count
	d.Seconds += float64(sign) * other.Seconds
}

func (d Durations) mean() *float64 {
	if d.Count <= 0 {
		return nil
	}
	mean := d.Seconds / float64(d.Count)
	return &mean
}

// Key names a bucket. Only the process that it names changes the bucket.
type Key struct {
	Node    string `json:"node"`
	Process int64  `json:"process"` // when it started, in Unix nanoseconds
	Start   int64  `json:"start"`   // Unix time
}

// Bucket is what one process observed within one bucketSpan.
type Bucket struct {
	Key
	Samples int `json:"samples"` // of two copies, the one with more is newer
	Totals
	QueueAge *float64 `json:"queue_age,omitempty"` // the highest reading
	DiskUsed *float64 `json:"disk_used,omitempty"` // the highest reading
}

func highest(a, b *float64) *float64 {
	if a == nil || b != nil && *b > *a {
		return b
	}
	return a
}
