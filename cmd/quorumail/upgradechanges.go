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
	say(cmd, "Changes of behaviour that affect this site:")
	for _, c := range changes {
		say(cmd, "\n* %s (%s)\n  %s", c.Code, c.Release, c.Change)
		if c.Unknown != "" {
			say(cmd, "  affects: unknown, because the cluster did not answer: %s", plain(c.Unknown))
		} else if len(c.Affected) > 0 {
			say(cmd, "  affects: %s", plain(affectedText(c)))
		}
		say(cmd, "  action: %s", c.Action)
	}
	say(cmd, "")
}

func affectedText(c admin.UpgradeChange) string {
	shown := c.Affected[:min(len(c.Affected), shownAffected)]
	text := strings.Join(shown, ", ")
	if more := len(c.Affected) - len(shown) + c.More; more > 0 {
		text += fmt.Sprintf(", and %d more (see --json)", more)
	}
	return text
}
