package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/cmd/quorumail/internal/container"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/install"
	"github.com/quorumail/quorumail/ops/node/preflight"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/textfile"
)

const installHelp = `

In a terminal, the command prompts for values that the flags do not set. An
existing configuration file is used unchanged. You can run the command again at
any time, and it resumes where it stopped. It exits with status 75 if the node
is not voting and serving clients before --wait expires.`

func initCommand() *cobra.Command {
	var r installRun
	c := r.withFlags(withJSON(withPassword(&cobra.Command{Use: "init ADDRESS", Short: "Set up the first node of a new cluster", Args: cobra.ExactArgs(1),
		Long: `Check this machine, write its configuration and start the first node of a new
cluster. ADDRESS becomes the first account and the site administrator.

The command prints the account's password, the DNS records to publish and the
join tokens for the other nodes. It then offers DNS block lists, and an rspamd or
clamd that it finds on this machine, as "quorumail spam setup" does. It enables
only those that you choose at the prompt or with --spam-protection. Last, it asks
for the site's time zone, which defaults to that of this machine.` + installHelp,
		Example: "  sudo quorumail init postmaster@example.org\n  sudo quorumail init postmaster@example.org --hostname mail1.example.org --yes",
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := smtp.ParseAddress(strings.TrimSpace(args[0]))
			if err != nil || a.Domain == "" || strings.HasPrefix(a.Domain, "[") {
				return usageError{fmt.Errorf("%q is not a mail address: give the address of the first account, such as postmaster@example.org", args[0])}
			}
			r.Init, r.Domain, r.account = true, a.Domain, a.String()
			protection, err := namesInFlag(cmd, "spam-protection", protectionNames())
			if err != nil {
				return usageError{err}
			}
			zone, _ := cmd.Flags().GetString("time-zone")
			if err := config.CheckTimeZone(zone); err != nil && zone != "" {
				return usageError{fmt.Errorf("--time-zone: %w", err)}
			}
			if given, _ := cmd.Flags().GetBool("password-stdin"); given {
				if r.password, err = readPassword(cmd); err != nil {
					return err
				}
			}
			if err := r.run(cmd); err != nil {
				return err
			}
			r.offerSpamProtection(cmd, protection)
			r.setTimeZone(cmd, zone)
			return nil
		}})))
	c.Flags().String("time-zone", "", "the site's time zone, such as Asia/Ho_Chi_Minh or +07:00 (default: that of this machine)")
	c.Flags().String("spam-protection", "", "enable these comma-separated block lists and local scanners, or none: "+strings.Join(protectionNames(), ", "))
	return c
}

// offerSpamProtection comes after the password has been printed, and writes to standard error, so
// it changes neither the output nor the exit status that scripts read.
func (r *installRun) offerSpamProtection(cmd *cobra.Command, names []string) {
	given := cmd.Flags().Changed("spam-protection")
	if len(names) == 0 && (given || wantsJSON(cmd)) {
		return
	}
	var ask askFunc
	if r.asked { // a script that gives every value as a flag expects no question, even in a terminal
		ask = withinTime(initAnswerTimeout, r.Ask)
	}
	s := spamSetup{call: callerOf(cmd), out: cmd.ErrOrStderr()}
	s.offerAfterInit(cmd.Context(), names, ask)
}

func joinCommand() *cobra.Command {
	var r installRun
	return r.withFlags(withJSON(withSeed(&cobra.Command{Use: "join TOKEN", Short: "Set up this machine and join an existing cluster", Args: cobra.ExactArgs(1),
		Long: `Check this machine and the cluster, write the configuration, start the node, and
wait until it has copied all mail and become a voter.

TOKEN is a join token from "quorumail init" or "quorumail invite". Each token
admits one node. The token decides whether the machine becomes a store node, a
witness, an off-site replica or a front end. A replica never becomes a voter.` + installHelp,
		Example: "  sudo quorumail join TOKEN --hostname mail2.example.org",
		RunE: func(cmd *cobra.Command, args []string) error {
			r.Join = strings.Join(strings.Fields(args[0]), "") // a letter may have wrapped it
			return r.run(cmd)
		}})))
}

func inviteCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "invite", Short: "Create a join token for one new node", Args: cobra.NoArgs,
		Long: `Create a join token for one new node. The token decides the node's role:

  store node (default)  stores all mail, serves clients and votes
  --witness             votes, and holds a message only until the store nodes
                        have it; a small third machine beside two store nodes
  --replica             keeps a copy of all mail at another site; does not vote
  --frontend            stores no mail, and proxies clients to the store nodes

A witness and a replica serve no clients. Like store nodes, they receive the
accounts, the message metadata and the cluster's keys.`,
		Example: "  quorumail invite\n  quorumail invite --witness",
		RunE: func(cmd *cobra.Command, _ []string) error {
			minutes, _ := cmd.Flags().GetInt("minutes")
			front, _ := cmd.Flags().GetBool("frontend")
			witness, _ := cmd.Flags().GetBool("witness")
			replica, _ := cmd.Flags().GetBool("replica")
			if witness && replica || front && (witness || replica) {
				return usageError{errors.New("a join token is for one role: give only one of --witness, --replica and --frontend")}
			}
			return query(cmd, "invite", admin.InviteRequest{ValidMinutes: minutes, FrontEnd: front, Witness: witness, Replica: replica}, func(cmd *cobra.Command, res admin.InviteResponse) error {
				// Scripts take all that it prints for the token. They are warned by "join".
				if !front && screenColumns(cmd.ErrOrStderr()) > 0 {
					s, _ := call[admin.Status](cmd, "status", admin.Empty{}) // the token is good without
					printChecks(cmd.ErrOrStderr(), preflight.VotersDown(s.VotersDown()))
				}
				say(cmd, "%s", res.Token)
				return nil
			})
		}})
	c.Flags().Int("minutes", 60, "lifetime of the token in minutes")
	c.Flags().Bool("frontend", false, "create a token that admits only a front end, which stores no mail")
	c.Flags().Bool("witness", false, "create a token for a witness, which votes but keeps only recent mail")
	c.Flags().Bool("replica", false, "create a token for an off-site replica, which keeps all mail but does not vote")
	return c
}

// installRun is the command line of "init", "join" or "restore".
type installRun struct {
	install.Options
	account, password string
	set               []string
	wait              time.Duration
	yes               bool
	asked             bool        // a question has been asked
	unanswered        atomic.Bool // the last question got no answer, and its read may still be waiting
	founded           bool        // this run created the site's first account
}

func (r *installRun) withFlags(c *cobra.Command) *cobra.Command {
	f := c.Flags()
	f.String("hostname", "", "this machine's DNS name (default: the system host name)")
	f.String("name", "", "node name in the cluster (default: the first label of the host name)")
	f.String("data-dir", "", "data directory (default "+config.DefaultDataDir+")")
	f.String("body-dir", "", "directory for the message bodies, on another disk (default: inside the data directory)")
	f.StringVar(&r.Advertise, "advertise", "", "address or host name at which other nodes reach this node (default: one of its addresses)")
	f.StringVar(&r.Address, "address", "", "listen only on this IP address")
	f.StringArrayVar(&r.set, "set", nil, "set a configuration key, such as listeners.smtp=:2525; can be repeated")
	f.StringVar(&r.Start, "start", install.Auto, "how to start the node: systemd, background, or auto (systemd if the package is installed)")
	f.BoolVar(&r.Offline, "offline", false, "skip the DNS and outbound port 25 checks")
	f.StringVar(&r.ProbeDomain, "probe-domain", "gmail.com", "test outbound port 25 by connecting to a mail server of this domain")
	f.DurationVar(&r.wait, "wait", 10*time.Minute, "how long to wait for the node to become ready")
	f.BoolVarP(&r.yes, "yes", "y", false, "do not prompt; use the defaults")
	return c
}

