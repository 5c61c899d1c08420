package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/filter/score"
	"github.com/quorumail/quorumail/store/state"
)

// spamCommand is about the built-in spam filter.
func spamCommand() *cobra.Command {
	c := &cobra.Command{Use: "spam", Short: "The built-in spam filter: what it has learned, and what it makes of a message",
		Long: "The filter learns when users move mail into and out of Junk. Its thresholds and DNS lists are the settings spam.* of \"quorumail set\"."}
	status := withJSON(&cobra.Command{Use: "status", Short: "Show what has been learned, and from whom", Args: cobra.NoArgs, Example: "  quorumail spam status", RunE: runSpamStatus})
	scoring := withJSON(&cobra.Command{Use: "score MESSAGE", Short: "Score a saved message: a file, or - for standard input", Args: cobra.ExactArgs(1),
		Long: "Scores it as a stranger's, by its header and content. Nothing is sent or learned. What the DNS said of its client and sender is not a part of\n" +
			"that: it stands in the field " + score.Field + " of a delivered message.",
		Example: "  quorumail spam score letter.eml", RunE: runSpamScore})
	learn := &cobra.Command{Use: "learn spam|ham ACCOUNT FOLDER", Short: "Learn from a folder of spam, or of wanted mail (ham)", Args: cobra.ExactArgs(3),
		Long:    fmt.Sprintf("Learns from the newest %d messages of the folder, as if its owner had moved them. A message counts once.", state.MaxLessons),
		Example: "  quorumail spam learn ham an@example.org INBOX\n  quorumail spam learn spam an@example.org Junk", RunE: runSpamLearn}
	forget := withYes(&cobra.Command{Use: "forget [ACCOUNT]", Short: "Forget what an account has taught, or everything", Args: cobra.MaximumNArgs(1),
		Long: "What rspamd and spamd were taught stays with them.", Example: "  quorumail spam forget an@example.org", RunE: runSpamForget})
	password := withPassword(&cobra.Command{Use: "rspamd-password", Short: "Set the password with which rspamd's controller is taught", Args: cobra.NoArgs,
		Long:    "The password is asked for, or read from the first line of standard input; it is kept encrypted and never shown.",
		Example: "  quorumail spam rspamd-password --password-stdin < password-file", RunE: runRspamdPassword})
	password.Flags().Bool("remove", false, "teach it without a password from now on")
	c.AddCommand(status, scoring, learn, forget, password)
	return c
}

func runSpamStatus(cmd *cobra.Command, _ []string) error {
	s, err := call[admin.SpamStatus](cmd, "spam.status", admin.Empty{})
	if err != nil {
		return err
	}
	counts := func(n admin.SpamExamples) string { return fmt.Sprintf("%d spam, %d ham", n.Spam, n.Ham) }
	language := func(n admin.SpamExamples) string {
		if min(n.Spam, n.Ham) < s.Needed {
			return fmt.Sprintf("%s: not in use before it has %d of each (quorumail spam learn)", counts(n), s.Needed)
		}
		return counts(n) + ": in use"
	}
	facts := [][]string{{"Vietnamese", language(s.Vietnamese)}, {"other languages", language(s.Other)}, {"yet to be learned", fmt.Sprint(s.Waiting)}}
	for _, account := range slices.Sorted(maps.Keys(s.ByAccount)) {
		facts = append(facts, []string{"from " + account, counts(s.ByAccount[account])})
	}
	return showFields(cmd, s, facts)
}

func runSpamScore(cmd *cobra.Command, args []string) error {
	message, err := savedBeginning(cmd, args[0], score.MaxBytes)
	if err != nil {
		return err
	}
	s, err := call[admin.SpamScore](cmd, "spam.score", admin.SpamScoreRequest{Message: message})
	if err != nil {
		return err
	}
	verdict, opinion := "not spam", "no opinion"
	if s.Junk {
		verdict = "spam"
	}
	if s.BayesClues > 0 {
		opinion = fmt.Sprintf("%.1f%% spam, by %d clues", 100*s.Bayes, s.BayesClues)
	}
	facts := [][]string{{"score", fmt.Sprintf("%.1f, %s", s.Score, verdict)}, {"Bayes filter", opinion}}
	for _, sign := range s.Signs {
		facts = append(facts, []string{sign.Name, fmt.Sprintf("%+.1f", sign.Points)})
	}
	return showFields(cmd, s, facts)
}

// savedBeginning is a saved message, cut off after maxBytes.
func savedBeginning(cmd *cobra.Command, file string, maxBytes int64) ([]byte, error) {
	open, err := opener(cmd.InOrStdin(), file)
	if err != nil {
		return nil, err
	}
	r, err := open()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, maxBytes))
}

func runSpamLearn(cmd *cobra.Command, args []string) error {
	if args[0] != "spam" && args[0] != "ham" {
		return usageError{fmt.Errorf("%q is neither spam nor ham: say first what the folder holds", args[0])}
	}
	n, err := call[admin.SpamCount](cmd, "spam.learn", admin.SpamLearnRequest{Account: args[1], Mailbox: args[2], Spam: args[0] == "spam"})
	if err == nil {
		say(cmd, "messages to be learned as %s: %d", args[0], n.Messages)
	}
	return err
}

func runSpamForget(cmd *cobra.Command, args []string) error {
	r, what := admin.SpamForgetRequest{All: true}, "The spam filter will forget all that it has learned"
	if len(args) == 1 {
		r, what = admin.SpamForgetRequest{Account: args[0]}, what+" from "+args[0]
	}
	if err := confirm(cmd, what); err != nil {
		return err
	}
	n, err := call[admin.SpamCount](cmd, "spam.forget", r)
	if err == nil {
		say(cmd, "messages forgotten: %d", n.Messages)
	}
	return err
}

func runRspamdPassword(cmd *cobra.Command, _ []string) (err error) {
	r, done := admin.SpamPasswordRequest{}, "removed"
	if remove, _ := cmd.Flags().GetBool("remove"); !remove {
		if r.Password, err = knownPassword(cmd); err != nil {
			return err
		}
		if r.Password == "" {
			return usageError{errors.New("the password is empty: --remove takes it away")}
		}
		done = "set"
	}
	if _, err = call[admin.Empty](cmd, "spam.rspamd-password", r); err == nil {
		say(cmd, "the password of rspamd's controller: %s", done)
	}
	return err
}
