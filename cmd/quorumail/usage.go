package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/tally"
	"github.com/quorumail/quorumail/store"
)

// Exit codes. A node that stops itself because it cannot go on safely exits with 3.
const (
	exitFailed   = 1  // it was refused or went wrong
	exitUsage    = 2  // the command line cannot be understood
	exitDrift    = 4  // "apply --check" found differences
	exitTryAgain = 75 // the cluster cannot be reached or has no majority, or the outcome is unknown (EX_TEMPFAIL of sysexits.h)
)

// usageError is a command line that cannot be understood.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

func exitCode(err error) int {
	var usage usageError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &usage):
		return exitUsage
	case errors.Is(err, errDrift):
		return exitDrift
	case errors.Is(err, store.ErrUnavailable), errors.Is(err, store.ErrUnknownOutcome), errors.Is(err, tally.ErrUnchecked):
		return exitTryAgain
	}
	return exitFailed
}

// emptyListDefault matches what pflag omits only for its own list types.
var emptyListDefault = lazy.Regexp(`\s+\(default\s+\[\]\)`)

// wrapFlagHelp makes --help wrap the descriptions of flags at 100 columns. A usage template could do
// that too, but text/template would keep the linker from removing unused methods.
func wrapFlagHelp(root *cobra.Command) {
	printUsage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		var usage strings.Builder
		out := cmd.OutOrStderr()
		cmd.SetOut(&usage)
		err := printUsage(cmd)
		cmd.SetOut(out)
		text := usage.String()
		for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
			text = strings.Replace(text, strings.TrimSpace(flags.FlagUsages()), strings.TrimSpace(flags.FlagUsagesWrapped(100)), 1)
		}
		cmd.Print(emptyListDefault().ReplaceAllString(text, ""))
		return err
	})
}

// checkUsage makes every mistake in a command line a usageError that says how it would be right.
func checkUsage(root *cobra.Command) {
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		return usageError{fmt.Errorf("%w (see %s --help)", err, cmd.CommandPath())}
	})
	for _, cmd := range root.Commands() {
		checkUsage(cmd)
	}
	if root.HasSubCommands() && !root.Runnable() {
		root.Args, root.RunE = cobra.ArbitraryArgs, chooseCommand
		return
	}
	if check := root.Args; check != nil {
		root.Args = func(cmd *cobra.Command, args []string) error {
			if check(cmd, args) != nil {
				return usageError{fmt.Errorf("usage: %s (see %s --help)", cmd.UseLine(), cmd.CommandPath())}
			}
			return nil
		}
	}
}

// chooseCommand is what a command does that is there only for the ones below it.
func chooseCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cmd.Help()
	}
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	text := "available commands: " + strings.Join(names, ", ")
	cmd.SuggestionsMinimumDistance = 2
	if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
		text = fmt.Sprintf("did you mean %q?", near[0])
	}
	return usageError{fmt.Errorf("unknown command %q for %s; %s", args[0], cmd.CommandPath(), text)}
}