func (r *installRun) readFlags(cmd *cobra.Command) error {
	r.ConfigFile, _ = cmd.Flags().GetString("config")
	r.Version, r.Values = programVersion(), config.Values{}
	for _, pair := range r.set {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return fmt.Errorf("--set %s: use KEY=VALUE, such as listeners.smtp=:2525", pair)
		}
		r.Values[strings.ToLower(strings.TrimSpace(key))] = strings.TrimSpace(value)
	}
	for flag, key := range map[string]string{"hostname": "hostname", "name": "name", "data-dir": "data_dir", "body-dir": "body_dir"} {
		if value, _ := cmd.Flags().GetString(flag); value != "" {
			r.Values[key] = value
		}
	}
	if _, ok := terminal(cmd); ok && !r.yes && !wantsJSON(cmd) {
		ask := askWithProposal(cmd)
		r.Ask = func(question, proposal string) (string, error) {
			r.asked = true
			r.unanswered.Store(true)
			answer, err := ask(question, proposal)
			r.unanswered.Store(err != nil)
			return answer, err
		}
	}
	switch _, err := netip.ParseAddr(r.Address); {
	case r.Address != "" && err != nil:
		return fmt.Errorf("--address %s: give an IP address of this machine, without a port", r.Address)
	case !slices.Contains([]string{install.Auto, install.Systemd, install.Background}, r.Start):
		return fmt.Errorf("--start %s: use auto, systemd or background", r.Start)
	case remoteURL(cmd) != "":
		return errors.New("this command sets up the local machine: omit --admin-url and unset $QUORUMAIL_ADMIN_URL")
	case r.wait <= 0:
		return fmt.Errorf("--wait %v: give a positive duration, such as 10m", r.wait)
	}
	return nil
}

// askWithProposal reads beside the wait for Ctrl-C, which main catches.
func askWithProposal(cmd *cobra.Command) askFunc {
	in := bufio.NewReader(cmd.InOrStdin())
	return func(question, proposal string) (string, error) {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s [%s]: ", question, proposal)
		var line string
		read := make(chan error, 1)
		go func() {
			_, err := in.Peek(1) // Ctrl-D is no consent
			if err == nil {
				line, err = textfile.Line(in, maxLineBytes)
			}
			read <- err
		}()
		select {
		case err := <-read:
			if err != nil {
				return "", fmt.Errorf("nothing was changed: read the answer: %w", err)
			}
			return cmp.Or(strings.TrimSpace(line), proposal), nil
		case <-cmd.Context().Done():
			return "", errors.New("cancelled; nothing was changed")
		}
	}
}

func (r *installRun) run(cmd *cobra.Command) error {
	if err := r.readFlags(cmd); err != nil {
		return usageError{err}
	}
	if err := container.RefuseSetup(r.ConfigFile); err != nil {
		return usageError{err}
	}
	in, err := install.Plan(cmd.Context(), r.Options)
	if err != nil {
		return err
	}
	defer in.Close()
	res := installed{Name: in.Config.Name, Config: r.ConfigFile, DataDir: in.Config.DataDir}
	if err = r.steps(cmd, in, &res); err != nil {
		res.Error = err.Error()
	}
	if wantsJSON(cmd) {
		return errors.Join(err, printJSON(cmd.OutOrStdout(), res))
	}
	res.print(cmd, in.Config)
	return err
}

// steps fills res as far as it gets.
func (r *installRun) steps(cmd *cobra.Command, in *install.Installation, res *installed) (err error) {
	if err := r.planSeed(cmd, in, res); err != nil {
		return err
	}
	if err := r.look(cmd, in, res); err != nil {
		return err
	}
	if err := r.start(cmd, in, res); err != nil || !r.Init {
		return err
	}
	res.Site, err = in.FoundSite(cmd.Context(), r.account, r.password, res.Voters)
	r.founded = res.Site != nil && res.Site.Account.Created
	return err
}

// look runs and prints the preflight checks.
func (r *installRun) look(cmd *cobra.Command, in *install.Installation, res *installed) (err error) {
	fmt.Fprintf(cmd.ErrOrStderr(), "Checking this machine (%s):\n", in.Config.Hostname)
	res.Checks, err = in.Look(cmd.Context())
	printChecks(cmd.ErrOrStderr(), res.Checks)
	return err
}

// start starts the node and waits until it serves clients.
func (r *installRun) start(cmd *cobra.Command, in *install.Installation, res *installed) (err error) {
	ctx, out := cmd.Context(), cmd.ErrOrStderr()
	if res.Process, err = in.Start(ctx); err != nil {
		return err
	}
	soon, cancel := context.WithTimeout(ctx, r.wait)
	defer cancel()
	bar := joinBar{out: out, columns: screenColumns(out)}
	err = in.Await(soon, bar.show)
	if bar.end(); err != nil {
		return err
	}
	res.Outcome, err = in.Outcome(ctx)
	return err
}
