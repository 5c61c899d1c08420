package reports

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/tlsrpt"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Limits of what is counted. Nodes that flush at the same moment may each go up to them.
const (
	maxRowBytes      = 2000  // with room for the longest names: a forger must not keep out of reports by them
	maxPending       = 1000  // rows that a node counts between two flushes
	maxRowsAtOnce    = 400   // as many of the longest fit into one command
	maxRowsPerReport = 400   // five nodes' worth fits into one command
	maxRowsPerDay    = 10000 // of one kind
	keepRows         = 3 * day
)

// topic is what one report is about.
type topic struct {
	day    string
	kind   Kind
	domain string
}

func (t topic) key() string { return keyOf(t.day, string(t.kind), t.domain) }

func topicOf(key string) topic {
	day, rest, _ := strings.Cut(key, " ")
	kind, rest, _ := strings.Cut(rest, " ")
	domain, _, _ := strings.Cut(rest, " ")
	return topic{day, Kind(kind), domain}
}

// row is something that is counted.
type row struct {
	topic
	value string // an evaluation or a tlsrpt.Session, in JSON
}

// evaluation is how a message fared, and under which record.
type evaluation struct {
	Published dmarc.Published
	Row       dmarc.Row
}

// ObserveMessage counts a stranger's message (origin.Config.Observe). One that is judged late, perhaps many times, was counted when it came.
func (r *Reporter) ObserveMessage(m *filter.Message, f *origin.Findings, action filter.Action) {
	if m.Late || f.DMARC.Record == nil || len(f.DMARC.Record.Reports) == 0 || f.DMARC.Value == "temperror" || !r.cfg.Sends(DMARC) {
		return
	}
	aligned := map[bool]string{true: "pass", false: "fail"}
	row := dmarc.Row{Source: m.Client.Unmap().String(), AlignedDKIM: aligned[f.DMARC.DKIM], AlignedSPF: aligned[f.DMARC.SPF], HeaderFrom: f.Author,
		SPF: dmarc.AuthResult{Domain: f.ForSPF, Result: f.SPF.Value}}
	if m.From.Domain != "" {
		row.EnvelopeFrom = f.ForSPF
	}
	row.Disposition, row.Override = disposition(f, action)
	room := maxRowBytes / 4 // or a forger could keep out of reports by long signatures
	for _, s := range f.DKIM {
		if room -= len(s.Domain) + len(s.Selector) + len(`{"Domain":"","Selector":"","Result":"permerror"},`); room > 0 && s.Domain != "" && s.Selector != "" {
			row.DKIM = append(row.DKIM, dmarc.AuthResult{Domain: s.Domain, Selector: hostText(s.Selector), Result: s.Value})
		}
	}
	r.count(DMARC, f.DMARC.Domain, evaluation{f.DMARC.Published(), row})
}

// disposition is what was done with a message, and why, if its domain asked for something else.
func disposition(f *origin.Findings, action filter.Action) (string, *dmarc.Override) {
	done := dmarc.None
	switch action {
	case filter.Junk:
		done = dmarc.Quarantine
	case filter.Reject:
		done = dmarc.Reject
	}
	switch {
	case f.DMARC.Value == "pass" && f.DMARC.Policy != dmarc.None:
		return "pass", nil
	case f.DMARC.Value == "pass":
	case f.Forwarder != "":
		return string(done), &dmarc.Override{Type: "trusted_forwarder"}
	case done != f.DMARC.Policy:
		return string(done), &dmarc.Override{Type: "local_policy"}
	case f.DMARC.Record.Testing:
		return string(done), &dmarc.Override{Type: "policy_test_mode"}
	}
	return string(done), nil
}

// ObserveSession counts a connection to another site's mail server (queue.Protection.Observe).
func (r *Reporter) ObserveSession(s tlsrpt.Session) {
	if domain, err := smtp.ASCIIDomain(s.Policy.Domain); err == nil && r.cfg.Sends(TLS) {
		s.Policy.Domain = domain
		r.count(TLS, domain, s)
	}
}

func (r *Reporter) count(kind Kind, domain string, what any) {
	if value, err := json.Marshal(what); err == nil && len(value) <= maxRowBytes {
		r.add(row{topic{dayOf(r.cfg.Now()), kind, domain}, string(value)}, 1)
	}
}

func (r *Reporter) add(x row, n int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pending[x] > 0 || len(r.pending) < maxPending {
		r.pending[x] += n
	}
}

// Flush adds what this node has counted to what all have. Counts whose fate is unknown are given up, so that none counts twice.
func (r *Reporter) Flush(ctx context.Context) error {
	r.mu.Lock()
	pending := r.pending
	r.pending = map[row]int64{}
	r.mu.Unlock()
	var failed error
	for rows := range slices.Chunk(slices.Collect(maps.Keys(pending)), maxRowsAtOnce) {
		part := make(map[row]int64, len(rows))
		for _, x := range rows {
			part[x] = pending[x]
		}
		failed = errors.Join(failed, r.flush(ctx, part))
	}
	return failed
}

func (r *Reporter) flush(ctx context.Context, pending map[row]int64) error {
	v := r.cfg.Store.View()
	changes, err := additions(v, pending)
	v.Close()
	if err != nil {
		return err
	}
	if err = r.change(ctx, changes); errors.Is(err, store.ErrUnavailable) {
		for x, n := range pending {
			r.add(x, n)
		}
	}
	return err
}

// additions leaves out the new rows for which there is no room.
func additions(v *state.View, pending map[row]int64) (changes []record.Change, err error) {
	known, rows := map[string]bool{}, map[topic]int{} // a topic without a domain stands for all
	take := func(t topic) { rows[t]++; rows[topic{day: t.day, kind: t.kind}]++ }
	err = observations.Each(v, record.Site, "", func(stored record.Row[string]) bool {
		known[stored.Key] = true
		take(topicOf(stored.Key))
		return true
	})
	for x, n := range pending {
		key := x.key() + digest(x.value)
		if !known[key] {
			if rows[x.topic] >= maxRowsPerReport || rows[topic{day: x.day, kind: x.kind}] >= maxRowsPerDay {
				continue
			}
			take(x.topic)
		}
		changes = append(changes, observations.Put(record.Site, key, x.value).Add(n))
	}
	return changes, err
}
