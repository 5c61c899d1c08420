package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/store"
)

// addressArgs splits arguments that may each be a list of addresses with names.
func addressArgs(args []string) (all []string) {
	for _, arg := range args {
		if arg == "" {
			all = append(all, arg) // probably an unset variable, which the node refuses
		}
		all = append(all, input.SplitAddresses(arg)...)
	}
	return all
}

// takeAddresses makes StringSlice flags read lists of addresses instead of CSV.
func takeAddresses(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		f := flags.Lookup(name)
		f.Value = addressesValue{f.Value}
	}
}

type addressesValue struct{ pflag.Value }

func (v addressesValue) Set(text string) error {
	list := v.Value.(pflag.SliceValue)
	return list.Replace(append(list.GetSlice(), input.SplitAddresses(text)...))
}

// addressesInFile reads the file that a flag names, if it was given.
func addressesInFile(cmd *cobra.Command, flag string) ([]string, error) {
	path := givenText(cmd, flag)
	if path == nil {
		return nil, nil
	}
	raw, err := readInput(cmd, *path, listfile.MaxBytes)
	if err != nil {
		return nil, err
	}
	addresses, err := listfile.ReadAddresses(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", *path, err)
	}
	if len(addresses) == 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s has no addresses\n", *path)
	}
	return addresses, nil
}

const pastTimes = "an age (2h, 3d), a date (2026-03-01) or a time (\"2026-03-01 08:30\")"

// pastTime reads a flag that has one of pastTimes. A day without a time means midnight, daysLater.
func pastTime(cmd *cobra.Command, flag string, daysLater int) (time.Time, error) {
	text := givenText(cmd, flag)
	if text == nil || *text == "none" {
		return time.Time{}, nil
	}
	p, err := pastPeriod(flag, *text, pastTimes)
	return boundOf(p, daysLater), err
}

// searchTime is pastTime for a command that changes nothing, where an empty flag can mean no limit.
func searchTime(cmd *cobra.Command, flag string, daysLater int) (time.Time, error) {
	if cmd.Flag(flag).Value.String() == "" {
		return time.Time{}, nil
	}
	return pastTime(cmd, flag, daysLater)
}

func pastPeriod(flag, text, forms string) (input.Period, error) {
	if age, err := store.ParseDuration(strings.TrimSpace(text)); err == nil {
		t := time.Now().Add(-age)
		return input.Period{Start: t, End: t.Add(1)}, nil
	}
	p, err := input.Time(text, time.Local)
	return p, explainTime(err, flag, text, forms)
}

func boundOf(p input.Period, daysLater int) time.Time {
	if p.IsDay {
		return p.Start.AddDate(0, 0, daysLater)
	}
	return p.Start
}

func explainTime(err error, flag, text, forms string) error {
	switch {
	case errors.Is(err, input.ErrAmbiguousDate):
		return usageError{fmt.Errorf("--%s: invalid date %q: %w; use %s", flag, text, err, forms)}
	case err != nil:
		return usageError{fmt.Errorf("--%s: invalid time %q; use %s", flag, text, forms)}
	}
	return nil
}
