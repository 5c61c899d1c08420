package main

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/cmd/quorumail/internal/impact"
	"github.com/quorumail/quorumail/ops/admin"
)

const (
	// changesTimeout bounds the questions about a site, which wait if the cluster has no quorum.
	changesTimeout = 2 * time.Minute
	// shownAffected is how many names of a change are printed without --json.
	shownAffected = 50
)

// upgradeChanges returns the changes of behaviour that affect the cluster, which has the format.
func upgradeChanges(cmd *cobra.Command, format uint32) ([]admin.UpgradeChange, error) {
	node, err := client(cmd)
	if err != nil {
		return nil, err
	}
	defer node.Close()
	site := impact.Site{Format: format, Call: node.Call}
	if remoteURL(cmd) == "" {
		if site.Node, err = loadConfig(cmd); err != nil {
			return nil, err
		}
		site.Addresses = machineAddresses()
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), changesTimeout)
	defer cancel()
	return impact.List(ctx, site), nil
}

func machineAddresses() (out []netip.Addr) {
	all, _ := net.InterfaceAddrs() // without them, only a hint about IPv6 is missing
	for _, a := range all {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			out = append(out, p.Addr())
		}
	}
	return out
}

func printChanges(cmd *cobra.Command, changes []admin.UpgradeChange) {
	if len(changes) == 0 {
		return
	}
	say(cmd, "Changes of behaviour that affect this site. Only upgraded nodes know the new settings.")
	for _, c := range changes {
		say(cmd, "\n* %s (%s)\n%s", c.Code, c.Release, indented(c.Change))
		if c.Unknown != "" {
			say(cmd, "%s", indented("affects: unknown, because the cluster did not answer: "+plain(c.Unknown)))
		} else if len(c.Affected) > 0 {
			say(cmd, "  affects: %s", plain(affectedText(c)))
		}
		say(cmd, "%s", indented("action: "+c.Action))
	}
	say(cmd, "")
}

// indented indents text and breaks it between words, but not inside a `command`.
func indented(text string) string {
	const width = 90
	var out strings.Builder
	out.WriteString(" ")
	column, inCommand := 1, false
	for word := range strings.FieldsSeq(text) {
		if column+len(word) >= width && column > 1 && !inCommand {
			out.WriteString("\n ")
			column = 1
		}
		out.WriteString(" " + word)
		column += 1 + len(word)
		inCommand = inCommand != (strings.Count(word, "`")%2 == 1)
	}
	return out.String()
}

func affectedText(c admin.UpgradeChange) string {
	shown := c.Affected[:min(len(c.Affected), shownAffected)]
	text := strings.Join(shown, ", ")
	if more := len(c.Affected) - len(shown) + c.More; more > 0 {
		text += fmt.Sprintf(", and %d more (see --json)", more)
	}
	return text
}
