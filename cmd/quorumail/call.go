package main

import (
	"cmp"
	"errors"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

// client makes a client of the node that --admin-url or --config names.
func client(cmd *cobra.Command) (*admin.Client, error) {
	if url := remoteURL(cmd); url != "" {
		return remoteClient(cmd, url)
	}
	c, err := loadConfig(cmd)
	if err != nil {
		return nil, err
	}
	address := cmp.Or(c.Listeners.Admin, c.Listeners.AdminSocket)
	if address == "" {
		return nil, errors.New("the node has no admin listener: set listeners.admin in its configuration")
	}
	local := admin.NewClient(address, c.DataDir)
	local.ConfigFile, _ = cmd.Flags().GetString("config")
	return local, nil
}

// call calls one method of the admin API and returns its result.
func call[Res any](cmd *cobra.Command, method string, req any) (Res, error) {
	var res Res
	c, err := client(cmd)
	if err != nil {
		return res, err
	}
	return res, c.Call(cmd.Context(), method, req, &res)
}

// change calls a method that has no result, and prints a line if it succeeds.
func change(cmd *cobra.Command, method string, req any, format string, args ...any) error {
	_, err := call[admin.Empty](cmd, method, req)
	if err == nil {
		say(cmd, format, args...)
	}
	return err
}

// query calls a method and prints its result: as JSON with --json, and otherwise with print.
func query[Res any](cmd *cobra.Command, method string, req any, print func(*cobra.Command, Res) error) error {
	res, err := call[Res](cmd, method, req)
	if err != nil {
		return err
	}
	if wantsJSON(cmd) {
		return printJSON(cmd.OutOrStdout(), res)
	}
	return print(cmd, res)
}

// queryFields is query for a result that prints as "name: value" lines.
func queryFields[Res any](cmd *cobra.Command, method string, req any, facts func(Res) [][]string) error {
	return query(cmd, method, req, func(cmd *cobra.Command, res Res) error {
		return showFields(cmd, res, facts(res))
	})
}

// queryRow is query for a result that prints as a table with one row.
func queryRow[Res any](cmd *cobra.Command, method string, req any, header string, row func(Res) []string) error {
	return query(cmd, method, req, func(cmd *cobra.Command, res Res) error {
		return show(cmd, res, header, [][]string{row(res)})
	})
}

// queryList is query for a list that prints as a table.
func queryList[Item any](cmd *cobra.Command, method string, req any, header string, row func(Item) []string) error {
	return query(cmd, method, req, func(cmd *cobra.Command, list []Item) error {
		return show(cmd, list, header, rowsOf(list, row))
	})
}
