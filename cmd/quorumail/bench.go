package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
)

// benchCommand measures a cluster with one account, whose password is asked for.
func benchCommand() *cobra.Command {
	o := bench.Options{}
	var mix, startTLS bool
	var caFile string
	c := withPassword(withJSON(&cobra.Command{Use: "bench ACCOUNT", Short: "Measure delivery throughput and latency", Args: cobra.ExactArgs(1),
		Long: `Measure delivery throughput and latency. The command sends messages to ACCOUNT
through the --smtp nodes, and waits until each one appears in its INBOX on the
--imap nodes. The messages stay in the INBOX.

With --mix, it sends realistic mail instead of plain text: HTML and attachments,
with a median size of 15 KB and a mean of 150 KB. Each message has its own
connection, and is fetched over IMAP. All messages are generated in memory
before the measurement starts.

The account's password is prompted for or read from standard input.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(o.SMTP) == 0 || len(o.IMAP) == 0 || o.Clients < 1 || o.Messages < o.Clients || o.SizeBytes < 256 {
				return usageError{errors.New("--smtp and --imap are required; --clients must be at least 1, --messages at least --clients, and --bytes at least 256")}
			}
			if mix && (cmd.Flags().Changed("bytes") || o.Messages > maxMixMessages) {
				return usageError{fmt.Errorf("--mix cannot be used with --bytes, or with more than %d messages", maxMixMessages)}
			}
			var err error
			if startTLS || caFile != "" {
				if o.TLS, err = benchTLS(caFile); err != nil {
					return err
				}
			}
			password, err := knownPassword(cmd)
			if err != nil {
				return err
			}
			if !cmd.Flags().Changed("seed") {
				o.Seed = rand.Uint64() // the messages of the run before would be known, and not delivered again
			}
			o.Accounts = []bench.Account{{Address: args[0], Password: password}}
			if mix {
				o.Mail = bench.Prepare(o.Messages, func(n int) bench.Mail { return bench.Mix(o.Seed, n, args[0]) })
				o.Reconnect, o.Read = true, true
			}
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
	c.Flags().BoolVar(&mix, "mix", false, "send realistic mail with attachments, and fetch each message")
	c.Flags().BoolVar(&startTLS, "starttls", false, "use STARTTLS for SMTP and IMAP")
	c.Flags().StringVar(&caFile, "starttls-ca", "", "use STARTTLS, and trust the CA certificates in this PEM `file`")
	return c
}

// maxMixMessages bounds the memory of --mix to about 1.5 GB.
const maxMixMessages = 10000

// benchTLS returns a configuration that trusts the CAs in caFile, or the system's if that is "".
func benchTLS(caFile string) (*tls.Config, error) {
	if caFile == "" {
		return &tls.Config{}, nil
	}
	pem, err := os.ReadFile(caFile)
	if err != nil {
		return nil, fmt.Errorf("read --starttls-ca: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s contains no PEM certificate", caFile)
	}
	return &tls.Config{RootCAs: roots}, nil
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
