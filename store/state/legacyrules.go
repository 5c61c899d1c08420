package state

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// The first release matched the keywords of policy rules as substrings, and later releases match
// whole words. A record does not say which release stored it. So all keyword rules count as legacy
// rules while the cluster has the first release's format, in which its nodes may still take part.
// Raising the format stores that in the records.

// HasLegacyRules reports whether every keyword rule in a cluster of this format is a legacy rule.
func HasLegacyRules(format uint32) bool { return format <= store.FormatQueues }

// AsLegacy returns a copy of r as it counts while HasLegacyRules holds.
func AsLegacy(r *storepb.Rule) *storepb.Rule {
	r = proto.CloneOf(r)
	r.Legacy = matchesText(r)
	return r
}

// matchesText reports whether a rule of the first release looks for text (see queue/filter).
func matchesText(r *storepb.Rule) bool {
	switch r.Field {
	case "subject", "body", "attachment":
		return true
	case "header":
		return strings.TrimSpace(r.Pattern) != "*"
	}
	return false
}

// keepRuleMeanings marks the legacy rules when the format is raised. Below FormatGuards it stores
// nothing, because the nodes of 0.2.0 that apply the same command do not.
func (b *batch) keepRuleMeanings(to uint32) error {
	cr, err := b.cluster()
	if err != nil || !HasLegacyRules(cr.Version) || HasLegacyRules(to) {
		return err
	}
	rules, err := storedRules(b)
	for _, r := range rules {
		b.applied.Rules = true
		if err == nil && to >= store.FormatGuards && matchesText(r) {
			r.Legacy = true
			err = b.save(key(tabRule, r.Id), r)
		}
	}
	return err
}
