package rejections

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/monitoring/tracefilter"
	"github.com/quorumail/quorumail/ops/internal/peercall"
)

// Method is the call between nodes that Log.Search answers.
const Method = "rejections/search"

// maxRows keeps an answer of the largest records within a frame between nodes.
const maxRows = 200

// Query selects rejections.
type Query struct {
	Filter admin.TraceFilter `json:"filter"`
	Scope  admin.Scope       `json:"scope"`  // of the administrator
	Before string            `json:"before"` // only records with a lower ID; "": all
	Limit  int               `json:"limit"`
}

// Result has the newest matching rejections, ordered by descending ID.
type Result struct {
	Rows []admin.TraceRow `json:"rows"`
	More bool             `json:"more"` // older ones match too
}

// Gather searches the rejections of all store nodes.
func Gather(ctx context.Context, nodes peercall.Nodes, q Query) (all Result, missing peercall.Missing) {
	answers, missing := peercall.AskAll[Result](ctx, nodes, Method, q)
	for _, a := range answers {
		all.Rows, all.More = append(all.Rows, a.Rows...), all.More || a.More
	}
	all.keepNewest(q.Limit)
	return all, missing
}

// Search returns the matching rejections of this node.
func (l *Log) Search(q Query) (res Result) {
	filter, oldest := tracefilter.New(q.Filter), l.cfg.Now().Add(-l.cfg.Keep())
	records, _ := l.snapshot()
	for _, r := range records {
		if r.Time.Before(oldest) || q.Before != "" && r.ID >= q.Before {
			continue
		}
		row, visible := r.TraceRow, true
		if !q.Scope.Site {
			row, visible = Redact(row, q.Scope.Manages)
		}
		if !visible || !filter.Matches(&row, nil) {
			continue
		}
		if res.Rows = append(res.Rows, row); len(res.Rows) > 4*maxRows {
			res.keepNewest(q.Limit)
		}
	}
	res.keepNewest(q.Limit)
	return res
}

func (r *Result) keepNewest(limit int) {
	slices.SortFunc(r.Rows, func(a, b admin.TraceRow) int { return strings.Compare(b.ID, a.ID) })
	if limit = min(max(limit, 1), maxRows); len(r.Rows) > limit {
		r.Rows, r.More = r.Rows[:limit], true
	}
}

// Redact returns what a domain administrator may see of a rejection: mail that their accounts
// submitted, and mail to their addresses. The envelope sender grants nothing, because anybody can
// forge it.
func Redact(row admin.TraceRow, manages func(address string) bool) (_ admin.TraceRow, visible bool) {
	if row.Account != "" && manages(row.Account) {
		return row, true
	}
	own := slices.DeleteFunc(slices.Clone(row.Recipients), func(address string) bool { return !strings.Contains(address, "@") || !manages(address) })
	if len(own) < len(row.Recipients)+row.Omitted {
		row.Checks = "" // it can name the other recipients
	}
	if row.Account != "" { // another domain's user, whom the reply can name
		row.Account, row.Client, row.Helo, row.Checks = "", "", "", ""
		row.Reply = row.Reply[:min(len(row.Reply), len("550 5.7.1"))]
	}
	row.Recipients, row.Omitted = own, 0
	return row, len(own) > 0
}
