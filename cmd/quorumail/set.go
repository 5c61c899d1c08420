package main

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

// setCommand shows and changes the settings that all nodes share.
func setCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "set [NAME [VALUE]]", Short: "Show or change cluster-wide settings", Args: cobra.MaximumNArgs(2),
		Long: `Show or change cluster-wide settings. Without arguments, list all settings. With
NAME, show that setting. With NAME and VALUE, change it. Changes are persistent
and reach all nodes within a second.

Write sizes as 50MiB or 1GiB, and durations as 30s, 5m, 12h or 7d.`,
		Example: `  quorumail set
  quorumail set account.quota_bytes
  quorumail set account.quota_bytes 5GiB
  quorumail set account.quota_bytes --reset
  quorumail set delivery.recipient_delimiter ""`,
		RunE: runSet})
	c.Flags().Bool("reset", false, "reset the setting to its default")
	c.Flags().Bool("force", false, "change the setting even if a service that it names, such as a virus scanner, is unreachable")
	return c
}

func runSet(cmd *cobra.Command, args []string) error {
	reset, _ := cmd.Flags().GetBool("reset")
	switch {
	case reset && len(args) != 1:
		return usageError{fmt.Errorf("--reset takes a setting name and no value")}
	case len(args) == 2 || reset:
		r := admin.SettingRequest{Name: args[0], Reset: reset}
		if !reset {
			r.Value = args[1]
			r.Force, _ = cmd.Flags().GetBool("force")
		}
		return query(cmd, "set", r, func(cmd *cobra.Command, s admin.Setting) error {
			s = inStandardSpelling(s)
			say(cmd, "%s = %s", s.Name, shown(s.Value))
			return nil
		})
	}
	r := admin.SettingRequest{}
	if len(args) == 1 {
		r.Name = args[0]
	}
	list, err := call[[]admin.Setting](cmd, "settings", r)
	if err != nil {
		return err
	}
	if len(args) == 1 {
		return showSetting(cmd, list[0])
	}
	var rows [][]string
	for _, s := range list {
		s = inStandardSpelling(s)
		rows = append(rows, []string{s.Name, shown(s.Value), shown(s.Default), s.Type, s.Doc})
	}
	slices.SortFunc(rows, slices.Compare)
	return show(cmd, list, "NAME VALUE DEFAULT UNIT DESCRIPTION", rows)
}

// inStandardSpelling returns a setting as tables show it. JSON output keeps the stored spelling.
func inStandardSpelling(s admin.Setting) admin.Setting {
	if s.StandardName != "" { // Older nodes send only the stored spelling.
		s.Name, s.Value, s.Default = s.StandardName, s.StandardValue, s.StandardDefault
		s.Type, s.Range = s.StandardType, s.StandardRange
	}
	return s
}

func showSetting(cmd *cobra.Command, stored admin.Setting) error {
	s, alias := inStandardSpelling(stored), ""
	if s.Name != stored.Name {
		alias = stored.Name
	}
	return showFields(cmd, stored, [][]string{{"name", s.Name}, {"alias", alias}, {"value", shown(s.Value)}, {"default", shown(s.Default)}, {"unit", s.Type}, {"range", s.Range}, {"description", s.Doc}})
}

// shown makes an empty value visible.
func shown(value string) string {
	if value == "" {
		return `""`
	}
	return value
}
