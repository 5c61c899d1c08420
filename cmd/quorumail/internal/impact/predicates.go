package impact

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
)

// always is for changes to interfaces, whose users the cluster cannot see.
func always(*reader) []string { return wholeSite() }

// names returns the names of the items for which name returns one, without repetitions.
func names[T any](items []T, name func(T) string) (out []string) {
	seen := map[string]bool{"": true}
	for _, item := range items {
		if n := name(item); !seen[n] {
			seen[n], out = true, append(out, n)
		}
	}
	return out
}

// when returns name if ok, and otherwise "".
func when(ok bool, name string) string {
	if ok {
		return name
	}
	return ""
}

// given applies p only to sites that condition affects.
func given(condition, p predicate) predicate {
	return func(r *reader) []string {
		if len(condition(r)) == 0 {
			return nil
		}
		return p(r)
	}
}

// anyOf names everything that the predicates name.
func anyOf(all ...predicate) predicate {
	return func(r *reader) (out []string) {
		for _, p := range all {
			out = append(out, p(r)...)
		}
		return out
	}
}

// atDefault names a setting unless an administrator has chosen its value.
func atDefault(s config.Setting) predicate {
	return func(r *reader) []string {
		if _, set := r.setting(s); set {
			return nil
		}
		return []string{"setting " + s.StandardName}
	}
}

// changed names a setting whose value is not the default.
func changed(s config.Setting) predicate {
	return func(r *reader) []string {
		if value, _ := r.setting(s); value == s.Default {
			return nil
		}
		return []string{"setting " + s.StandardName}
	}
}

// since applies p only to clusters that already have a format, and so the feature that changes.
func since(format uint32, p predicate) predicate {
	return func(r *reader) []string {
		if r.Format < format {
			return nil
		}
		return p(r)
	}
}

func hasAccounts(r *reader) []string {
	if len(r.accounts()) == 0 {
		return nil
	}
	return wholeSite()
}

func domains(r *reader) []string {
	return names(r.domains(), func(d admin.Domain) string { return d.Name })
}

func severalDomains(r *reader) []string {
	if all := domains(r); len(all) > 1 {
		return all
	}
	return nil
}

// rulesWith names the policy rules that have a condition for which match is true.
func rulesWith(match func(admin.RuleCondition) bool) predicate {
	return func(r *reader) []string {
		return names(r.rules(), func(rule admin.Rule) string {
			conditions := rule.Conditions
			if len(conditions) == 0 { // the node runs the first release
				conditions = []admin.RuleCondition{{Field: rule.Field, Header: rule.Header, Pattern: rule.Pattern}}
			}
			i := slices.IndexFunc(conditions, match)
			if i < 0 {
				return ""
			}
			c := conditions[i]
			return "rule " + rule.ID + " (" + strings.Join(strings.Fields(rule.Action+" "+c.Field+" "+c.Header+" "+c.Pattern), " ") + ")"
		})
	}
}

func externalAliases(r *reader) []string {
	return names(r.aliases(), func(a admin.Alias) string { return when(len(a.Elsewhere) > 0, a.Address) })
}

// danglingAliases names the aliases, groups and catch-alls with a local target that does not exist.
func danglingAliases(r *reader) []string {
	exists := map[string]bool{"": true}
	for _, a := range r.accounts() {
		exists[strings.ToLower(a.Address)] = true
	}
	for _, a := range r.aliases() {
		exists[strings.ToLower(a.Address)] = true
	}
	local := domains(r)
	dangling := func(target string) bool {
		return !exists[strings.ToLower(target)] && slices.Contains(local, strings.ToLower(target[strings.LastIndexByte(target, '@')+1:]))
	}
	return append(names(r.aliases(), func(a admin.Alias) string { return when(slices.ContainsFunc(a.Targets, dangling), a.Address) }),
		names(r.domains(), func(d admin.Domain) string { return when(dangling(d.CatchAll), "catch-all of "+d.Name) })...)
}

func aliasesAndCatchAlls(r *reader) []string {
	return append(names(r.aliases(), func(a admin.Alias) string { return a.Address }),
		names(r.domains(), func(d admin.Domain) string { return when(d.CatchAll != "", "catch-all of "+d.Name) })...)
}

func accountsWith(match func(admin.Account) bool) predicate {
	return func(r *reader) []string {
		return names(r.accounts(), func(a admin.Account) string { return when(match(a), a.Address) })
	}
}
