package main

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

// printFrontEnd is the status of a front end, which knows of the cluster only whom it reaches.
func (s statusScreen) printFrontEnd(cmd *cobra.Command) error {
	say(cmd, "%s is a front end; %s\n", s.Name, readyText(s.Ready, s.NotReady))
	var rows [][]string
	for _, l := range s.Stores {
		rows = append(rows, []string{l.Address, cmp.Or(l.ID, "-"), fmt.Sprintf("%.1fms", l.RoundTripMs), strconv.Itoa(l.Sessions), readyText(l.Ready, l.NotReady)})
	}
	return show(cmd, s, "NODE ID RTT SESSIONS HEALTH", rows)
}

func readyText(ready bool, whyNot string) string {
	if ready {
		return "ready"
	}
	return "not ready: " + whyNot
}

// frontEndRow is a line in the table of nodes.
func frontEndRow(f admin.FrontEnd) []string {
	how, sessions := "unreachable", "-"
	if f.Reached {
		how, sessions = readyText(f.Ready, "run \"quorumail status\" there for details"), strconv.Itoa(f.Sessions)
	}
	return []string{f.Name, f.ID, f.Hostname, "false", "frontend", cmp.Or(f.Version, "-"), "-", "-", "-", sessions, "frontend", how}
}
