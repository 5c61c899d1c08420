package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func policyCommand() *cobra.Command {
	c := &cobra.Command{Use: "policy", Short: "Manage policy rules that block, hold or tag mail",
		Long: `Manage policy rules, which block, hold, defer, tag or allow mail based on its
origin and content.

A rule matches a message if all of its conditions match. Rules are evaluated in
order, up to the first matching allow rule. Among the rules that matched before
that, the strongest action applies: block, then hold, defer and tag.

allow-attachments is an allow rule that also skips attachment blocking. It needs
--from or --sender, and matches only if SPF or DKIM proves the sender's domain.
Virus scanning still applies.

Changes take effect on all nodes within a second and appear in "policy log".

` + keywordHelp}
	c.AddCommand(policyListCommand(), policyAddCommand(), policySetCommand(), policyRemoveCommand(), policyTestCommand(), policyLogCommand())
	return c
}

// keywordHelp says how texts are found.
const keywordHelp = `Text patterns (--subject, --body, --attachment, --contains) match whole words
and ignore case:
  hoa don      without diacritics, matches any: "Hóa đơn", "HOA DON"
  hóa đơn      matches the same diacritics or none: "Hoá Đơn", "hoa don",
               but not "hòa đơn"
  "hóa đơn"    in quotes, matches only these diacritics: "Hóa đơn", not "hoa don"
  trúng*       * matches up to 64 characters: trúng* is a prefix, *thưởng a suffix
Protect quotes and * from the shell: write '"hóa đơn"' and 'trúng*'.`

// ruleFields are the flags that say what a rule looks at, and its pattern.
var ruleFields = []struct{ flag, field, help string }{
	{"client", filter.FieldClient, "the client IP `address`: 192.0.2.7 or 192.0.2.0/24"},
	{"sender", filter.FieldSender, "the envelope `sender`: an@example.org, example.org, '*.example.org', 'news*@example.org', '<>'"},
	{"recipient", filter.FieldRecipient, "an envelope `recipient` (same syntax as --sender)"},
	{"from", filter.FieldFrom, "an `address` in the From header (same syntax as --sender)"},
	{"subject", filter.FieldSubject, "`words` in the subject"},
	{"body", filter.FieldBody, "`words` in the message body"},
	{"attachment", filter.FieldAttachment, "`words` in the name of an attachment or of a file in an attached archive, such as .exe"},
}

// ruleFlags are those that say what a rule shall be.
func ruleFlags(c *cobra.Command) {
	f := c.Flags()
	f.String("action", "", "block, hold, tag, defer (reject temporarily), allow or allow-attachments")
	for _, r := range ruleFields {
		f.StringArray(r.flag, nil, "match "+r.help)
	}
	f.StringArray("header", nil, "match --contains against the header field with this `name`; * for any field")
	f.StringArray("contains", nil, "`words` to match in the --header field; * matches if the field is present")
	f.String("direction", "both", "apply to inbound or outbound mail: in, out or both")
	f.String("reply", "", "SMTP reply text for rejected senders")
	f.String("note", "", "comment for administrators")
	f.Uint32("position", 0, "evaluation order, lowest first (default: after all other rules)")
	f.Bool("disabled", false, "keep the rule but do not apply it")
}

func policyAddCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "add", Short: "Create a rule", Args: cobra.NoArgs,
		Long: `Create a policy rule. If you give several conditions, all of them must match:
--sender with --subject matches only mail from that sender with that subject.

` + keywordHelp,
		Example: `  quorumail policy add --action block --client 192.0.2.0/24
  quorumail policy add --action hold --sender '*@spam.test' --note "until they answer"
  quorumail policy add --action block --header Subject --contains 'tiền thưởng' --direction in
  quorumail policy add --action hold --sender '*@gmail.com' --attachment .exe
  quorumail policy add --action allow --sender friend@example.org --position 1
  quorumail policy add --action allow-attachments --from gdt.gov.vn --position 1`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := ruleRequest(cmd)
			if err != nil {
				return err
			}
			if r.Action == nil || r.Field == nil {
				return usageError{fmt.Errorf("a rule needs --action and at least one condition: --client, --sender, --recipient, --from, --subject, --body, --attachment, or --header with --contains")}
			}
			r.ID, _ = cmd.Flags().GetString("id")
			return changeRule(cmd, "policy.add", "created", r)
		}})
	ruleFlags(c)
	c.Flags().String("id", "", "rule ID, shown in SMTP replies and traces (default: generated)")
	return c
}

func policySetCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "set ID", Short: "Change a rule", Args: cobra.ExactArgs(1),
		Long: `Change a policy rule. Only the options that you give are changed, except for the
conditions: giving any condition replaces all of them.`,
		Example: "  quorumail policy set r7k2m --action hold\n  quorumail policy set r7k2m --disabled",
		RunE: func(cmd *cobra.Command, args []string) error {
			r, err := ruleRequest(cmd)
			if err != nil {
				return err
			}
			r.WholeWords, _ = cmd.Flags().GetBool("whole-words")
			if r == (admin.RuleRequest{Who: r.Who}) {
				return usageError{fmt.Errorf("nothing to change: give at least one option (see %s --help)", cmd.CommandPath())}
			}
			r.ID = args[0]
			return changeRule(cmd, "policy.set", "updated", r)
		}})
	ruleFlags(c)
	c.Flags().Bool("whole-words", false, "make a legacy rule match whole words and diacritics, as new rules do")
	return c
}

