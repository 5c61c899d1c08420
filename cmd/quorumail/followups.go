package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/internal/unit"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/store/state"
)

// followUp is an item of the list with which "restore" and "recover" end.
type followUp struct {
	Code     string   `json:"code"`
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

// followUps builds that list.
type followUps struct {
	list       []followUp
	configFile string
}

func newFollowUps(cmd *cobra.Command) *followUps {
	file, _ := cmd.Flags().GetString("config")
	return &followUps{configFile: file}
}

func (n *followUps) add(code, text string, commands ...string) {
	n.list = append(n.list, followUp{code, text, append([]string{}, commands...)})
}

// command returns a quorumail command line that reaches this node.
func (n *followUps) command(args string) string {
	if n.configFile != config.DefaultPath {
		args += " --config " + quoteForShell(n.configFile)
	}
	if os.Getenv("SUDO_USER") != "" {
		return "sudo quorumail " + args
	}
	return "quorumail " + args
}

// addRemains adds the steps that a restore and a recovery have in common. survivor is the
// former node that has become the new cluster, if there is one.
func (n *followUps) addRemains(r offline.Remains, survivor string) {
	n.addPausedJobs(r.PausedJobs)
	if r.HeldMessages > 0 {
		n.add("held-mail", fmt.Sprintf("Outgoing mail is held: %s for %s. The former cluster may already have delivered it. Inspect it, then release it (or use \"queue delete\"):",
			plural(r.HeldMessages, "message", "messages"), plural(r.HeldRecipients, "recipient", "recipients")),
			n.command("queue list --restored"), n.command("queue release --restored"))
	}
	if r.BackupTarget == "" {
		n.add("backups", "No backups are scheduled. Set a target:", n.command("backup target LOCATION"))
	} else {
		n.add("backups-paused", "Scheduled backups are paused. If the former cluster is permanently gone, take over its target; otherwise set a new one:", n.command(adoptArgs(r)))
	}
	if r.TierLocation != "" {
		n.add("tier", fmt.Sprintf("No mail moves to the object store at %s. If the former cluster is permanently gone, and its mail has been merged, take the object store over:", r.TierLocation),
			n.command("tier adopt"))
	}
	nodes := "This node has no redundancy."
	if len(r.Nodes) > 1 {
		others := slices.DeleteFunc(slices.Clone(r.Nodes), func(name string) bool { return name == survivor })
		nodes += fmt.Sprintf(" The former nodes (%s) cannot rejoin with their old data.", strings.Join(others, ", "))
	}
	join := ` For each new node, create a join token here, and run "sudo quorumail join TOKEN" on that machine:`
	if unit.InContainer(n.configFile) {
		join = " Start the other containers with empty volumes. If they have no join secret, create a token for each, and set it as QUORUMAIL_JOIN_TOKEN:"
	}
	n.add("nodes", nodes+join, n.command("invite"))
	if len(r.FrontEnds) > 0 {
		n.add("frontends", fmt.Sprintf("The front ends (%s) accept no mail until they join again with empty data directories. Create a join token for each:", strings.Join(r.FrontEnds, ", ")),
			n.command("invite --frontend"))
	}
	if !slices.ContainsFunc(n.list, func(step followUp) bool { return step.Code == "dns" }) {
		n.add("dns", "The MX, address, SPF and PTR records may still name the former nodes. Print the records that the cluster needs now:", n.command("dns"))
	}
	if r.Format < state.CommandVersion {
		n.add("format", fmt.Sprintf("The data keeps format %d, so the version that wrote it can still run on it. Newer features stay off until you finish the upgrade, which cannot be undone:", r.Format),
			n.command("upgrade check"), n.command("upgrade finish"))
	}
}

// addPausedJobs leaves out the jobs for which addRemains has a step with more detail.
func (n *followUps) addPausedJobs(jobs []admin.PausedJob) {
	var names, commands []string
	for _, j := range jobs {
		if !slices.Contains([]string{"held-mail", "backups", "tier"}, j.Name) {
			names, commands = append(names, j.Name), append(commands, n.command(cmp.Or(j.Command, "job resume --all")))
		}
	}
	if slices.Sort(commands); len(names) > 0 {
		n.add("jobs-paused", fmt.Sprintf("These jobs are paused: %s. Leave them paused in a test. If this cluster replaces the former one, resume them:", strings.Join(names, ", ")),
			slices.Compact(commands)...)
	}
}

func adoptArgs(r offline.Remains) string {
	return strings.TrimPrefix(health.BackupTargetCommand(r.BackupTarget, r.BackupEncrypted), "quorumail ") + " --adopt"
}

// addStart adds the step that starts the node. Root must not run it in another user's directory.
func (n *followUps) addStart(command string, owner runas.User) {
	if unit.InContainer(n.configFile) {
		n.add("start", "Start the container if it is stopped. It starts the node, which the other steps need.")
		return
	}
	if os.Geteuid() == 0 && !owner.IsRoot() && !strings.HasPrefix(command, "sudo ") {
		command = fmt.Sprintf("sudo -u %s %s", owner, command)
	}
	n.add("start", "Start the node. The other steps need it:", command)
}

func (n *followUps) print(cmd *cobra.Command) {
	say(cmd, "\nWhat to do next:")
	for i, step := range n.list {
		say(cmd, "%2d. %s", i+1, step.Text)
		for _, command := range step.Commands {
			say(cmd, "      %s", command)
		}
	}
}

// quoteForShell makes s one word for a POSIX shell.
func quoteForShell(s string) string {
	if s != "" && !strings.ContainsAny(s, " \t\n'\"`$&|;<>(){}[]*?!#~\\") {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
