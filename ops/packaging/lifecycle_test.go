//go:build linux

package packaging

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// testLifecycle installs, upgrades, removes, purges and reinstalls the package.
func testLifecycle(t *testing.T, s *site) {
	m := s.bareMachine("node1", "192.0.2.11")

	// Without systemd, as in a container, init starts the node in the background.
	m.bootWith("/bin/bash", "-c", "sleep infinity & wait")
	m.installPackage()
	m.follow("../README.md#install", "init")
	m.run(". /usr/share/bash-completion/completions/quorumail && complete -p quorumail")
	pid := strings.TrimSpace(string(m.readFile(dataDir + "/node.pid")))
	m.checkUnprivileged(pid)
	m.run("sudo quorumail account add " + user)
	m.deliver()
	m.run("sudo sh -c 'kill " + pid + "' && sudo flock " + dataDir + " true")
	m.powerOff()

	// With systemd, the same command hands the existing node to the unit.
	m.boot()
	wantText(t, m.follow("../README.md#install", "init"), "runs as the service")
	checkRecovered(m)
	checkSendmail(m)

	m.run(`dpkg-deb --raw-extract bin/quorumail_*.deb next && sed -i 's/^Version: .*/&+next/' next/DEBIAN/control`)
	m.run("dpkg-deb -Znone --root-owner-group --build next next.deb && rm -r next")
	pid = m.mainPID()
	m.run("sudo dpkg --install next.deb")
	if m.mainPID() == pid {
		t.Error("the upgrade did not restart the node")
	}
	checkServing(m)

	m.run("sudo dpkg --remove quorumail")
	m.run("test ! -e /usr/bin/quorumail && sudo flock --nonblock " + dataDir + " true")
	const digest = "sudo find " + dataDir + " /etc/quorumail -type f -exec sha256sum {} + | sort"
	before := m.run(digest)
	m.run("sudo dpkg --purge quorumail")
	if after := m.run(digest); after != before {
		t.Errorf("the purge changed the data or the configuration from\n%sto\n%s", before, after)
	}

	m.run("sudo dpkg --install next.deb")
	m.run("! systemctl is-enabled quorumail") // the purge has disabled it
	m.run("sudo systemctl enable --now quorumail")
	checkServing(m)
}

// checkSendmail sends as an ordinary user while the node is stopped, and then from a sandboxed service.
func checkSendmail(m *machine) {
	spooled, sandboxed := newMessage(), newMessage()
	m.writeFile("/srv/spooled.eml", []byte(spooled.String()), 0o644)
	m.writeFile("/srv/sandboxed.eml", []byte(sandboxed.String()), 0o644)
	m.run("sudo systemctl stop quorumail")
	m.run("/usr/sbin/sendmail -t -i </srv/spooled.eml")
	wantText(m.t, m.run("mailq"), "in 1 Request.")
	m.run("sudo systemctl start quorumail")
	m.run("sudo systemd-run --wait --uid=nobody --property=ProtectSystem=strict --property=NoNewPrivileges=yes " +
		"sh -c '/usr/sbin/sendmail -t -i </srv/sandboxed.eml'")
	m.waitFor("the spool to be emptied", func() error {
		_, err := m.try("mailq | grep 'Mail queue is empty'")
		return err
	})
	m.site.inbox = append(m.site.inbox, spooled.subject, sandboxed.subject)
	m.checkInbox()
}

// testService checks the unit and the man page, and what depends on running under the unit.
func testService(t *testing.T, s *site) {
	m := s.cluster(1)[0]

	// Both programs only warn about most mistakes.
	if out := m.run("sudo systemd-analyze verify --man=no quorumail.service"); out != "" {
		t.Errorf("systemd-analyze verify: %s", out)
	}
	man := exec.Command("man", "--warnings", "--local-file", m.root+"/usr/share/man/man1/quorumail.1.gz")
	warnings := new(transcript)
	man.Env, man.Stderr = append(os.Environ(), "LC_ALL=C.UTF-8"), warnings
	if err := man.Run(); err != nil || warnings.String() != "" {
		t.Errorf("man: %v: %s", err, warnings)
	}
	m.run("systemd-analyze security --no-pager --threshold=20 quorumail.service")

	// systemd deletes the unit's private /tmp and /var/tmp at each stop, and hides /home.
	for _, dir := range []string{"/var/tmp/backups", "/tmp/backups", home + "/backups"} {
		m.run("sudo install -d -o quorumail -m 700 " + dir)
		if out, err := m.try("sudo quorumail backup target " + dir); err == nil || !strings.Contains(out, "private to the service") {
			t.Errorf("the backup target %s must be refused as private, but: %v: %s", dir, err, out)
		}
	}

	m.run("sudo systemctl stop quorumail")
	for _, command := range []string{"status", "doctor", "account list", "queue list", "backup now", "drain"} {
		out, err := m.try("sudo quorumail " + command)
		if err == nil || !strings.Contains(out, "systemctl start quorumail") || strings.Contains(out, "quorumail serve") {
			t.Errorf("%s on a stopped node must fail and advise systemctl, but: %v: %s", command, err, out)
		}
	}

	// The ports are tried by the same shell, so that no time passes after systemctl returns.
	const connect = ` && for port in 25 110 143 443 465 587 993 995 4190; do : </dev/tcp/127.0.0.1/$port || exit; done`
	m.run("sudo systemctl start quorumail" + connect)
	m.run("sudo systemctl restart quorumail" + connect)

	// systemd restarts a node that has crashed.
	m.run("sudo systemctl kill --signal=SIGKILL quorumail")
	checkServing(m)
}
