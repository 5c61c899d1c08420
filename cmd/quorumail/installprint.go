package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/install"
	"github.com/quorumail/quorumail/ops/node/preflight"
	"github.com/quorumail/quorumail/store"
)

// installed is what "init" and "join" print.
type installed struct {
	Name    string            `json:"name"`
	Config  string            `json:"config"`
	DataDir string            `json:"data_dir"`
	Checks  []preflight.Check `json:"checks"`
	install.Process
	install.Outcome
	*install.Site
	Seed  *backup.SeedReport `json:"seed,omitempty"`
	Error string             `json:"error,omitempty"`
}

func (r installed) print(cmd *cobra.Command, cfg *config.Config) {
	if r.Error != "" && r.Site == nil { // a password that was made is shown in any case
		return
	}
	r.printService(cmd)
	if r.Site != nil {
		printNewSite(cmd, r.Site, cfg)
	} else if steps := nextSteps(r.Role); steps != "" {
		say(cmd, "\n%s", steps)
	} else if r.Service != install.Running {
		say(cmd, "\nAdd this node to DNS as well: \"quorumail dns\" prints the records.")
	}
	say(cmd, "\n%s", r.Sentence)
}

// nextSteps returns advice for a new witness or replica, and "" for other roles.
func nextSteps(role string) string {
	switch role {
	case store.RoleWitness.String():
		return `This node is a witness. It serves no clients and needs no DNS records. It holds the cluster's keys, the
message metadata and recent mail, so protect it like a store node. "quorumail status" shows how long its disk
would last while a store node is down.`
	case store.RoleReplica.String():
		return `This node is an off-site replica. It serves no clients and needs no DNS records. "quorumail status" shows
how far it is behind. If the main site is lost, run "quorumail promote" on this machine.`
	}
	return ""
}

func (r installed) printService(cmd *cobra.Command) {
	switch r.Service {
	case install.Systemd:
		say(cmd, "\nThe node runs as the service quorumail and starts at boot.\n  configuration: %s\n  log:           journalctl -u quorumail", r.Config)
	case install.Background:
		say(cmd, "\nThe node runs in the background as process %d and logs to %s.\nIt will NOT start at boot. Configure your init system to run \"quorumail serve --config %s\".", r.PID, r.Log, r.Config)
	}
}

func printNewSite(cmd *cobra.Command, s *install.Site, cfg *config.Config) {
	for _, d := range s.DNS {
		say(cmd, "\nPublish these DNS records, then check them with \"quorumail dns check %s\":\n\n%s", d.Domain, strings.TrimSpace(zoneText(d)))
	}
	say(cmd, "\nAdministrator account:\n  login:    %s", s.Account.Address)
	if s.Account.Password != "" {
		say(cmd, "  password: %s   (shown only once)", s.Account.Password)
	} else if !s.Account.Created {
		say(cmd, "  password: unchanged; to reset it, run: quorumail account passwd %s", s.Account.Address)
	}
	if _, port, err := net.SplitHostPort(cfg.Listeners.HTTPS); err == nil {
		say(cmd, "  admin UI: https://%s/admin/", strings.TrimSuffix(cfg.Hostname+":"+port, ":443"))
	}
	if len(s.Invites) > 0 {
		say(cmd, "\nRun one of these commands on each additional machine within %d hours (\"quorumail invite\" creates more join tokens):", install.InviteHours)
	}
	for _, token := range s.Invites {
		say(cmd, "\n  sudo quorumail join %s", token)
	}
}

func printChecks(out io.Writer, checks []preflight.Check) {
	for _, c := range checks {
		fmt.Fprintf(out, "  %-8s %-12s %s\n", c.Verdict, c.Name, c.Text)
		if c.Remedy != "" {
			fmt.Fprintf(out, "%24s%s\n", "", c.Remedy)
		}
	}
}

// screenColumns is 0 for what is no terminal.
func screenColumns(out io.Writer) (columns int) {
	if f, ok := unescaped(out).(*os.File); ok {
		columns, _, _ = term.GetSize(int(f.Fd()))
	}
	return columns
}

// joinBar is one line that is drawn anew on a terminal. Elsewhere there is a line for each step, and one now and then while a step lasts.
type joinBar struct {
	out     io.Writer
	columns int
	step    string
	shown   time.Time
}

func (b *joinBar) show(p install.Progress) {
	line := strings.TrimSuffix(fmt.Sprintf("[%-20s] %3d%% %s: %s", strings.Repeat("#", p.Percent/5), p.Percent, p.Step, p.Detail), ": ")
	if b.columns > 0 {
		fmt.Fprintf(unescaped(b.out), "\r\x1b[K%.*s", b.columns-1, escapeControls(line, ""))
	} else if p.Step != b.step || time.Since(b.shown) > 10*time.Second {
		fmt.Fprintln(b.out, line)
		b.step, b.shown = p.Step, time.Now()
	}
}

func (b *joinBar) end() {
	if b.columns > 0 {
		fmt.Fprintln(b.out)
	}
}
