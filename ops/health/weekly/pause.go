package weekly

import (
	"slices"

	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health/alert"
	"github.com/quorumail/quorumail/store/state"
)

// Job sends the report. It is paused in a copy of the cluster if the report has external recipients.
var Job = &pause.Job{Name: "weekly-report", HasWork: func(v *state.View) (bool, error) {
	lookup := func(name string) (string, bool) {
		value, err := v.Setting(name)
		return value, err == nil
	}
	to, err := alert.Readers(v, nil, slices.Concat(config.HealthMailTo.From(lookup), config.HealthReportTo.From(lookup)))
	return config.HealthWeeklyReport.From(lookup) && slices.ContainsFunc(to, func(r state.Recipient) bool { return r.Remote }), err
}}
