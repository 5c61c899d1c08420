//go:build linux

package packaging

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const dataDir = "/var/lib/quorumail"

var joinToken = regexp.MustCompile(`(?m)\b(qm1[\w.-]{40,})\s`)

// cluster sets up node1 to nodeN at 192.0.2.11 and up, and delivers a first message.
func (s *site) cluster(n int) []*machine {
	s.t.Helper()
	var nodes []*machine
	for i := 1; i <= n; i++ {
		nodes = append(nodes, s.machine(fmt.Sprintf("node%d", i), fmt.Sprintf("192.0.2.%d", 10+i)))
	}
	s.setUp(nodes)
	return nodes
}

// setUp creates a cluster as the README says, with the user's account and a first message.
func (s *site) setUp(nodes []*machine) {
	s.t.Helper()
	out := nodes[0].follow("../README.md#install", "init")
	tokens := joinToken.FindAllStringSubmatch(out, -1)
	if len(tokens) != 2 {
		s.t.Fatalf("init printed %d join tokens, want 2:\n%s", len(tokens), out)
	}
	for i, m := range nodes[1:] {
		s.define("TOKEN", tokens[i][1])
		m.follow("../README.md#install", "join")
	}
	nodes[0].run("sudo quorumail account add " + user)
	awaitCluster(nodes...)
	nodes[0].deliver()
}

// join adds the machine to the cluster of member.
func (m *machine) join(member *machine) {
	m.t.Helper()
	m.site.define("TOKEN", member.begin("setup.md#add-a-node", "invite").await(joinToken))
	m.follow("setup.md#add-a-node", "join")
}

// status is the part of "quorumail status --json" that the scenarios read.
type status struct {
	Ready   bool
	Version string
	Members []struct {
		Name         string
		Voter, Ready bool
	}
}

func (m *machine) status() (s status, err error) {
	err = m.query("status", &s)
	return s, err
}

// query runs a quorumail command with --json. It ignores the exit status, which findings change.
func (m *machine) query(args string, result any) error {
	m.t.Helper()
	out, err := m.try("sudo quorumail " + args + " --json 2>/dev/null")
	if json.Unmarshal([]byte(out), result) != nil {
		return fmt.Errorf("%s --json: %v: %s", args, err, out)
	}
	return nil
}

// awaitCluster waits until exactly these nodes are the members, and each sees all as ready voters.
func awaitCluster(nodes ...*machine) {
	nodes[0].t.Helper()
	var want []string
	for _, m := range nodes {
		want = append(want, m.name)
	}
	slices.Sort(want)
	for _, m := range nodes {
		m.waitFor(fmt.Sprint("a cluster of ", want), func() error {
			s, err := m.status()
			if err != nil {
				return err
			}
			var ready []string
			for _, member := range s.Members {
				if member.Voter && member.Ready {
					ready = append(ready, member.Name)
				}
			}
			if slices.Sort(ready); !s.Ready || len(s.Members) != len(want) || !slices.Equal(ready, want) {
				return fmt.Errorf("status is %+v", s)
			}
			return nil
		})
	}
}

// checkRecovered checks the outcome of a recipe. The nodes form a cluster, and each has all mail
// and accepts more. The same is true after the rebooted machine, which the recipe changed, has
// restarted.
func checkRecovered(rebooted *machine, others ...*machine) {
	rebooted.t.Helper()
	nodes := append([]*machine{rebooted}, others...)
	checkServing(nodes...)
	rebooted.reboot()
	checkServing(nodes...)
}

// checkServing is checkRecovered without the reboot.
func checkServing(nodes ...*machine) {
	nodes[0].t.Helper()
	awaitCluster(nodes...)
	for _, m := range nodes {
		m.checkUnit()
		m.deliver()
	}
	for _, m := range nodes {
		m.checkInbox()
	}
}

// checkUnit checks that the enabled unit runs the node, without privileges and with its own files.
func (m *machine) checkUnit() {
	m.t.Helper()
	m.run("systemctl is-enabled quorumail && systemctl is-active quorumail")
	m.checkUnprivileged(m.mainPID())
	m.checkOwnership()
}

func (m *machine) mainPID() string {
	m.t.Helper()
	return strings.TrimSpace(m.run("systemctl show --value --property MainPID quorumail"))
}

func (m *machine) checkUnprivileged(pid string) {
	m.t.Helper()
	m.run(fmt.Sprintf(`grep "^Uid:.$(id -u quorumail)\b" /proc/%s/status`, pid))
}

// checkOwnership checks that all data belongs to the service user. After an offline command, call
// it before the unit starts, because the unit repairs what root owns.
func (m *machine) checkOwnership() {
	m.t.Helper()
	out := m.run("sudo find " + dataDir + ` -ignore_readdir_race \( ! -user quorumail -o ! -group quorumail \) -ls`)
	if out != "" {
		m.t.Errorf("%s: files that do not belong to the service user:\n%s", m.name, out)
	}
}
