package main

import (
	"cmp"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/sendmail"
)

// commandArgs returns the arguments of the root command. Through a link named sendmail, mailq or
// newaliases, the binary runs the command of that name.
func commandArgs(argv []string) []string {
	if name, _, _ := strings.Cut(filepath.Base(argv[0]), "."); slices.Contains([]string{"sendmail", "mailq", "newaliases"}, name) {
		return append([]string{name}, argv[1:]...)
	}
	return argv[1:]
}

func sendmailCommand() *cobra.Command {
	return asSendmail(&cobra.Command{Use: "sendmail [OPTION...] [RECIPIENT...]", Short: "Send a message from standard input",
		Long: `Send a message from standard input, as /usr/sbin/sendmail does. The message is
written to a local spool, so the node does not have to be running.

  -t          also send to the addresses in To, Cc and Bcc
  -f ADDRESS  envelope sender (default: your login name)
  -F NAME     full name, for a message without a From field
  -i, -oi     do not end the message at a line with a single dot
  -N, -R, -V  the DSN parameters NOTIFY, RET and ENVID
  -bs         speak SMTP on standard input and output
  -bp         list the queue, as mailq does

Exit status: 0 accepted, 64 invalid options, 65 invalid message or recipient,
75 temporary failure, 77 permission denied, 78 no node is configured.`,
		Example: `  printf 'Subject: Test\n\nHello\n' | quorumail sendmail root`})
}

func mailqCommand() *cobra.Command {
	return asSendmail(&cobra.Command{Use: "mailq", Short: "List spooled and queued mail in Postfix's format"}, "-bp")
}

func newaliasesCommand() *cobra.Command {
	return asSendmail(&cobra.Command{Use: "newaliases", Short: "Do nothing: /etc/aliases is not used"}, "-bi")
}

// asSendmail makes c run sendmail with options in front of the caller's.
func asSendmail(c *cobra.Command, options ...string) *cobra.Command {
	c.DisableFlagParsing, c.DisableFlagsInUseLine = true, true
	c.RunE = func(cmd *cobra.Command, args []string) error {
		// An interrupted pipeline must not send the part of the message that was read.
		signal.Reset(os.Interrupt, syscall.SIGTERM)
		return sendmail.Command{Args: slices.Concat(options, args), ConfigFile: cmp.Or(os.Getenv("QUORUMAIL_CONFIG"), cmd.Flag("config").Value.String()),
			Stdin: cmd.InOrStdin(), Stdout: cmd.OutOrStdout(), Stderr: cmd.ErrOrStderr(), Help: cmd.Help}.Run(cmd.Context())
	}
	return c
}
