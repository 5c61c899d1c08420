package adminapi

import (
	"context"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/reports"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// collectTime is how long an administrator waits for reports that have just come.
const collectTime = 10 * time.Second

// sumReports sums up the reports that came, up to this moment.
func (a *API) sumReports(ctx context.Context, r admin.ReportsRequest) (out admin.Reports, err error) {
	if r.Days < 1 || r.Days > reports.KeepDays {
		return out, store.Errorf(store.ErrInvalid, "cannot summarize %d days: choose 1 to %d, which is how long reports are kept", r.Days, reports.KeepDays)
	}
	var domain string
	err = a.read(ctx, func(v *state.View) (err error) {
		if r.Domain == "" {
			return nil
		}
		domain, _ = smtp.ParseDomain(r.Domain) // "" is not found
		if _, err = v.Domain(domain); err != nil {
			return admin.DomainError(r.Domain, err)
		}
		return nil
	})
	if err != nil {
		return out, err
	}
	collecting, cancel := context.WithTimeout(ctx, collectTime)
	defer cancel()
	if err := a.cfg.Reporter.Collect(collecting); err != nil {
		out.Warning = "some incoming reports could not be processed: " + err.Error()
	}
	v := a.cfg.Store.View()
	defer v.Close()
	out.Since = a.cfg.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -r.Days)
	out.Domains, err = reports.Sum(v, domain, out.Since)
	return out, err
}

// sendReports sends what was counted so far.
func (a *API) sendReports(ctx context.Context, _ admin.Empty) (admin.ReportsSent, error) {
	if !a.cfg.Reporter.Sends() {
		return admin.ReportsSent{}, store.Errorf(store.ErrInvalid, "sending reports is disabled: enable it with \"quorumail set reports.send both\"")
	}
	if err := a.cfg.Reporter.Flush(ctx); err != nil {
		return admin.ReportsSent{}, fmt.Errorf("save this node's report counters: %w", err)
	}
	n, err := a.cfg.Reporter.Send(ctx, true)
	if err != nil {
		err = store.Errorf(store.ErrUnavailable, "queued %d reports, but could not queue the rest yet: %w", n, err)
	}
	return admin.ReportsSent{Queued: n}, err
}
