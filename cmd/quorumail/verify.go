package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func verifyCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "verify", Short: "Account for every acknowledged message", Args: cobra.NoArgs,
		Long: `Account for every message that the cluster acknowledged in a period. For each
recipient, the message must be in a mailbox, delivered to a remote server,
bounced, waiting, quarantined or deleted. Every node reads its copy of each
stored body, and a quorum of the copies must be intact. Tiered bodies are read
from the object store.

A loss is a critical finding until it is repaired or dismissed.

The exit status is 0 if nothing is lost, 1 after a loss, and 75 if the check is
incomplete, for example because a node or the object store is down.`,
		Example: `  quorumail verify --since 7d
  quorumail verify --since 2026-03-01 --all
  quorumail verify dismiss`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var req admin.VerifyRequest
			var err error
			if req.Since, err = pastTime(cmd, "since", 0); err != nil {
				return err
			}
			if req.Since.After(time.Now()) {
				return usageError{errors.New("--since is in the future")}
			}
			req.All, _ = cmd.Flags().GetBool("all")
			return runVerify(cmd, req)
		}})
	c.Flags().String("since", "7d", "the start of the period: "+pastTimes)
	c.Flags().Bool("all", false, "list every message and recipient, not only the losses")
	c.AddCommand(withYes(withJSON(&cobra.Command{Use: "dismiss", Short: "End the finding about lost messages", Args: cobra.NoArgs, RunE: dismissLosses})))
	return c
}

func dismissLosses(cmd *cobra.Command, _ []string) error {
	if err := confirm(cmd, "This ends the critical finding about lost messages without restoring them"); err != nil {
		return err
	}
	return query(cmd, "verify.dismiss", admin.Empty{}, func(cmd *cobra.Command, res admin.VerifyDismissed) error {
		say(cmd, "Dismissed %s.", plural(res.Messages, "lost message", "lost messages"))
		return nil
	})
}

// verifyOutput prints a run as it arrives, because the list can have millions of rows.
type verifyOutput interface {
	recipient(admin.VerifiedRecipient) error
	report(admin.VerifyReport) error
}

func runVerify(cmd *cobra.Command, req admin.VerifyRequest) error {
	c, err := client(cmd)
	if err != nil {
		return err
	}
	stream, err := c.Stream(cmd.Context(), "verify", req)
	if err != nil {
		return err
	}
	defer stream.Close()
	var out verifyOutput = &verifyText{cmd: cmd, all: req.All}
	if wantsJSON(cmd) {
		out = &verifyJSON{w: cmd.OutOrStdout()}
	}
	for lines := json.NewDecoder(stream); ; {
		var line admin.VerifyLine
		switch err := lines.Decode(&line); {
		case err != nil:
			return store.Errorf(store.ErrUnavailable, "the check was interrupted; run it again: %v", err)
		case line.Error != "":
			return store.Errorf(store.ErrUnavailable, "the check was interrupted; run it again: %s", line.Error)
		case line.Report != nil:
			line.Report.Checks = line.Report.Tally() // an older node sends none
			return errors.Join(out.report(*line.Report), conclude(cmd, line.Report.Checks))
		case line.Recipient != nil:
			if err := out.recipient(*line.Recipient); err != nil {
				return err
			}
		}
	}
}

// verifyJSON prints one object: "list", followed by the fields of the report.
type verifyJSON struct {
	w    io.Writer
	rows int
}

const verifyJSONStart = `{"list":[`

func (j *verifyJSON) recipient(r admin.VerifiedRecipient) error {
	before := ","
	if j.rows++; j.rows == 1 {
		before = verifyJSONStart
	}
	if _, err := io.WriteString(j.w, before); err != nil {
		return err
	}
	return printJSON(j.w, r)
}

func (j *verifyJSON) report(r admin.VerifyReport) error {
	var fields bytes.Buffer
	if err := printJSON(&fields, r); err != nil {
		return err
	}
	before := ""
	if j.rows == 0 {
		before = verifyJSONStart
	}
	_, err := fmt.Fprintf(j.w, "%s],%s", before, fields.Bytes()[len("{"):])
	return err
}
