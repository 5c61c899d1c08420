package filter

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
)

// RuleSet is the operator's rules, compiled. It is a Checker, and safe for concurrent use.
type RuleSet struct {
	rules      []*compiled
	conditions []placed // of all rules, in their order
	// dict has the keywords of all conditions; owner says whose each is.
	dict  *dictionary
	owner []int

	aliases         AliasDomains
	stopsRecipients bool
}

// WithAliasDomains returns a copy of the set in which a pattern also matches an address at an alias
// domain if it matches the same address at the primary domain.
func (s *RuleSet) WithAliasDomains(aliases AliasDomains) *RuleSet {
	with := *s
	with.aliases = aliases
	return &with
}

// placed is a condition of the rule at a place in the set.
type placed struct {
	*condition
	rule int
}

// Compile checks rules and makes a RuleSet of them; their order counts for rules that allow. Errors wrap [ErrRule] and name the rule.
func Compile(rules []Rule) (*RuleSet, error) {
	if len(rules) > MaxRules {
		return nil, i18n.Errorf(ErrRule, "policyrule.too-many", "too many rules: %d, the limit is %d", len(rules), MaxRules)
	}
	compiledRules := make([]*compiled, 0, len(rules))
	seen := map[string]bool{}
	for i, r := range rules {
		c, err := compile(r)
		if err == nil && seen[r.ID] {
			err = i18n.Errorf(nil, "policyrule.duplicate-id", "an earlier rule has the same ID")
		}
		if err != nil {
			return nil, ruleError(i, r.ID, err)
		}
		seen[r.ID] = true
		compiledRules = append(compiledRules, c)
	}
	return build(compiledRules)
}

func ruleError(index int, id string, err error) error {
	return i18n.Errorf(ErrRule, "policyrule.invalid-in-set", "invalid rule number %d, ID %q: %w", index+1, id, err)
}

// Check tells what is wrong with one rule by itself. Errors wrap [ErrRule].
func (r Rule) Check() error {
	c, err := compile(r)
	if err == nil {
		_, err = c.keywords()
	}
	if err != nil {
		return i18n.Errorf(ErrRule, "policyrule.invalid", "invalid rule: %w", err)
	}
	return nil
}

// keywords compiles the keywords of the rule, in the order of its conditions.
func (c *compiled) keywords() (list []keyword, err error) {
	for _, x := range c.conditions {
		if !x.hasKeyword() {
			continue
		}
		k, err := parseKeyword(x.Pattern, x.legacy)
		if err != nil {
			return nil, err
		}
		list = append(list, k)
	}
	return list, nil
}

func build(rules []*compiled) (*RuleSet, error) {
	var keywords []keyword
	for i, c := range rules {
		list, err := c.keywords()
		if err != nil {
			return nil, ruleError(i, c.ID, err)
		}
		keywords = append(keywords, list...)
	}
	return newRuleSet(rules, keywords), nil
}

func newRuleSet(rules []*compiled, keywords []keyword) *RuleSet {
	s := &RuleSet{rules: rules, dict: newDictionary(keywords), stopsRecipients: slices.ContainsFunc(rules, (*compiled).stopsRecipients)}
	for i, c := range rules {
		for _, x := range c.conditions {
			if x.hasKeyword() {
				s.owner = append(s.owner, len(s.conditions))
			}
			s.conditions = append(s.conditions, placed{x, i})
		}
	}
	return s
}

// NeedsContent tells whether a rule for the direction looks inside the message.
func (s *RuleSet) NeedsContent(d Direction) bool {
	return slices.ContainsFunc(s.rules, func(c *compiled) bool { return c.applies(d) && c.needsContent() })
}

// Envelope returns the rules that can be judged before the content is there, at RCPT for instance: those about the envelope alone, up to
// the first rule that allows messages by their content, for such a rule may overrule all behind it. What they refuse, the whole set refuses.
func (s *RuleSet) Envelope() *RuleSet {
	var about []*compiled
	for _, c := range s.rules {
		if c.needsContent() && c.allows() {
			break
		}
		if !c.needsContent() {
			about = append(about, c)
		}
	}
	return newRuleSet(about, nil).WithAliasDomains(s.aliases)
}

// Check judges the message by the rules. The content is not read when no rule needs it, nor when the envelope alone decides: a rule about it
// allows the message before any rule about the content, or rejects it and no such rule could allow it. Errors wrap [ErrUndecided]; they
// come from reading the content.
func (s *RuleSet) Check(ctx context.Context, m *Message) (Verdict, error) {
	l := newLook(s, m, false)
	l.envelope()
	if !l.decided() {
		if err := l.content(ctx); err != nil {
			return Verdict{}, fmt.Errorf("apply policy rules to message %s: %w: %w", m.QueueID, ErrUndecided, err)
		}
	}
	return l.verdict(), nil
}

// Match tells that a rule matched, and where.
type Match struct {
	Rule Rule
	// Where is the field of the rule, with the part of the message: "body, part 1.2 (text/html)". Of several conditions it names each.
	Where string
	// Excerpt is the original text around what was found, on one line; the same.
	Excerpt string
	// Counts is false when an earlier rule allowed the message.
	Counts bool
}

// Explanation is what `quorumail policy test` shows.
type Explanation struct {
	Matches []Match // in the order of the rules
	Verdict Verdict
	// Truncated tells that the message has more than is looked at.
	Truncated bool
}

// Explain judges the message as Check does, and tells which rules matched where. It looks at all of them, also where the verdict is clear
// before. Errors wrap [ErrUndecided].
func (s *RuleSet) Explain(ctx context.Context, m *Message) (Explanation, error) {
	l := newLook(s, m, true)
	l.envelope()
	if l.wantsContent() {
		if err := l.content(ctx); err != nil {
			return Explanation{}, fmt.Errorf("explain message %s: %w: %w", m.QueueID, ErrUndecided, err)
		}
	}
	return l.explanation(), nil
}
