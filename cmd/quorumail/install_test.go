package main

import (
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/jepsen/clock"
	"github.com/quorumail/quorumail/jepsen/disk/faultfs"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// installStory is a site that grows from one machine to four.
type installStory struct {
	a, b, c, d *bareMachine
	readme     map[string][]string
	founded    installed
}

func TestInstall(t *testing.T) {
	clustertest.OnlyLong(t, "starts four nodes")
	t.Parallel()
	dns := routetest.Serve(t, routetest.New("test.multi.uribl.com. A 127.0.0.14"))
	s := &installStory{a: newBareMachine(t, "a", dns), b: newBareMachine(t, "b", dns), c: newBareMachine(t, "c", dns), d: newBareMachine(t, "d", dns), readme: readmeCommands(t)}
	_ = t.Run("init", s.found) && t.Run("refusals", s.refusals) && t.Run("clock", s.wrongClock) && t.Run("expired", s.expired) && t.Run("old program", s.oldProgram) &&
		t.Run("full disk", s.fullDisk) && t.Run("two at once", s.twoAtOnce) && t.Run("fourth", s.fourth) && t.Run("systemd", s.watchdog) && t.Run("lost disk", s.lostDisk)
}

func (s *installStory) invite(t *testing.T, flags ...string) string {
	return as[admin.InviteResponse](t, s.a.says(t, 0, "", append([]string{"invite", "--json"}, flags...)...)).Token
}

func (s *installStory) found(t *testing.T) {
	s.a.env = []string{"TZ=Asia/Ho_Chi_Minh"}
	defer func() { s.a.env = nil }()
	s.a.cutOff(t, func() bool { return s.a.holds("node.json") }, s.readme["init"]...)
	s.founded = as[installed](t, s.a.says(t, 0, "Two more nodes must join", append(s.readme["init"], "--json")...))
	if f := s.founded; f.Site == nil || len(f.Invites) != 2 || f.PID != s.a.pid() || f.CanLose != 0 {
		t.Fatalf("%+v", f)
	}
	account := s.founded.Account
	if again := s.a.says(t, 0, "v=DKIM1", s.readme["init"]...); !strings.Contains(again, "password: unchanged") {
		t.Error("the second init speaks of another password")
	}
	login(t, s.a.ip+":1143", dev.Account{Address: account.Address, Password: account.Password})
	s.a.says(t, 0, `"site":true`, "role", "list", "--json")
	s.a.says(t, 0, `"value":"Asia/Ho_Chi_Minh"`, "set", "site.time_zone", "--json")
	s.a.says(t, 0, "time zone is +01:00", append(s.readme["init"], "--time-zone", "+01:00")...)
	s.a.says(t, 0, "no effective spam protection", s.readme["init"]...)
	s.a.says(t, 0, `"value":"+01:00"`, "set", "site.time_zone", "--json")
	s.a.says(t, 0, "warning: PSBL was not enabled", append(s.readme["init"], "--spam-protection", "psbl,uribl")...)
	if offer := as[spamOffer](t, s.a.says(t, 0, "", "spam", "setup", "--json")); offer.Problem != nil {
		t.Errorf("with URIBL enabled: %s", offer.Problem.EN)
	}
	s.a.says(t, 0, "URIBL is disabled", "spam", "setup", "--disable", "uribl")
	s.a.says(t, exitUsage, "quorumail set filtering.rspamd", "spam", "setup", "--disable", "rspamd")
	s.a.says(t, 1, "already set up", "init", "other@example.net")
	s.a.says(t, 1, "change the file or omit the flag", "init", account.Address, "--name", "z")
	s.a.says(t, 1, "already running", "serve")
}

// refusals use the token with which b joins later.
func (s *installStory) refusals(t *testing.T) {
	token := s.founded.Invites[0]
	foreign := reworked(t, token, func(i *invite) { i.Pin = strings.Repeat("ab", 32) })
	s.b.says(t, 1, "not a valid join token", "join", token[:40])
	s.b.says(t, 1, "unknown, used or expired", "join", reworked(t, token, func(i *invite) { i.Secret = "wrong" }))
	s.b.says(t, 1, "not the cluster that issued the join token", "join", foreign)
	s.a.says(t, 1, "for a different cluster", "join", foreign)
	s.b.says(t, 1, "the name A belongs to the node at", "join", token, "--name", "A")
	s.b.says(t, 1, "Free up space", "join", token, "--set", "limits.min_free_disk=900000GiB")
	s.b.says(t, 1, "systemd cannot run the node", "join", token, "--start", "systemd")
	if host, _ := os.Hostname(); !strings.Contains(host, ".") {
		s.b.says(t, 1, "this machine ("+strings.ToLower(host)+".", "join", token, "--name", "a", "--hostname", "")
	}
	s.b.occupy(t)
	s.b.says(t, 1, "in use by another process", "join", token)
	if left, _ := os.ReadDir(filepath.Dir(s.b.config)); len(left) > 0 {
		t.Errorf("refusals have left %v", left)
	}
}

// occupy takes the machine's port for SMTP until the test ends.
func (m *bareMachine) occupy(t *testing.T) {
	l, err := net.Listen("tcp", m.ip+":2525")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
}

func (s *installStory) wrongClock(t *testing.T) {
	c, err := clock.Of(s.a.pid())
	if err != nil {
		t.Skip(err)
	}
	defer c.Close()
	if err := c.Jump(time.Hour); err != nil {
		t.Fatal(err)
	}
	s.b.says(t, 1, "1h0m0s behind the cluster's", "join", s.founded.Invites[0])
	if err := c.Reset(); err != nil {
		t.Fatal(err)
	}
}

func (s *installStory) expired(t *testing.T) {
	if os.Getenv("QUORUMAIL_SOAK") == "" {
		t.Skip("takes a minute: set QUORUMAIL_SOAK=1")
	}
	token := s.invite(t, "--minutes", "1")
	s.b.says(t, 1, "the name a belongs to", "join", token, "--name", "a") // which keeps it from joining meanwhile
	await(t, "the invite's end", func() bool {
		time.Sleep(5 * time.Second) // between two looks
		out, _ := s.b.command("join", token, "--name", "a").CombinedOutput()
		return strings.Contains(string(out), "unknown, used or expired")
	})
}

func (s *installStory) oldProgram(t *testing.T) {
	i := parseToken(t, s.founded.Invites[0])
	pin, _ := hex.DecodeString(i.Pin)
	answer, err := cluster.Join(t.Context(), i.Addresses[0], [32]byte(pin),
		fmt.Appendf(nil, `{"secret":%q,"id":"%016x","name":"old","address":"%s:7400","data_incarnation":"%032x","max_version":2}`, i.Secret, 1, s.b.ip, 1))
	if err != nil || !strings.Contains(string(answer), "too old") || !strings.Contains(string(answer), `"final":true`) {
		t.Errorf("%s, %v", answer, err)
	}
}

// fullDisk leaves c halfway, to go on from there.
func (s *installStory) fullDisk(t *testing.T) {
	if err := faultfs.Supported(); err != nil {
		t.Skip(err)
	}
	back := t.TempDir()
	disk, err := faultfs.Mount(faultfs.Config{Back: back, Mount: s.c.data})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := disk.Inject(faultfs.Rule{Op: "write", Path: "/state/kv-2", Errno: syscall.ENOSPC}); err != nil {
		t.Error(err)
	}
	s.c.says(t, 1, "no space left on device", "join", s.founded.Invites[1])
	s.c.kill(t)
	if err := disk.Unmount(); err != nil {
		t.Fatal(err)
	}
	if err := copyFolder(faultfs.Content(back), s.c.data); err != nil {
		t.Fatal(err)
	}
	s.c.says(t, 1, "has started to join", s.readme["init"]...)
	s.c.occupy(t)
	s.c.says(t, 1, "in use by another process", "serve", "--join", s.founded.Invites[1])
	if st := as[admin.Status](t, s.a.says(t, 0, "", "status", "--json")); len(st.Members) != 1 {
		t.Errorf("it became a member: %+v", st.Members)
	}
}

func (s *installStory) twoAtOnce(t *testing.T) {
	var wg sync.WaitGroup
	for i, m := range []*bareMachine{s.b, s.c} {
		args := slices.Clone(s.readme["join"])
		args[slices.Index(args, "TOKEN")] = s.founded.Invites[i]
		wg.Go(func() { m.says(t, 0, "100%", args...) })
	}
	wg.Wait()
	s.c.says(t, 0, "\nThe cluster can now tolerate 1 node failure without losing mail.\n", "join", s.founded.Invites[1])
	s.d.says(t, 1, "unknown, used or expired", "join", s.founded.Invites[1])
	s.c.says(t, 0, "", "drain")
	s.c.says(t, 1, "quorumail undrain", "join", s.founded.Invites[1])
	s.c.says(t, 0, "", "undrain")
	for name, args := range s.readme {
		if name != "init" && name != "join" {
			s.c.says(t, 0, "", args...)
		}
	}
}

// fourth is cut off at each step, and ends its joining beside a node that is down.
func (s *installStory) fourth(t *testing.T) {
	token := s.invite(t)
	for _, step := range []string{"joining.json", "../node.toml", "node.pid", "state", "raft", "node.json"} {
		s.d.cutOff(t, func() bool { return s.d.holds(step) }, "join", token)
	}
	s.d.cutOff(t, func() bool { return !s.d.holds("joining.json") }, "join", token)
	s.c.kill(t)
	r := as[installed](t, s.d.says(t, 0, "quorumail node remove c", "join", token, "--json"))
	if r.Voters != 4 || r.CanLose != 0 {
		t.Errorf("%+v", r.Outcome)
	}
	// The next is warned before it joins.
	newBareMachine(t, "a", routetest.Serve(t, routetest.New())).says(t, 1, "c is down but still counts", "join", s.invite(t), "--name", "e", "--set", "limits.min_free_disk=900000GiB")
	s.a.says(t, 0, "", "node", "remove", "c")
	s.c.says(t, 1, "was removed", "join", s.invite(t))
}

// watchdog starts a node that cannot have a majority.
func (s *installStory) watchdog(t *testing.T) {
	for _, m := range []*bareMachine{s.a, s.b, s.c, s.d} {
		m.kill(t)
	}
	systemd := newSystemd(t)
	cmd := s.a.command("serve")
	cmd.Env = append(os.Environ(), systemd.variable(), "WATCHDOG_USEC=400000")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	systemd.hear("READY=1")
	for range 5 {
		systemd.hear("WATCHDOG=1\nSTATUS=not serving")
	}
	s.a.says(t, exitTryAgain, "continues in the background", append(s.readme["init"], "--wait", "1s")...)
	_ = cmd.Process.Signal(syscall.SIGTERM)
	systemd.hear("STOPPING=1")
	s.a.kill(t)
	_ = cmd.Wait()
}

func (s *installStory) lostDisk(t *testing.T) {
	raw, err := os.ReadFile(s.b.config)
	if err == nil {
		err = os.WriteFile(s.b.config, []byte(strings.Replace(string(raw), `name = "b"`, `name = "a"`, 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.b.says(t, 1, "the name a belongs to", "serve")
	if err := os.RemoveAll(s.a.data); err != nil {
		t.Fatal(err)
	}
	s.a.says(t, 1, "this machine was a node", s.readme["init"]...)
}

func TestInstallNamesMistakesInItsFlags(t *testing.T) {
	c := commandLine{t, filepath.Join(t.TempDir(), "node.toml")}
	c.bad(exitUsage, "not a mail address", "", "init", "example.org", "--offline")
	for flag, want := range map[string]struct {
		exit int
		text string
	}{
		"--set=smtp":              {exitUsage, "KEY=VALUE"},
		"--spam-protection=zen":   {exitUsage, "choose from spamhaus-zen"},
		"--time-zone=Hanoi":       {exitUsage, "not a valid time zone"},
		"--start=later":           {exitUsage, "use auto"},
		"--address=mail":          {exitUsage, "an IP address"},
		"--set=listeners.smpt=":   {exitFailed, "unknown key"},
		"--set=delivery.port=any": {exitFailed, "expected a whole number"},
		"--name=a b":              {exitFailed, "not a valid node name"},
	} {
		c.bad(want.exit, want.text, "", "init", "postmaster@example.org", "--offline", flag)
	}
}

func TestManualHasCommandsAndTheirFlags(t *testing.T) {
	page := commandLine{t, ""}.good("", "manual")
	for _, want := range []string{`.SS \&quorumail init ADDRESS`, `.SS \&quorumail account app\-password add`, `\-\-probe\-domain`, "(default 10m0s)"} {
		if !strings.Contains(page, want) {
			t.Errorf("it lacks %s", want)
		}
	}
	if strings.Contains(page, `dev\-lock`) {
		t.Error("it has a hidden flag")
	}
}
