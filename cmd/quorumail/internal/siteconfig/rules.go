package siteconfig

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/filter"
)

// positionStep is the distance between new rules, as for "policy add".
const positionStep = 10

func (r *reader) readRules(ctx context.Context) {
	for _, rule := range fetch[[]admin.Rule](ctx, r, "policy.list") {
		o := r.newObject(rules, rule.ID).with("action", rule.Action).with("direction", rule.Direction).
			with("reply", rule.Reply).with("note", rule.Note).with("disabled", strconv.FormatBool(rule.Disabled))
		o.position, o.legacy = rule.Position, rule.Legacy
		for _, c := range (filter.Rule{Field: rule.Field, Header: rule.Header, Pattern: rule.Pattern}).Conditions() {
			if _, known := rules.field(c.Field); !known {
				r.err = fmt.Errorf("rule %s has the unknown condition %q: use the same version as the cluster", rule.ID, c.Field)
				return
			}
			if c.Field == filter.FieldHeader {
				c.Pattern = c.Header + ": " + c.Pattern
			}
			o.with(c.Field, c.Pattern)
		}
	}
}

func conditionsOf(o *object) (list []filter.Condition) {
	for _, f := range rules.fields {
		if f.shape != set {
			continue
		}
		for _, value := range o.list(f.name) {
			c := filter.Condition{Field: f.name, Pattern: value}
			if f.name == filter.FieldHeader {
				c.Header, c.Pattern, _ = strings.Cut(value, ": ")
			}
			list = append(list, c)
		}
	}
	return list
}

func (p *planner) planRule(c *Change, o, old *object) {
	position := p.rulePositions[o.key]
	if old == nil {
		c.Fields = append(c.Fields, FieldChange{Name: "position", New: fmt.Sprint(position)})
	} else if old.position != position {
		c.Fields = append(c.Fields, FieldChange{Name: "position", Old: fmt.Sprint(old.position), New: fmt.Sprint(position)})
	}
	if len(c.Fields) == 0 {
		return
	}
	match := filter.JoinConditions(conditionsOf(o))
	rule := filter.Rule{ID: o.key, Action: o.text("action"), Direction: cmp.Or(o.text("direction"), "both"),
		Field: match.Field, Header: match.Header, Pattern: match.Pattern, Reply: o.text("reply"), Note: o.text("note")}
	request := admin.RuleRequest{ID: o.key, Position: &position, Action: &rule.Action, Direction: &rule.Direction,
		Reply: &rule.Reply, Note: &rule.Note, Disabled: ifTouched(c, "disabled", o.is)}
	if old != nil && slices.Equal(conditionsOf(o), conditionsOf(old)) {
		rule.Legacy = old.legacy // sending the conditions in another order would end that
	} else {
		request.Field, request.Header, request.Pattern = &rule.Field, &rule.Header, &rule.Pattern
	}
	p.checkRule(o, rule)
	if old == nil {
		p.call(c, saveRules, "policy.add", request)
	} else {
		p.call(c, saveRules, "policy.set", request)
	}
}

func (p *planner) checkRule(o *object, rule filter.Rule) {
	if rule.Pattern == "" {
		p.reject(o, "", "it needs a condition: client, sender, recipient, from, subject, header, body or attachment")
	} else if err := rule.Check(); err != nil {
		p.reject(o, "", "%v", err)
	}
	// A list such as [.exe, .js] looks like a list of alternatives.
	for _, f := range rules.fields {
		if len(o.list(f.name)) > 1 {
			p.Notes = append(p.Notes, fmt.Sprintf("%s matches only if all its %s patterns match; for alternatives, write one rule each", o, f.name))
		}
	}
}

// placeRules chooses positions that put the rules in the file's order. Mail is filtered between the
// calls, so it moves as few rules as the gaps between the positions allow.
func (p *planner) placeRules() {
	p.rulePositions = map[string]uint32{}
	fixed := p.rulesInOrder()
	last := &object{}
	for _, o := range p.file.of(rules) {
		for len(fixed) > 0 && compareRules(fixed[0], last) <= 0 {
			fixed = fixed[1:]
		}
		position := uint64(last.position) + positionStep
		switch existing := p.site.sections[rules]; {
		case len(fixed) > 0 && fixed[0].key == o.key:
			position = uint64(fixed[0].position)
		case len(fixed) > 0:
			position = uint64(last.position) + uint64(min(positionStep, max(1, (fixed[0].position-last.position)/2)))
		case len(existing) > 0: // after the rules that are not in the file
			position = max(position, uint64(existing[len(existing)-1].position)+positionStep)
		}
		if position > math.MaxUint32 {
			p.reject(o, "", `no position is left: lower the last rule's with "quorumail policy set ID --position N"`)
		}
		last = &object{key: o.key, position: uint32(position)}
		p.rulePositions[o.key] = last.position
	}
}

// compareRules is the server's evaluation order.
func compareRules(a, b *object) int {
	return cmp.Or(cmp.Compare(a.position, b.position), strings.Compare(a.key, b.key))
}

// rulesInOrder returns the longest sequence of the site's rules that is already in the file's order.
func (p *planner) rulesInOrder() (longest []*object) {
	var ends []*object // ends[i] is the earliest rule that ends a sequence of i+1 rules
	previous := map[*object]*object{}
	for _, o := range p.file.of(rules) {
		old := p.site.find(rules, o.key)
		if old == nil {
			continue
		}
		i, _ := slices.BinarySearchFunc(ends, old, compareRules)
		if ends = slices.Replace(ends, i, min(i+1, len(ends)), old); i > 0 {
			previous[old] = ends[i-1]
		}
	}
	if len(ends) == 0 {
		return nil
	}
	for o := ends[len(ends)-1]; o != nil; o = previous[o] {
		longest = append(longest, o)
	}
	slices.Reverse(longest)
	return longest
}
