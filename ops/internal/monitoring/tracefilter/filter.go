package tracefilter

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// Filter is a prepared admin.TraceFilter.
type Filter struct {
	admin.TraceFilter
	text, sender, recipient []word
}

// maxWords bounds the work per row. Further words of a field are ignored.
const maxWords = 8

// New prepares a filter.
func New(f admin.TraceFilter) *Filter {
	return &Filter{TraceFilter: f, text: parseWords(f.Text, f.Exact), sender: parseWords(f.Sender, false), recipient: parseWords(f.Recipient, false)}
}

// Matches reports whether a row meets all conditions. Targets are further addresses that the
// message went to, such as the members of a group.
func (f *Filter) Matches(row *admin.TraceRow, targets []string) bool {
	return slices.ContainsFunc(row.Outcomes, f.Allows) && f.MatchesEnvelope(row, targets)
}

// Allows reports whether an outcome is among the wanted ones.
func (f *Filter) Allows(outcome string) bool {
	return len(f.Outcomes) == 0 || slices.Contains(f.Outcomes, outcome)
}

// MatchesEnvelope is Matches without regard to the outcomes.
func (f *Filter) MatchesEnvelope(row *admin.TraceRow, targets []string) bool {
	if row.Time.Before(f.Since) || !f.Until.IsZero() && !row.Time.Before(f.Until) {
		return false
	}
	isSender := func(w word) bool {
		return row.Sender != nil && w.in(*row.Sender) || row.Account != "" && w.in(row.Account)
	}
	isRecipient := func(w word) bool {
		return slices.ContainsFunc(row.Recipients, w.in) || slices.ContainsFunc(targets, w.in)
	}
	isAnything := func(w word) bool {
		if w.network.IsValid() {
			client, _ := netip.ParseAddr(row.Client) // the zero address is in no network
			return w.network.Contains(client)
		}
		if w.text == "" {
			return isSender(w)
		}
		return w.text == row.ID || w.text == row.QueueID || isSender(w) || isRecipient(w) || w.in(row.MessageID) ||
			!w.whole && slices.ContainsFunc([]string{row.Client, row.Helo, row.Reply, row.Reason}, w.in)
	}
	return all(f.sender, isSender) && all(f.recipient, isRecipient) && all(f.text, isAnything)
}

func all(words []word, holds func(word) bool) bool {
	return !slices.ContainsFunc(words, func(w word) bool { return !holds(w) })
}

// word is one search term.
type word struct {
	text      string // in lower case, without angle brackets
	canonical string // the stored spelling, which differs for internationalized domains
	whole     bool
	network   netip.Prefix
}

func parseWords(text string, exact bool) (words []word) {
	if exact {
		return []word{parseWord(strings.TrimSpace(text), true)}
	}
	fields := strings.Fields(text)
	for _, field := range fields[:min(len(fields), maxWords)] {
		words = append(words, parseWord(field, false))
	}
	return words
}

func parseWord(text string, exact bool) word {
	w := word{text: normalize(text), whole: exact}
	w.canonical = w.text
	if network, ok := parseNetwork(w.text); ok && !exact {
		w.network = network
	} else if a, err := smtp.ParseAddress(w.text); err == nil && strings.Contains(a.Domain, ".") {
		w.canonical, w.whole = a.Canonical(), true
	} else if domain, err := smtp.ParseDomain(strings.TrimPrefix(w.text, "@")); err == nil && domain != strings.TrimPrefix(w.text, "@") {
		w.canonical = domain
	}
	w.whole = w.whole || w.text == "" // "<>" is the null sender
	return w
}

func parseNetwork(text string) (netip.Prefix, bool) {
	if a, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil {
		return netip.PrefixFrom(a.Unmap(), a.Unmap().BitLen()), true
	}
	network, err := netip.ParsePrefix(text)
	return network, err == nil
}

func normalize(text string) string { return strings.ToLower(strings.Trim(text, "<>")) }

func (w word) in(field string) bool {
	field = normalize(field)
	if w.whole {
		return field == w.text || field == w.canonical
	}
	return strings.Contains(field, w.text) || strings.Contains(field, w.canonical)
}
