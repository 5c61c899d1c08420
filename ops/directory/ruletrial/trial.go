package ruletrial

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/queue/filter"
)

// maxRequestBytes leaves room for a message of 10 MiB in base64.
const maxRequestBytes = 14 << 20

// Register serves "policy.try".
func Register(s *admin.Server, d *directory.Directory) {
	s.Describe(admin.Method{Name: "policy.try", Summary: "Test the policy rules against a message", Effect: admin.Reads, Who: admin.SiteAdmins,
		MaxRequestBytes: maxRequestBytes})
	admin.Handle(s, "policy.try", func(ctx context.Context, r admin.RuleTrial) (admin.RuleVerdict, error) {
		records, err := d.Rules(ctx)
		if err != nil {
			return admin.RuleVerdict{}, err
		}
		var rules []filter.Rule
		for _, record := range records {
			if !record.Disabled {
				rules = append(rules, directory.FilterRule(record))
			}
		}
		aliases, err := d.AliasDomains(ctx)
		if err != nil {
			return admin.RuleVerdict{}, err
		}
		return try(ctx, rules, aliases, r)
	})
}

func try(ctx context.Context, rules []filter.Rule, aliases filter.AliasDomains, r admin.RuleTrial) (none admin.RuleVerdict, err error) {
	m, err := Envelope(r)
	if err != nil {
		return none, err
	}
	m.Open = func() (io.ReadCloser, error) {
		content, err := Saved(bytes.NewReader(r.Message), "the text")
		return io.NopCloser(content), err
	}
	if _, err := m.Open(); err != nil { // also where no rule would read it
		return none, err
	}
	set, err := filter.Compile(rules)
	if err != nil {
		return none, fmt.Errorf("compile the rules: %w", err)
	}
	e, err := set.WithAliasDomains(aliases).Explain(ctx, m)
	return Verdict(e), err
}

// Verdict is an explanation as administrators get it.
func Verdict(e filter.Explanation) admin.RuleVerdict {
	out := admin.RuleVerdict{Verdict: e.Verdict.Action.String(), Reply: e.Verdict.Reply, Headers: []string{}, Rules: append([]string{}, e.Verdict.Rules...), Matches: []admin.RuleMatch{}, Truncated: e.Truncated,
		SkipsAttachmentCheck: e.Verdict.SkipAttachments}
	if e.Verdict.Action != filter.Reject && e.Verdict.Action != filter.Tempfail { // what is refused is not changed
		for _, h := range e.Verdict.Headers {
			out.Headers = append(out.Headers, strings.TrimRight(h, "\r\n"))
		}
	}
	for _, m := range e.Matches {
		out.Matches = append(out.Matches, admin.RuleMatch{ID: m.Rule.ID, Action: m.Rule.Action, Where: m.Where, Excerpt: m.Excerpt, Counts: m.Counts, Legacy: m.Rule.Legacy})
	}
	return out
}
