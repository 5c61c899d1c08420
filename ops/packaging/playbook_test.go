//go:build linux

package packaging

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/emersion/go-imap/v2/imapclient"
)

const playbookDir = home + "/ansible"

// A controller is the machine that runs deploy/ansible against its hosts, over SSH and with sudo.
type controller struct {
	*machine
	hosts []*machine
}

// newController boots a control machine and three hosts, on which exim4 holds port 25. The inventory
// is the example, with the current package. The argument previousPackage selects oldPackage.
func (s *site) newController(oldPackage string) *controller {
	root := os.Getenv("QUORUMAIL_LAB_ANSIBLE_ROOT")
	c := &controller{machine: s.newMachine("control", "192.0.2.10", root)}
	c.upload(oldPackage, "/srv/previous.deb")
	c.upload(os.Getenv("QUORUMAIL_PACKAGE"), "/srv/current.deb")
	must(s.t, os.CopyFS(c.root+playbookDir, os.DirFS("../../deploy/ansible")))
	c.writeFile("/etc/ssh/ssh_config.d/site.conf", []byte("StrictHostKeyChecking accept-new\n"), 0o644)
	c.bootWith("/bin/bash", "-c", "sleep infinity & wait")
	c.run("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519")
	c.writeInventory()

	for i := 1; i <= 3; i++ {
		m := s.newMachine(fmt.Sprintf("node%d", i), fmt.Sprintf("192.0.2.%d", 10+i), root)
		m.writeFile(home+"/.ssh/authorized_keys", c.readFile(home+"/.ssh/id_ed25519.pub"), 0o644)
		m.upload(os.Getenv("QUORUMAIL_PACKAGE"), "/srv/current.deb")
		c.hosts = append(c.hosts, m)
	}
	bootAll(c.hosts...)
	return c
}

// writeInventory copies the example inventory, with replacements given as pairs of old and new text.
func (c *controller) writeInventory(replacements ...string) {
	text := string(c.readFile(playbookDir + "/inventory.example.yml"))
	text = regexp.MustCompile(`quorumail_package: .*`).ReplaceAllString(text, "quorumail_package: /srv/current.deb")
	c.writeFile(playbookDir+"/inventory.yml", []byte(strings.NewReplacer(replacements...).Replace(text)), 0o644)
}

// tryPlay runs the playbook. A run has many steps, so it counts as hanging only if its output stops.
func (c *controller) tryPlay(args ...string) (string, error) {
	c.t.Helper()
	line := "ansible-playbook -i inventory.yml playbook.yml " + strings.Join(args, " ")
	c.t.Logf("%s$ %s", c.name, line)
	run := c.start("cd " + playbookDir + " && ANSIBLE_NOCOLOR=1 " + line)
	for previous := ""; ; {
		out, err := run.result()
		if isClosed(run.done) || out == previous {
			return out, err
		}
		previous = out
	}
}

// play runs the playbook, which must succeed and report changes on so many hosts.
func (c *controller) play(changedHosts int, args ...string) string {
	c.t.Helper()
	out, err := c.tryPlay(args...)
	changed := regexp.MustCompile(`ok=\d+ +changed=[1-9]`).FindAllString(out, -1)
	if err != nil || len(changed) != changedHosts {
		c.t.Fatalf("the playbook changed %d hosts, want %d: %v\n%s", len(changed), changedHosts, err, out)
	}
	return out
}

// playFails runs the playbook, which must fail with the given message.
func (c *controller) playFails(message string, args ...string) {
	c.t.Helper()
	out, err := c.tryPlay(args...)
	if err == nil || !strings.Contains(strings.Join(strings.Fields(out), " "), message) {
		c.t.Fatalf("the playbook must fail with %q, but: %v\n%s", message, err, out)
	}
}

// checkSecrets checks that the administrator's password works, and that neither it nor a join token is
// in the playbook's output or in a journal.
func (c *controller) checkSecrets(output string) {
	c.t.Helper()
	secret := strings.TrimSpace(string(c.readFile(home + "/quorumail-admin-password")))
	conn, err := c.hosts[0].connectTLS("993")
	must(c.t, err)
	client := imapclient.New(conn, nil)
	defer client.Close()
	must(c.t, client.Login("postmaster@example.org", secret).Wait())

	for _, m := range c.hosts {
		output += m.run("sudo journalctl --no-pager --all --output cat")
	}
	if found := regexp.MustCompile(`\bqm1[\w.-]{40}|` + regexp.QuoteMeta(secret)).FindString(output); found != "" {
		c.t.Errorf("the secret %q was logged", found)
	}
}

// checkOneAtATime checks that each host closes its SMTP port during f, but never two at once.
func (c *controller) checkOneAtATime(f func()) {
	c.t.Helper()
	outages := map[string]bool{}
	done := make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for tick := time.Tick(200 * time.Millisecond); !isClosed(done); <-tick {
			var down []string
			for _, m := range c.hosts {
				if !m.listensForSMTP() {
					down = append(down, m.name)
				}
			}
			outages[strings.Join(down, "+")] = true
		}
	})
	defer func() {
		close(done)
		watcher.Wait()
		delete(outages, "")
		if got := slices.Sorted(maps.Keys(outages)); !slices.Equal(got, []string{"node1", "node2", "node3"}) {
			c.t.Errorf("the outages were %q, want one node at a time", got)
		}
	}()
	f()
}

var smtpListener = regexp.MustCompile(`:0019 0+:0000 0A`)

// listensForSMTP asks the kernel, because frequent connections would be rate limited.
func (m *machine) listensForSMTP() bool {
	return slices.ContainsFunc([]string{"tcp6", "tcp"}, func(table string) bool {
		sockets, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", m.init.Pid, table))
		return smtpListener.Match(sockets)
	})
}
