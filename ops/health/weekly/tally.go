package weekly

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/record"
)

const (
	tallyKeep = 16 * 24 * time.Hour
	// maxSpans bounds a tally; a node that comes and goes more often counts as away for the rest of the day.
	maxSpans = 1000
)

var tallyTable = record.Declare[tally]("tally", record.OfSite, record.Transient).Expiring(tallyKeep)

// tally is what one process saw on one day.
type tally struct {
	Node string `json:"node"`
	admin.MailCounts
	Began     int64  `json:"began"`      // Unix time
	FreeBytes int64  `json:"free_bytes"` // then
	Ready     []span `json:"ready"`
}

// span is from and until, in Unix time.
type span [2]int64

func (t *tally) wasReady(from, until int64) {
	if n := len(t.Ready); n > 0 && t.Ready[n-1][1] == from {
		t.Ready[n-1][1] = until
	} else if n < maxSpans {
		t.Ready = append(t.Ready, span{from, until})
	}
}

// covered is for how many seconds of a time there is at least one of the spans.
func covered(spans []span, from, until int64) (seconds int64) {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a[0], b[0]) })
	for _, s := range spans {
		if begin, end := max(s[0], from), min(s[1], until); end > begin {
			seconds, from = seconds+end-begin, end
		}
	}
	return seconds
}

// add adds what a counter has gained.
func add(sum *admin.MailCounts, now, before admin.MailCounts) {
	sum.In += now.In - before.In
	sum.Out += now.Out - before.Out
	sum.Refused += now.Refused - before.Refused
	sum.Returned += now.Returned - before.Returned
}

// tallies are those of all nodes, the oldest first.
func (r *Reporter) tallies() (all []tally, err error) {
	v := r.cfg.Store.View()
	defer v.Close()
	err = tallyTable.Each(v, record.Site, "", func(row record.Row[tally]) bool {
		all = append(all, row.Value)
		return true
	})
	return all, err
}

// write overwrites the tally's record, so that a write of unknown outcome can be repeated.
func (r *Reporter) write(ctx context.Context, t tally) error {
	_, err := record.Commit(ctx, r.cfg.Store, tallyTable.Put(record.Site, fmt.Sprintf("%012d/%s", t.Began, t.Node), t))
	return err
}

// DailyBytes is by how much this node's disk fills in a day; 0 where that is not known. It is the lesser of the rates since yesterday and since last
// week, so that mail that was moved in on one day is soon forgotten.
//
// Deprecated: Use health.Disk.DailyBytes, which each node measures for each of its disks.
func (r *Reporter) DailyBytes(now time.Time, freeBytes int64) int64 {
	const day = 24 * 60 * 60
	all, _ := r.tallies() // or it is not known
	all = slices.DeleteFunc(all, func(t tally) bool {
		return t.Node != r.cfg.ID || now.Unix()-t.Began < day || now.Unix()-t.Began > 8*day
	})
	if len(all) == 0 {
		return 0
	}
	since := func(t tally) int64 { return int64(float64(t.FreeBytes-freeBytes) * day / float64(now.Unix()-t.Began)) }
	return max(min(since(all[0]), since(all[len(all)-1])), 0)
}
