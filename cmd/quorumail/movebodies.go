package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/unit"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/node/bodymove"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/install"
)

func moveBodiesCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "move-bodies [DIR]", Short: "Move this node's message bodies to another disk", Args: cobra.MaximumNArgs(1),
		Long: `Move the message bodies of the node on this machine to DIR, a new or empty
directory. The Raft log, the state and the search index stay in the data
directory.

Run the command twice. While the node is running, it copies almost everything.
Then stop the node and run it again: it copies the rest, switches the node to
DIR, sets body_dir in the configuration, and deletes the old copy.

Every file is read back and compared. The command can be interrupted at any
time, and continues where it stopped. Until the switch, the node keeps using
its old directory.

To move the bodies back, give "blobs" in the data directory as DIR.`,
		Example: `  sudo quorumail node move-bodies /srv/mail/bodies
  sudo systemctl stop quorumail
  sudo quorumail node move-bodies /srv/mail/bodies
  sudo systemctl start quorumail`,
		RunE: runMoveBodies})
	c.Flags().Uint32("rate", 0, "copy at most this many MiB per second while the node is running (default: no limit)")
	c.Flags().Bool("cancel", false, "delete the copy of an unfinished move")
	return c
}

func runMoveBodies(cmd *cobra.Command, args []string) error {
	cancel, _ := cmd.Flags().GetBool("cancel")
	if cancel == (len(args) == 1) || !cancel && args[0] == "" {
		return usageError{errors.New("give either a directory or --cancel")}
	}
	cfg, err := loadConfig(cmd)
	if err != nil {
		return err
	}
	rate, _ := cmd.Flags().GetUint32("rate")
	move := &bodymove.Move{Node: cfg, Version: programVersion(), BytesPerSecond: int64(rate) << 20, Progress: copyProgress(cmd.ErrOrStderr())}
	if cancel {
		return cancelMove(cmd, move)
	}
	to, err := filepath.Abs(args[0])
	if err != nil {
		return err
	}
	return moveBodies(cmd, move, to)
}

func moveBodies(cmd *cobra.Command, move *bodymove.Move, to string) error {
	configFile, _ := cmd.Flags().GetString("config")
	advice := unit.For(configFile)
	if advice.Managed {
		if err := install.CheckSandbox(to); err != nil {
			return err
		}
	}
	move.Switched = func(bodyDir string) error {
		say(cmd, "The message bodies are in %s. If the node is stopped, you can start it now: %s", to, advice.Start)
		if err := config.SetBodyDir(configFile, bodyDir); err != nil {
			return fmt.Errorf("update the configuration: %w. Set body_dir = %q in %s, and run this command again to delete the old copy", err, bodyDir, configFile)
		}
		return nil
	}
	r, err := move.Run(cmd.Context(), to)
	switch {
	case errors.Is(err, context.Canceled):
		return errors.New("interrupted: run the command again to continue")
	case err != nil:
		return fmt.Errorf("move the message bodies: %w", err)
	case wantsJSON(cmd):
		return printJSON(cmd.OutOrStdout(), r)
	case r.Done:
		sayLeftover(cmd, r.Leftover)
		say(cmd, "The move is complete.")
	default:
		say(cmd, "Copied and verified %s. The node is still using %s.", health.Size(r.CopiedBytes), r.From)
		say(cmd, "To finish, stop the node and run this command again. About %s is left to copy.", health.Size(r.LeftBytes))
	}
	if dataDir := move.Node.DataDir; to != identity.Bodies(dataDir) && identity.SameDisk(to, dataDir) {
		say(cmd, "Note: %s is on the same file system as the data directory. Is its disk mounted?", to)
	}
	return nil
}

func cancelMove(cmd *cobra.Command, move *bodymove.Move) error {
	found, leftover, err := move.Cancel()
	switch {
	case err != nil:
		return fmt.Errorf("cancel the move: %w", err)
	case wantsJSON(cmd):
		return printJSON(cmd.OutOrStdout(), map[string]any{"cancelled": found, "leftover": leftover})
	case found:
		sayLeftover(cmd, leftover)
		say(cmd, "The move is cancelled. The node keeps using %s.", identity.BodyDir(move.Node.DataDir))
	default:
		say(cmd, "There is no move to cancel.")
	}
	return nil
}

func sayLeftover(cmd *cobra.Command, dir string) {
	if dir != "" {
		say(cmd, "%s was not deleted: it is not mounted, or it has files that are not this node's. The node no longer needs it.", dir)
	}
}

// copyProgress prints when a pass begins, and then every ten seconds.
func copyProgress(out io.Writer) func(done, total int64) {
	var began, printed time.Time
	var lastDone, lastTotal int64
	return func(done, total int64) {
		now := time.Now()
		switch {
		case total != lastTotal || done < lastDone:
			began, printed = now, now
			fmt.Fprintf(out, "Copying %s.\n", health.Size(total))
		case now.Sub(printed) >= 10*time.Second && done > 0:
			printed = now
			left := time.Duration(float64(now.Sub(began)) * float64(total-done) / float64(done))
			fmt.Fprintf(out, "  %s of %s, about %s left\n", health.Size(done), health.Size(total), left.Round(time.Second))
		}
		lastDone, lastTotal = done, total
	}
}
