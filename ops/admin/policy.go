package admin

import (
	"slices"
	"time"
)

// Rule is one of the site's own rules for mail.
type Rule struct {
	ID        string    `json:"id"`
	Position  uint32    `json:"position"` // rules with lower ones come first
	Action    string    `json:"action"`
	Field     string    `json:"field"` // "all" for several, which Conditions tells apart
	Header    string    `json:"header,omitempty"`
	Pattern   string    `json:"pattern"`
	Direction string    `json:"direction"`
	Reply     string    `json:"reply,omitempty"`
	Note      string    `json:"note,omitempty"`
	Disabled  bool      `json:"disabled,omitempty"`
	Changed   time.Time `json:"changed"`
	ChangedBy string    `json:"changed_by"`

	Conditions []RuleCondition `json:"conditions"` // all that the rule looks for

	// Legacy means that the rule matches text as release 0.1.0 did: also inside words, and without
	// regard to diacritics.
	Legacy bool `json:"legacy,omitempty"`
}

// RuleCondition is one thing that a rule looks for. All of them must be there.
type RuleCondition struct {
	Field   string `json:"field"`
	Header  string `json:"header,omitempty"`
	Pattern string `json:"pattern"`
}

// RuleRequest names a rule and, for add and set, what it shall be (methods "policy.add", "policy.set", "policy.remove"). Nil leaves a field as it is.
type RuleRequest struct {
	ID        string  `json:"id,omitempty"` // add: "" for one of the node's choice
	Position  *uint32 `json:"position,omitempty"`
	Action    *string `json:"action,omitempty"`
	Field     *string `json:"field,omitempty"`
	Header    *string `json:"header,omitempty"`
	Pattern   *string `json:"pattern,omitempty"`
	Direction *string `json:"direction,omitempty"`
	Reply     *string `json:"reply,omitempty"`
	Note      *string `json:"note,omitempty"`
	Disabled  *bool   `json:"disabled,omitempty"`
	Who       string  `json:"who" admin:"actor"`

	WholeWords bool `json:"whole_words,omitempty"` // ends Rule.Legacy, as a change of the conditions does
}

// AuditRequest asks for changes, the newest first: those of rules and routes (method "policy.log"), or of DKIM keys ("dkim.log").
type AuditRequest struct {
	Limit int `json:"limit"`
}

// AuditEvent is a change that an administrator made.
type AuditEvent struct {
	Time time.Time `json:"time"`
	Node string    `json:"node"`
	Who  string    `json:"who"`
	Text string    `json:"text"`
}

// NewestEvents joins lists of changes: the newest first, at most limit.
func NewestEvents(limit int, lists ...[]AuditEvent) []AuditEvent {
	all := slices.Concat(lists...)
	slices.SortStableFunc(all, func(a, b AuditEvent) int { return b.Time.Compare(a.Time) })
	return all[:min(len(all), max(limit, 0))]
}

// Route is where mail for a domain goes, as it is listed: whether there is a password, and never which.
type Route struct {
	Domain   string    `json:"domain"` // "example.org", "*.example.org" or "*"
	Kind     string    `json:"kind"`   // mx, smarthost, discard, reject
	Hosts    string    `json:"hosts,omitempty"`
	TLS      string    `json:"tls,omitempty"`
	User     string    `json:"user,omitempty"`
	Password bool      `json:"password,omitempty"`
	Text     string    `json:"text,omitempty"`
	Changed  time.Time `json:"changed"`

	SplitDelivery bool `json:"split_delivery,omitempty"` // see RouteRequest
}

// RouteRequest makes a route, in place of one that the domain has, or removes it (methods "route.set", "route.remove").
type RouteRequest struct {
	Domain   string `json:"domain"`
	Kind     string `json:"kind,omitempty"`
	Hosts    string `json:"hosts,omitempty"`
	TLS      string `json:"tls,omitempty"`
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	Text     string `json:"text,omitempty"`
	Who      string `json:"who" admin:"actor"`

	// SplitDelivery is for a local domain: the route takes the addresses that have not moved here yet.
	SplitDelivery bool `json:"split_delivery,omitempty"`
}
