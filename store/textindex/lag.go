package textindex

import (
	"time"

	"github.com/quorumail/quorumail/store"
)

// arrival says that a mailbox's messages from a UID on did not arrive before a time.
type arrival struct {
	from store.UID
	at   time.Time
}

// maxArrivals bounds the arrivals of a job. Leaving one out can only overstate the lag.
const maxArrivals = 64

// arrived notes when the messages came that the job has not counted yet.
func (j *job) arrived(at time.Time) {
	if j.waiting == 0 {
		j.arrivals = nil
	}
	if n := len(j.arrivals); n > 0 && at.Sub(j.arrivals[n-1].at) < time.Second/2 {
		return
	}
	if len(j.arrivals) == maxArrivals {
		var thinned []arrival
		for i := 0; i < maxArrivals; i += 2 {
			thinned = append(thinned, j.arrivals[i])
		}
		j.arrivals = thinned
	}
	j.arrivals = append(j.arrivals, arrival{j.uidNext, at})
}

// indexedBelow moves j.since to the oldest message that still waits.
func (j *job) indexedBelow(uid store.UID) {
	for len(j.arrivals) > 1 && j.arrivals[1].from <= uid {
		j.arrivals = j.arrivals[1:]
	}
	j.since = j.arrivals[0].at
	if j.deferred == 0 || j.deferredSince.IsZero() {
		j.deferredSince = j.since
	}
}

// lag returns how long the job's oldest unindexed message has waited.
func (j *job) lag(now time.Time) time.Duration {
	switch {
	case j.deferred > 0:
		return now.Sub(j.deferredSince)
	case j.waiting > 0:
		return now.Sub(j.since)
	}
	return 0
}
