package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func certificatesCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "certificates", Short: "Show the cluster's CA and when each node renews its certificate", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return query(cmd, "cluster.certificates", admin.Empty{}, showCertificates)
		}})
}

func rotateCACommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "rotate-ca", Short: "Rotate the cluster's CA and all node keys without downtime", Args: cobra.NoArgs,
		Long: `Replace the cluster's CA in three steps: the nodes trust the new CA, get new
keys and certificates from it, and stop trusting the old CA. Mail service
continues, and mail clients that trust the old ca.pem keep working.

Each step waits for every node, so start or remove any node that is down.

The rotation continues if you interrupt the command. If a rotation is already in
progress, the command waits for that one. It exits with status 75 if --wait
expires.`,
		Example: "  quorumail cluster rotate-ca\n  quorumail cluster rotate-ca --wait 0 --json",
		RunE:    runRotateCA})
	c.Flags().Duration("wait", 10*time.Minute, "how long to wait for the rotation; 0 starts it without waiting")
	return c
}

func runRotateCA(cmd *cobra.Command, _ []string) error {
	wait, _ := cmd.Flags().GetDuration("wait")
	if wait < 0 {
		return usageError{fmt.Errorf("--wait %s: the duration must not be negative", wait)}
	}
	c, err := call[admin.Certificates](cmd, "cluster.rotate-ca", admin.Empty{})
	if err == nil && wait > 0 {
		c, err = followRotation(cmd, c, time.Now().Add(wait))
	}
	if err != nil {
		return err
	}
	if c.Step == "" {
		say(cmd, "The CA has a new key, and no node accepts the old one.")
	}
	return showCertificates(cmd, c)
}

// followRotation outlasts a restart of the node that it asks.
func followRotation(cmd *cobra.Command, c admin.Certificates, until time.Time) (admin.Certificates, error) {
	for before, said := c.Rotations, ""; c.Step != "" && c.Rotations == before; {
		if text := rotationProgress(c); text != said {
			said = text
			fmt.Fprintln(cmd.ErrOrStderr(), text)
		}
		select {
		case <-cmd.Context().Done():
		case <-time.After(500 * time.Millisecond):
		}
		if cmd.Context().Err() != nil || time.Now().After(until) {
			return c, store.Errorf(store.ErrUnavailable, "the rotation has not finished and continues in the background; check it with \"quorumail cluster certificates\"")
		}
		switch next, err := call[admin.Certificates](cmd, "cluster.certificates", admin.Empty{}); {
		case err != nil && exitCode(err) != exitTryAgain:
			return c, err
		case err == nil && (next.Step != "" || next.Rotations > before): // a node that has just started may not know of the rotation yet
			c = next
		}
	}
	return c, nil
}

func rotationProgress(c admin.Certificates) string {
	parts := []string{map[admin.RotationStep]string{
		admin.StepTrust:  "step 1 of 3: distributing the new CA to the nodes",
		admin.StepSwitch: "step 2 of 3: issuing new node keys and certificates",
		admin.StepRetire: "step 3 of 3: retiring the old CA",
	}[c.Step]}
	for _, n := range c.Nodes {
		if !n.Current && n.Trouble != "" {
			parts = append(parts, "waiting for "+n.Name)
		}
	}
	return strings.Join(parts, "; ")
}

func showCertificates(cmd *cobra.Command, c admin.Certificates) error {
	rotation := "never"
	if c.Step != "" {
		rotation = rotationProgress(c)
	} else if c.Rotations > 0 {
		rotation = "finished " + c.Rotated.Local().Format(time.DateTime)
	}
	facts := [][]string{{"CA (SHA-256)", c.Fingerprint}, {"valid until", c.Until.Local().Format(time.DateOnly)}, {"rotation", rotation}}
	for _, n := range c.Nodes {
		state := "renews on " + n.Renews.Local().Format(time.DateOnly)
		if n.Trouble != "" {
			state = n.Trouble + " (id " + n.ID + ")"
		} else if n.Renews.IsZero() {
			state = "starting"
		}
		facts = append(facts, []string{"node " + n.Name, state})
	}
	return showFields(cmd, c, facts)
}
