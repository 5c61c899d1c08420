package adminapi

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/monitoring/tracefilter"
	"github.com/quorumail/quorumail/ops/internal/rejections"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// candidates are the next rows of one source, accepted or rejected mail, the newest first.
type candidates struct {
	list []candidate
	more bool // the source goes on after list, which is then not empty
}

type candidate struct {
	row     admin.TraceRow
	hidden  bool                     // it only moves the cursor
	advance func(*admin.TraceCursor) // moves the cursor past it
}

// searchTraces returns a page of accepted mail from the state, merged with the rejections of all nodes.
func (a *API) searchTraces(ctx context.Context, r admin.TraceSearchRequest) (page admin.TracePage, err error) {
	for _, outcome := range r.Filter.Outcomes {
		if !slices.Contains(admin.TraceOutcomes(), outcome) {
			return page, i18n.Errorf(store.ErrInvalid, "queue-admin.unknown-outcome", "unknown outcome %.100q: choose from %s", outcome, strings.Join(admin.TraceOutcomes(), ", "))
		}
	}
	if r.Limit <= 0 || r.Limit > admin.MaxTraces {
		r.Limit = admin.DefaultTraces
	}
	filter := tracefilter.New(r.Filter)
	var found rejections.Result
	if a.cfg.Rejections != nil && (filter.Allows(admin.TraceRejected) || filter.Allows(admin.TraceDeferred)) {
		result, missing := a.cfg.Rejections(ctx, rejections.Query{Filter: r.Filter, Scope: admin.CallerOf(ctx).Scope, Before: r.From.Rejection, Limit: r.Limit})
		found, page.Unreachable, page.Outdated = result, missing.Unreachable, missing.Outdated
	}
	err = a.read(ctx, func(v *state.View) error {
		reader := tenantOf(ctx, v)
		accepted, err := acceptedCandidates(v, reader, filter, r)
		page.Rows, page.Next = mergeCandidates(accepted, rejectedCandidates(reader, filter, found), r.From, r.Limit)
		return err
	})
	return page, err
}

func rejectedCandidates(reader *tenant, filter *tracefilter.Filter, found rejections.Result) candidates {
	c := candidates{more: found.More}
	for _, row := range found.Rows {
		visible := true
		if reader != nil { // the nodes knew the caller's domains, but not the exceptions within them
			row, visible = rejections.Redact(row, reader.Manages)
		}
		c.list = append(c.list, candidate{row: row, hidden: !visible || !filter.Matches(&row, nil),
			advance: func(at *admin.TraceCursor) { at.Rejection = row.ID }})
	}
	return c
}

// mergeCandidates takes the newest rows of two sources. It stops when it runs out of a source that
// goes on, because the next row of that source may be newer than those of the other.
func mergeCandidates(a, b candidates, at admin.TraceCursor, limit int) (rows []admin.TraceRow, next *admin.TraceCursor) {
	rows = []admin.TraceRow{}
	for {
		if len(a.list) == 0 || len(b.list) > 0 && b.list[0].row.Time.After(a.list[0].row.Time) {
			a, b = b, a
		}
		switch {
		case len(a.list) == 0 && !a.more && !b.more:
			return rows, nil
		case len(a.list) == 0 || len(b.list) == 0 && b.more || len(rows) == limit && !a.list[0].hidden:
			return rows, &at
		}
		if !a.list[0].hidden {
			rows = append(rows, a.list[0].row)
		}
		a.list[0].advance(&at)
		a.list = a.list[1:]
	}
}
