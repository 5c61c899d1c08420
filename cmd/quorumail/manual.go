package main

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// manualCommand is for the package. Cobra's own generator would make a page for each of more than a hundred commands, and link a Markdown parser in.
func manualCommand() *cobra.Command {
	return &cobra.Command{Use: "manual", Short: "Print the man page", Hidden: true, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		var b strings.Builder
		root := cmd.Root()
		fmt.Fprintf(&b, manualHead, programVersion(), roff(root.Short))
		manualFlags(&b, root.PersistentFlags())
		b.WriteString(".SH COMMANDS\n")
		manualCommands(&b, root)
		return printText(cmd, b.String()+manualFoot)
	}}
}

func manualCommands(b *strings.Builder, parent *cobra.Command) {
	for _, c := range parent.Commands() {
		if !c.IsAvailableCommand() {
			continue
		}
		fmt.Fprintf(b, ".SS %s\n%s\n", roff(parent.CommandPath()+" "+c.Use), roff(cmp.Or(c.Long, c.Short+".")))
		if len(c.Aliases) > 0 {
			fmt.Fprintf(b, ".PP\nAliases: %s\n", roff(strings.Join(c.Aliases, ", ")))
		}
		manualFlags(b, c.LocalFlags())
		if c.Example != "" {
			fmt.Fprintf(b, ".PP\n.EX\n%s\n.EE\n", roff(c.Example))
		}
		manualCommands(b, c)
	}
}

func manualFlags(b *strings.Builder, flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		value, usage := pflag.UnquoteUsage(f)
		switch f.DefValue {
		case "", "false", "0", "0s", "[]":
		default:
			usage += " (default " + f.DefValue + ")"
		}
		fmt.Fprintf(b, ".TP\n\\fB%s\\fR \\fI%s\\fR\n%s\n", roff(name), roff(value), roff(usage))
	})
}

// roff keeps text from being taken for requests, and what people may paste from being typeset.
func roff(text string) string {
	return `\&` + strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, `"`, `\(dq`, "\n.", "\n\\&.").Replace(strings.TrimRight(text, "\n"))
}

const manualHead = `.TH QUORUMAIL 1 "" "Quorumail %s"
.ad l
.nh
.SH NAME
quorumail \- %s
.SH SYNOPSIS
\fBquorumail\fR \fIcommand\fR [\fIarguments\fR] [\fIflags\fR]
.SH DESCRIPTION
Quorumail is a mail server that replicates mail and settings across the nodes of a cluster.
To set up a cluster, run \fBquorumail init\fR on the first machine and \fBquorumail join\fR on the others.
Most other commands connect to the node on this machine, and must be run as root or as the node's user.
.SH OPTIONS
`

const manualFoot = `.SH EXIT STATUS
.TP
0
Success.
.TP
1
The request was rejected or failed.
.TP
2
Invalid command line.
.TP
3
The node stopped itself because it could not continue safely.
.TP
4
\fBapply \-\-check\fR found differences.
.TP
75
Temporary failure: the node is unreachable, there is no quorum, or the outcome is unknown. Try again later.
.SH FILES
.TP
/etc/quorumail/node.toml
Configuration file of this node.
.TP
/var/lib/quorumail
Data directory, which contains mail and keys.
.TP
/usr/share/doc/quorumail/docs
The manual.
`
