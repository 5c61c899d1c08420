package statistics

import (
	"cmp"
	"context"
	"sort"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// Register adds the method "statistics" to the admin API.
func (h *History) Register(s *admin.Server) {
	admin.Handle(s, "statistics", h.report)
	s.Describe(admin.Method{Name: "statistics", Summary: "Show mail volume, spam, queue age, latency and disk use over time", Effect: admin.Reads, Who: admin.SiteAdmins})
}

func (h *History) report(ctx context.Context, r admin.StatisticsRequest) (admin.Statistics, error) {
	zone := h.cfg.Zone()
	if asked, err := time.LoadLocation(r.TimeZone); err == nil && r.TimeZone != "" { // a browser may know newer zones
		zone = asked
	}
	starts := pointStarts(cmp.Or(r.Range, "day"), h.cfg.Now().In(zone))
	if starts == nil {
		return admin.Statistics{}, i18n.Errorf(store.ErrInvalid, "api.unknown-range", "unknown range %.100q: choose day, week or month", r.Range)
	}
	missing := h.copyFromOthers(ctx) // which also has every node take a sample
	return admin.Statistics{Points: points(starts, h.since(starts[0])), Unreachable: missing.Unreachable, Outdated: missing.Outdated}, nil
}

// pointStarts returns when each point of a range begins, or nil for an unknown range. The last
// point contains now.
func pointStarts(name string, now time.Time) (starts []time.Time) {
	year, month, day := now.Date()
	var count int
	var back func(steps int) time.Time
	switch name {
	case "day":
		count, back = 48, func(n int) time.Time { return now.Truncate(bucketSpan).Add(-time.Duration(n) * bucketSpan) }
	case "week":
		count, back = 28, func(n int) time.Time { return time.Date(year, month, day, 6*(now.Hour()/6-n), 0, 0, 0, now.Location()) }
	case "month":
		count, back = 30, func(n int) time.Time { return time.Date(year, month, day-n, 0, 0, 0, 0, now.Location()) }
	}
	for n := count - 1; n >= 0; n-- {
		starts = append(starts, back(n))
	}
	return starts
}

// points sums buckets, none of which starts before starts[0].
func points(starts []time.Time, buckets []Bucket) []admin.StatisticsPoint {
	groups := make([][]Bucket, len(starts))
	for _, b := range buckets {
		i := sort.Search(len(starts), func(i int) bool { return starts[i].Unix() > b.Start }) - 1
		groups[i] = append(groups[i], b)
	}
	list := make([]admin.StatisticsPoint, len(starts))
	for i, start := range starts {
		list[i] = point(start, groups[i])
	}
	return list
}

func point(start time.Time, buckets []Bucket) admin.StatisticsPoint {
	p := admin.StatisticsPoint{Time: start, DiskPercent: map[string]float64{}}
	if len(buckets) == 0 {
		return p
	}
	var sum Totals
	for _, b := range buckets {
		sum.add(b.Totals, 1)
		p.QueueAgeSeconds = highest(p.QueueAgeSeconds, b.QueueAge)
		if b.DiskUsed != nil {
			p.DiskPercent[b.Node] = max(p.DiskPercent[b.Node], *b.DiskUsed)
		}
	}
	p.Mail, p.WriteSeconds, p.DeliverySeconds = &sum.Mail, sum.Writes.mean(), sum.Attempts.mean()
	return p
}
