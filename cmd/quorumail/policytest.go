package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/ruletrial"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
)

// maxTestMessageBytes bounds a message that is read from standard input, where it can be read only once.
const maxTestMessageBytes = 100 << 20

func policyTestCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "test MESSAGE", Short: "Test a message against the policy rules", Args: cobra.ExactArgs(1),
		Long: `Test a message against the current policy rules, and show which rules match and
where. Nothing is sent.

MESSAGE is a text file saved by any editor or mail client (UTF-16 is accepted),
or - for standard input. The flags supply the envelope. Without --from, the null
sender is used.`,
		Example: "  quorumail policy test message.eml --client 192.0.2.7 --from an@example.net --to binh@example.org",
		RunE:    runPolicyTest})
	f := c.Flags()
	f.String("client", "", "IP address of the sending client")
	f.String("from", "", "envelope sender")
	f.StringSlice("to", nil, "envelope recipients")
	takeAddresses(f, "to")
	f.String("direction", "in", "in (to local accounts) or out (to external recipients)")
	return c
}

func runPolicyTest(cmd *cobra.Command, args []string) error {
	m, err := testMessage(cmd, args[0])
	if err != nil {
		return err
	}
	rules, err := listRules(cmd)
	if err != nil {
		return err
	}
	set, err := compileShown(rules)
	if err != nil {
		return fmt.Errorf("this version cannot evaluate one of the rules; use the version that the nodes run: %w", err)
	}
	aliases, err := listAliasDomains(cmd)
	if err != nil {
		return err
	}
	e, err := set.WithAliasDomains(aliases).Explain(cmd.Context(), m)
	if err != nil {
		return fmt.Errorf("evaluate the rules: %w", err)
	}
	return showExplanation(cmd, e)
}

// listAliasDomains only warns if it is denied, because a token may be limited to the policy methods.
func listAliasDomains(cmd *cobra.Command) (filter.AliasDomains, error) {
	domains, err := call[[]admin.Domain](cmd, "domain.list", admin.Empty{})
	if errors.Is(err, store.ErrDenied) {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: this test ignores alias domains, because you may not list the domains")
		return nil, nil
	}
	aliases := filter.AliasDomains{}
	for _, d := range domains {
		if d.AliasOf != "" {
			aliases[d.Name] = d.AliasOf
		}
	}
	return aliases, err
}

// compileShown compiles rules as they are listed, which is in their order.
func compileShown(rules []admin.Rule) (*filter.RuleSet, error) {
	var list []filter.Rule
	for _, r := range rules {
		if !r.Disabled {
			list = append(list, filter.Rule{ID: r.ID, Action: r.Action, Field: r.Field, Header: r.Header, Pattern: r.Pattern, Direction: r.Direction, Note: r.Note, Reply: r.Reply,
				Legacy: r.Legacy})
		}
	}
	return filter.Compile(list)
}

// testMessage is what the flags and the file say.
func testMessage(cmd *cobra.Command, file string) (*filter.Message, error) {
	f := cmd.Flags()
	client, _ := f.GetString("client")
	from, _ := f.GetString("from")
	to, _ := f.GetStringSlice("to")
	direction, _ := f.GetString("direction")
	m, err := ruletrial.Envelope(admin.RuleTrial{Client: client, From: from, To: to, Direction: direction})
	if err != nil {
		return nil, usageError{err}
	}
	m.Open, err = opener(cmd.InOrStdin(), file)
	return m, err
}

// opener reads a message as often as it takes.
func opener(stdin io.Reader, file string) (func() (io.ReadCloser, error), error) {
	if file == "-" {
		return readOnce(stdin, "standard input")
	}
	info, err := os.Stat(file)
	if err == nil && info.IsDir() {
		return nil, usageError{fmt.Errorf("%s is a directory: give a message file, or - for standard input", file)}
	}
	if err != nil {
		return nil, fmt.Errorf("read the message: %w", err)
	}
	if !info.Mode().IsRegular() {
		pipe, err := os.Open(file)
		if err != nil {
			return nil, fmt.Errorf("read the message: %w", err)
		}
		defer pipe.Close()
		return readOnce(pipe, file)
	}
	open := func() (io.ReadCloser, error) {
		f, err := os.Open(file)
		if err != nil {
			return nil, fmt.Errorf("read the message: %w", err)
		}
		r, err := savedMessage(f, file)
		if err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return savedFile{r, f}, nil
	}
	f, err := open() // what is no message is told at once
	if err != nil {
		return nil, err
	}
	return open, f.Close()
}

// savedFile is a message in a file.
type savedFile struct {
	io.Reader
	io.Closer
}

// readOnce is opener for what can be read only once.
func readOnce(in io.Reader, name string) (func() (io.ReadCloser, error), error) {
	r, err := savedMessage(in, name)
	if err != nil {
		return nil, err
	}
	raw, err := io.ReadAll(io.LimitReader(r, maxTestMessageBytes+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the message from %s: %w", name, err)
	case len(raw) > maxTestMessageBytes:
		return nil, fmt.Errorf("the message from %s is larger than %s: save it to a file first", name, humanSize(maxTestMessageBytes))
	}
	return func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(raw)), nil }, nil
}

// savedMessage reads a message as it would come in, whatever saved it.
func savedMessage(in io.Reader, name string) (io.Reader, error) {
	r, err := ruletrial.Saved(in, name)
	if errors.Is(err, store.ErrInvalid) {
		err = usageError{err}
	}
	return r, err
}

func showExplanation(cmd *cobra.Command, e filter.Explanation) error {
	out := ruletrial.Verdict(e)
	var rows [][]string
	legacy := false
	for _, m := range e.Matches {
		counts := "yes"
		if !m.Counts {
			counts = "no (allowed by an earlier rule)"
		}
		where := m.Where
		if m.Rule.Legacy {
			where, legacy = where+" (legacy)", true
		}
		rows = append(rows, []string{m.Rule.ID, m.Rule.Action, counts, where, plain(m.Excerpt)})
	}
	if wantsJSON(cmd) {
		return printJSON(cmd.OutOrStdout(), out)
	}
	if len(rows) == 0 {
		say(cmd, "no rule matches")
	} else if err := show(cmd, out, "RULE ACTION APPLIES WHERE TEXT", rows); err != nil {
		return err
	}
	say(cmd, "verdict: %s", verdictText(out))
	if legacy {
		say(cmd, legacyHelp)
	}
	if out.SkipsAttachmentCheck {
		say(cmd, "attachment blocking is skipped, but not virus scanning; this test assumes that SPF or DKIM proves the sender, otherwise the rule does not match")
	}
	if out.Truncated {
		say(cmd, "the message exceeds the scan limit for text or attachments; the rest was not checked")
	}
	return nil
}

func verdictText(v admin.RuleVerdict) string {
	text := v.Verdict
	if v.Reply != "" {
		text += ", with the reply: " + v.Reply
	}
	if len(v.Headers) > 0 {
		text += ", adding " + strings.Join(v.Headers, " and ") + " to the header"
	}
	return text
}
