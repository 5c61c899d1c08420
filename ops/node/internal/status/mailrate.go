package status

import (
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	day = 24 * time.Hour
	// rateDays is the period of the mail rate. It covers weekdays and a weekend.
	rateDays = 7
	// metadataBytes is what a real message adds to the state, besides its body.
	metadataBytes = 3 << 10
	// A day's mail is estimated from samples evenly spaced runs of sampleEmails emails, which
	// bounds the work at any size.
	samples      = 16
	sampleEmails = 64
)

// dailyMailBytes estimates how much mail the cluster stores per day, from the mail that the state
// still has. It leaves out the busiest day, which is often an import.
func dailyMailBytes(v *state.View, now time.Time) (int64, error) {
	record, err := v.Cluster()
	if err != nil {
		return 0, err
	}
	end := store.EmailID(record.NextEmail + 1)
	_, oldest, err := firstEmail(v, 1)
	if err != nil || oldest == nil {
		return 0, err
	}
	// A few minutes of mail say little about a day, so they count as an hour.
	period := min(max(now.Sub(time.UnixMilli(oldest.ReceivedUnixMs)), time.Hour), rateDays*day)
	var days []int64
	for back := time.Duration(0); back < period; back += day {
		start, err := firstSince(v, now.Add(-back-day), end)
		if err != nil {
			return 0, err
		}
		bytes, err := storedBytes(v, start, end)
		if err != nil {
			return 0, err
		}
		days, end = append(days, bytes), start
	}
	if period >= 3*day {
		slices.Sort(days)
		days, period = days[:len(days)-1], period-day
	}
	var sum float64
	for _, bytes := range days {
		sum += float64(bytes)
	}
	return int64(sum * day.Seconds() / period.Seconds()), nil
}

// firstEmail returns the first email from an id on, or nil.
func firstEmail(v *state.View, from store.EmailID) (id store.EmailID, email *storepb.Email, err error) {
	err = v.LiveEmails(from, func(found store.EmailID, e *storepb.Email) bool {
		id, email = found, e
		return false
	})
	return id, email, err
}

// firstSince returns the id of the first email that arrived at t or later, or end if none below end
// did. Ids are given out in the order of arrival.
func firstSince(v *state.View, t time.Time, end store.EmailID) (store.EmailID, error) {
	low, high := store.EmailID(1), end
	for low < high {
		middle := low + (high-low)/2
		id, e, err := firstEmail(v, middle)
		switch {
		case err != nil:
			return 0, err
		case e != nil && id < high && e.ReceivedUnixMs < t.UnixMilli():
			low = id + 1
		default:
			high = middle
		}
	}
	return low, nil
}

// storedBytes estimates the disk space of the emails with ids from start up to end.
func storedBytes(v *state.View, start, end store.EmailID) (total int64, err error) {
	step := (end-start)/samples + 1
	for from := start; from < end && err == nil; from += step {
		until := min(from+step, end)
		var bytes, count int64
		covered := until - from
		err = v.LiveEmails(from, func(id store.EmailID, e *storepb.Email) bool {
			if id >= until {
				return false
			}
			bytes += e.EncodedBytes + metadataBytes
			if count++; count == sampleEmails {
				covered = id + 1 - from
			}
			return count < sampleEmails
		})
		total += bytes * int64(until-from) / int64(covered)
	}
	return total, err
}