func changeRule(cmd *cobra.Command, method, done string, r admin.RuleRequest) error {
	return query(cmd, method, r, func(cmd *cobra.Command, rule admin.Rule) error {
		say(cmd, "%s: %s", rule.ID, done)
		if rule.Legacy {
			say(cmd, legacyHelp)
		}
		return nil
	})
}

// ruleRequest is what the flags say.
func ruleRequest(cmd *cobra.Command) (r admin.RuleRequest, err error) {
	f := cmd.Flags()
	r.Who = who()
	r.Action = ifChanged(cmd, "action", f.GetString)
	r.Direction = ifChanged(cmd, "direction", f.GetString)
	r.Reply = ifChanged(cmd, "reply", f.GetString)
	r.Note = ifChanged(cmd, "note", f.GetString)
	r.Position = ifChanged(cmd, "position", f.GetUint32)
	r.Disabled = ifChanged(cmd, "disabled", f.GetBool)
	return r, ruleLook(cmd, &r)
}

// ruleLook is what the rule looks at.
func ruleLook(cmd *cobra.Command, r *admin.RuleRequest) error {
	f := cmd.Flags()
	var list []filter.Condition
	for _, x := range ruleFields {
		patterns, _ := f.GetStringArray(x.flag)
		for _, p := range patterns {
			list = append(list, filter.Condition{Field: x.field, Pattern: p})
		}
	}
	headers, _ := f.GetStringArray("header")
	texts, _ := f.GetStringArray("contains")
	if len(headers) != len(texts) {
		return usageError{fmt.Errorf("each --header NAME needs a matching --contains TEXT")}
	}
	for i, h := range headers {
		if strings.ContainsFunc(h, unicode.IsSpace) {
			return usageError{fmt.Errorf("--header %q is not a valid header field name", h)}
		}
		list = append(list, filter.Condition{Field: filter.FieldHeader, Header: h, Pattern: texts[i]})
	}
	if len(list) > 0 {
		all := filter.JoinConditions(list)
		r.Field, r.Header, r.Pattern = &all.Field, &all.Header, &all.Pattern
	}
	return nil
}

func policyRemoveCommand() *cobra.Command {
	return withYes(&cobra.Command{Use: "remove ID", Short: "Remove a rule", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		if err := confirm(cmd, fmt.Sprintf("Mail will no longer be filtered by rule %s", args[0])); err != nil {
			return err
		}
		return change(cmd, "policy.remove", admin.RuleRequest{ID: args[0], Who: who()}, "%s: removed", args[0])
	}})
}

func policyListCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "list", Short: "List rules in evaluation order", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		rules, err := listRules(cmd)
		if err != nil {
			return err
		}
		if err := show(cmd, rules, "ID POSITION ACTION DIRECTION FIELD PATTERN CHANGED BY NOTE", rowsOf(rules, ruleRow)); err != nil {
			return err
		}
		if slices.ContainsFunc(rules, func(r admin.Rule) bool { return r.Legacy }) {
			say(cmd, "\n"+legacyHelp)
		}
		return nil
	}})
}

// legacyHelp explains admin.Rule.Legacy.
const legacyHelp = `A legacy rule matches text as 0.1.0 did: also inside words, and without regard to diacritics.
To change that after "quorumail upgrade finish", run: quorumail policy set ID --whole-words`

// listRules returns the rules in evaluation order.
func listRules(cmd *cobra.Command) ([]admin.Rule, error) {
	rules, err := call[[]admin.Rule](cmd, "policy.list", admin.Empty{})
	for i, r := range rules {
		if len(r.Conditions) == 0 { // the node runs the first release
			rules[i].Legacy = state.AsLegacy(&storepb.Rule{Field: r.Field, Pattern: r.Pattern}).Legacy
		}
	}
	return rules, err
}

func ruleRow(r admin.Rule) []string {
	action := r.Action
	if r.Disabled {
		action += " (disabled)"
	}
	conditions := r.Conditions
	if len(conditions) == 0 { // the node's program is older
		conditions = []admin.RuleCondition{{Field: r.Field, Header: r.Header, Pattern: r.Pattern}}
	}
	var fields, patterns []string
	for _, c := range conditions {
		fields, patterns = append(fields, strings.TrimSpace(c.Field+" "+c.Header)), append(patterns, c.Pattern)
	}
	if r.Legacy {
		fields[0] += " (legacy)"
	}
	return []string{r.ID, strconv.Itoa(int(r.Position)), action, r.Direction, plain(strings.Join(fields, " and ")), plain(strings.Join(patterns, " and ")), day(r.Changed), plain(r.ChangedBy), plain(r.Note)}
}

func policyLogCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "log", Short: "Show changes to rules, routes and DKIM keys, newest first", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		limit, _ := cmd.Flags().GetInt("limit")
		if limit < 1 {
			return usageError{fmt.Errorf("--limit must be at least 1")}
		}
		list, err := call[[]admin.AuditEvent](cmd, "policy.log", admin.AuditRequest{Limit: limit})
		if err != nil {
			return err
		}
		keys, err := call[[]admin.AuditEvent](cmd, "dkim.log", admin.AuditRequest{Limit: limit})
		if err != nil {
			return err
		}
		list = admin.NewestEvents(limit, list, keys)
		var rows [][]string
		for _, e := range list {
			rows = append(rows, []string{e.Time.Local().Format(storyTime), e.Node, plain(e.Who), plain(e.Text)})
		}
		return show(cmd, list, "TIME NODE ACTOR CHANGE", rows)
	}})
	c.Flags().Int("limit", 100, "maximum number of changes to show")
	return c
}
