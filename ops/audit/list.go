package audit

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	defaultPage = 100
	maxPage     = 1000
	readWait    = 5 * time.Second
)

// search is a query, and who asks.
type search struct {
	admin.AuditQuery
	reader admin.Scope
}

func newSearch(q admin.AuditQuery, reader admin.Scope) (search, error) {
	s := search{q, reader}
	s.Who, s.Text, s.Domain, s.Limit = mime.FoldText(q.Who), mime.FoldText(q.Text), admin.DomainOf(q.Domain), min(cmp.Or(q.Limit, defaultPage), maxPage)
	switch key, err := hex.DecodeString(q.Before); {
	case err != nil || len(key) != 0 && len(key) != keyBytes:
		return s, store.Errorf(store.ErrInvalid, "%.100q is not a valid audit entry ID", q.Before)
	case q.Limit < 0:
		return s, store.Errorf(store.ErrInvalid, "the limit must not be negative, but is %d", q.Limit)
	case q.Domain != "" && s.Domain == "":
		return s, i18n.Errorf(store.ErrInvalid, "audit.bad-domain", "%.300q is not a valid domain", q.Domain)
	case !slices.Contains([]string{"", admin.OutcomeDone, admin.OutcomeFailed, admin.OutcomeDenied, admin.OutcomeUnknown}, q.Outcome):
		return s, store.Errorf(store.ErrInvalid, "unknown outcome %.100q: choose done, failed, denied or unknown", q.Outcome)
	}
	return s, nil
}

func (l *Log) list(ctx context.Context, q admin.AuditQuery) (page admin.AuditPage, err error) {
	s, err := newSearch(q, admin.CallerOf(ctx).Scope)
	if err != nil {
		return page, err
	}
	ctx, cancel := context.WithTimeout(ctx, readWait)
	defer cancel()
	if l.cfg.Store.ReadBarrier(ctx) != nil {
		return page, i18n.Errorf(store.ErrUnavailable, "audit.unreadable", "cannot read the audit log, because the cluster may have no quorum (see: quorumail status)")
	}
	_ = l.flush(ctx) // Run tries again
	v := l.cfg.Store.View()
	defer v.Close()
	if page.Entries, err = s.entries(v); err != nil {
		return page, err
	}
	events, err := s.ruleEvents(v)
	page.Entries = append(page.Entries, events...)
	slices.SortFunc(page.Entries, func(a, b admin.AuditEntry) int { return strings.Compare(a.ID, b.ID) })
	if len(page.Entries) > s.Limit {
		page.Entries, page.Next = page.Entries[:s.Limit], page.Entries[s.Limit-1].ID
	}
	return page, err
}

// entries finds one more than a page takes, if there is one.
func (s search) entries(v *state.View) ([]admin.AuditEntry, error) {
	found := []admin.AuditEntry{}
	var failed error
	// Not entries.Each, which would decode all earlier pages.
	err := v.EachMemo(record.Site, entries.Kind, nil, func(key []byte, m *storepb.Memo) bool {
		if hex.EncodeToString(key) <= s.Before {
			return true
		}
		var e entry
		if failed = json.Unmarshal(m.Value, &e); failed == nil && e.showTo(s.reader) && s.matches(e) {
			e.Text = e.text()
			found = append(found, e.AuditEntry)
		}
		return failed == nil && len(found) <= s.Limit && !e.Time.Before(s.Since)
	})
	return found, errors.Join(err, failed)
}

// showTo tells whether a reader may see the entry. The administrator of a domain sees what its administrators asked for. Of what others did to it
// he is not told the details, which may name another domain.
func (e *entry) showTo(reader admin.Scope) bool {
	foreign := func(domain string) bool { return !reader.Manages(domain) }
	if reader.Site || len(e.ActorDomains) > 0 && !slices.ContainsFunc(e.ActorDomains, foreign) {
		return true
	}
	e.Details, e.From = nil, ""
	return reader.Manages(e.Subject) && e.Outcome != admin.OutcomeDenied
}

func (s search) matches(e entry) bool {
	return e.ID > s.Before && !e.Time.Before(s.Since) && (s.Until.IsZero() || e.Time.Before(s.Until)) &&
		(s.Method == "" || admin.Within(e.Method, s.Method)) && (s.Outcome == "" || e.Outcome == s.Outcome) &&
		(s.Domain == "" || admin.DomainOf(e.Subject) == s.Domain) && strings.Contains(mime.FoldText(e.Who), s.Who) &&
		(s.Text == "" || strings.Contains(mime.FoldText(e.line()), s.Text))
}
