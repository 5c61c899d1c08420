package mailflow

import (
	"context"
	"io"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/reports"
	"github.com/quorumail/quorumail/queue/route/dns"
	"github.com/quorumail/quorumail/store/storepb"
)

// newReporter returns the collector and sender of DMARC and TLS reports. The queue is created later.
func (f *Flow) newReporter(resolver dns.Resolver) *reports.Reporter {
	return reports.New(reports.Config{Store: f.Replica, Resolver: origin.Texts{Resolver: resolver}, Leads: f.Cluster.IsLeader, Resolve: f.Directory.Resolve,
		Addresses: func() []string { return config.ReportsAddresses.From(f.Directory.Lookup) }, Sends: f.sendsReports, From: f.reportsFrom,
		Post: func(ctx context.Context, to []string, memos []*storepb.MemoChange, write func(io.Writer) error) error {
			return f.Queue.Post(ctx, to, memos, write)
		}, Now: time.Now, Logger: f.Logger})
}

func (f *Flow) sendsReports(kind reports.Kind) bool {
	which := config.ReportsSend.From(f.Directory.Lookup)
	return which == "both" || which == string(kind)
}

// reportsFrom returns the first address that receives reports, or else the postmaster.
func (f *Flow) reportsFrom() smtp.Address {
	for _, address := range config.ReportsAddresses.From(f.Directory.Lookup) {
		if a, err := smtp.ParseAddress(address); err == nil {
			return a
		}
	}
	return f.postmaster()
}

// FlushReports stores this node's counts when it stops. It waits at most two seconds.
func (f *Flow) FlushReports(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	if err := f.Reporter.Flush(ctx); err != nil {
		f.Logger.Info("failed to store the latest counts for DMARC and TLS reports", "pkg", "node", "err", err)
	}
}
