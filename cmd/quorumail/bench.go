package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
)

// benchCommand measures a cluster with one account, whose password is asked for.
func benchCommand() *cobra.Command {
	o := bench.Options{}
	c := withPassword(withJSON(&cobra.Command{Use: "bench ACCOUNT", Short: "Measure delivery throughput and latency", Args: cobra.ExactArgs(1),
		Long: `Measure delivery throughput and latency. The command sends messages to ACCOUNT
through the --smtp nodes, and waits until each one appears in its INBOX on the
--imap nodes. The messages stay in the INBOX.

The account's password is prompted for or read from standard input.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(o.SMTP) == 0 || len(o.IMAP) == 0 || o.Clients < 1 || o.Messages < o.Clients || o.SizeBytes < 256 {
				return usageError{errors.New("--smtp and --imap are required; --clients must be at least 1, --messages at least --clients, and --bytes at least 256")}
			}
			password, err := knownPassword(cmd)
			if err != nil {
				return err
			}
			if !cmd.Flags().Changed("seed") {
				o.Seed = rand.Uint64() // the messages of the run before would be known, and not delivered again
			}
			o.Accounts = []bench.Account{{Address: args[0], Password: password}}
			if o.Spent, err = spentBy(cmd); err != nil {
				return err
			}
			r, err := bench.Run(cmd.Context(), o)
			if err != nil {
				return err
			}
			return printBench(cmd, r)
		}}))
	c.Flags().StringSliceVar(&o.SMTP, "smtp", nil, "SMTP servers to send to (comma-separated host:port)")
	c.Flags().StringSliceVar(&o.IMAP, "imap", nil, "IMAP servers to watch (comma-separated host:port)")
	c.Flags().IntVar(&o.Clients, "clients", 16, "number of concurrent SMTP clients")
	c.Flags().IntVar(&o.Messages, "messages", 2000, "total number of messages")
	c.Flags().IntVar(&o.SizeBytes, "bytes", 20<<10, "size of each message")
	c.Flags().Uint64Var(&o.Seed, "seed", 0, "seed for the message bodies (default: random)")
	return c
}

// spentBy asks the node of this machine what all nodes have used; nil when there is no such node.
func spentBy(cmd *cobra.Command) (func(context.Context) (bench.Spent, error), error) {
	c, err := client(cmd)
	if err != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "CPU time and bytes written will not be reported: %v\n", err)
		return nil, nil
	}
	return func(ctx context.Context) (s bench.Spent, err error) {
		return s, c.Call(ctx, "spent", admin.Empty{}, &s)
	}, nil
}

func printBench(cmd *cobra.Command, r bench.Result) error {
	rounded := func(v float64) string { return fmt.Sprintf("%.1f", v) }
	return show(cmd, r, "CLIENTS BYTES COMPRESSED-BYTES MESSAGES ZSTD-RATIO DELIVERED/S ACK-P50-MS ACK-P99-MS VISIBLE-P50-MS VISIBLE-P99-MS CPU-MS/MSG WRITTEN-BYTES/MSG", [][]string{{strconv.Itoa(r.Clients), strconv.Itoa(r.SizeBytes),
		strconv.Itoa(r.CompressedBytes), strconv.Itoa(r.Messages), fmt.Sprintf("%.2f", r.Ratio), rounded(r.PerSecond), rounded(r.AckP50Ms), rounded(r.AckP99Ms), rounded(r.VisibleP50Ms), rounded(r.VisibleP99Ms), fmt.Sprintf("%.2f", r.CPUMsPerMessage), strconv.FormatInt(r.WrittenPer, 10)}})
}
