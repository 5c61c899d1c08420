package main

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/ops/seal"
)

func recoverCommand() *cobra.Command {
	c := withYes(&cobra.Command{Use: "recover", Short: "When most nodes are lost for good: make this stopped one a cluster of its own, with all mail that it has", Args: cobra.NoArgs,
		Long: "Makes the stopped node of --config a new cluster of one, with all mail, accounts and settings that it has. It is for the day on which so many nodes are lost\n" +
			"for good that the rest has no majority. While most nodes are well, remove the lost ones with \"quorumail node remove\" instead: nothing is lost then.\n\n" +
			"What the lost nodes had acknowledged and this one had not received is gone. What this one had received is kept, also where it can no longer be known whether the\n" +
			"others had agreed to it: a message that a client was told to send again may be there twice, and none that was acknowledged is dropped.\n\n" +
			"The new cluster has keys of its own. Nodes that are left behind, should they come to life again, belong to the old one and cannot come back by mistake: empty their\n" +
			"data folders, and let them join with \"quorumail invite\". Copy this node's folder first, with \"quorumail backup --offline\", if you can.",
		Example: "  quorumail recover --config /etc/quorumail/node.toml\n  quorumail serve --config /etc/quorumail/node.toml",
		RunE:    runRecover})
	c.Flags().Bool("hold-queue", false, "hold mail that waits for other sites, for \"quorumail queue\" to release: for a node that was away long before the others were lost, which may have delivered it")
	return c
}

// afterRecovery is what belonged to the former cluster, and stands still without a word from the administrator.
const afterRecovery = `If the site has front ends, no mail comes in until they have joined anew, with empty data folders: "quorumail invite --frontend"
If it has scheduled backups, none is made until: "quorumail backup target PLACE --adopt"
`

func runRecover(cmd *cobra.Command, _ []string) error {
	cfg, err := loadConfig(cmd)
	if err != nil {
		return err
	}
	log := node.NewLogger(cfg, new(slog.LevelVar))
	r, err := offline.BegunRecovery(cfg.DataDir)
	if err != nil {
		return err
	}
	if r == nil {
		if r, err = beginRecovery(cmd, cfg, log); err != nil {
			return fmt.Errorf("recover: %w", err)
		}
	} else {
		fmt.Fprintln(cmd.ErrOrStderr(), "a recovery was cut off here, and goes on")
	}
	if err := r.Run(cmd.Context(), cfg, log); err != nil {
		return fmt.Errorf("recover: %w; run the command again to go on", err)
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%s is a cluster of its own now: start it with \"quorumail serve\", and let new nodes join it with \"quorumail invite\"\n", cfg.Name)
	fmt.Fprint(cmd.OutOrStdout(), afterRecovery)
	return nil
}

// beginRecovery says what will be lost, and asks.
func beginRecovery(cmd *cobra.Command, cfg *config.Config, log *slog.Logger) (*offline.Recovery, error) {
	r, p, err := offline.PlanRecovery(cmd.Context(), cfg, log, programVersion())
	if err != nil {
		return nil, err
	}
	if _, err := io.WriteString(cmd.OutOrStdout(), prospectText(p, cfg.DataDir)); err != nil {
		return nil, err
	}
	if err := confirm(cmd, "This node leaves its cluster for ever, and begins one of its own"); err != nil {
		return nil, err
	}
	r.HoldQueue, _ = cmd.Flags().GetBool("hold-queue")
	return r, r.Begin(cfg.DataDir)
}

// prospectText tells people what a recovery keeps and loses.
func prospectText(p offline.Prospect, dataDir string) string {
	var w strings.Builder
	if len(p.LeftBehind) > 0 {
		fmt.Fprintln(&w, "These nodes are left behind, and must never run again before their data folders are emptied:")
		for _, m := range p.LeftBehind {
			fmt.Fprintf(&w, "  %s at %s\n", m.ID, m.Address)
		}
	}
	written := ""
	if !p.Written.IsZero() {
		written = ", written at " + p.Written.Format(time.DateTime) + " UTC"
	}
	fmt.Fprintf(&w, "The newest that this node has is entry %d of term %d%s. What the others acknowledged after that is lost. If several nodes are left, recover the one with the highest term, and of these with the highest entry.\n",
		p.Newest, p.Term, written)
	if p.LogDamage != nil {
		fmt.Fprintf(&w, "Its log is damaged, so that what was acknowledged shortly before may be lost, too: %v\n", p.LogDamage)
	}
	if p.StateDamage != nil {
		fmt.Fprintf(&w, "Its state is not as it should be, and stays so: %v\n", p.StateDamage)
	}
	if len(p.Secrets) > 0 {
		fmt.Fprintf(&w, "It does not have the cluster's %s. Put it into %s from where it is kept, or make these anew afterwards: %s\n", seal.File, dataDir, strings.Join(p.Secrets, ", "))
	}
	if len(p.Lost) == 0 {
		fmt.Fprintf(&w, "It holds all %d messages that it knows of.\n", p.Messages)
	} else {
		fmt.Fprintf(&w, "It knows of %d messages. %d of them were only on the lost nodes: they stay where they are, with sender and subject, but their text is gone:\n  %s\n", p.Messages, len(p.Lost), strings.Join(p.Lost, "\n  "))
	}
	return w.String()
}
