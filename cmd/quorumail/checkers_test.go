package main

import (
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/internal/porttest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// checker is a program of Debian's that judges mail, run by a test.
type checker struct {
	t      testing.TB
	args   []string
	port   int
	cmd    *exec.Cmd
	log    string
	exited chan struct{} // closed when cmd has
}

// newChecker prepares one that will listen at a free port.
func newChecker(t testing.TB, args func(dir string, port int) []string) *checker {
	t.Helper()
	port := int(porttest.Reserve(t).Port())
	dir, err := os.MkdirTemp("", "checker") // not the test's own folder: these programs work as users of their own
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	c := &checker{t: t, args: args(dir, port), port: port, log: filepath.Join(dir, "log")}
	t.Cleanup(c.kill)
	return c
}

func (c *checker) address() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(c.port)) }

// start returns when it takes connections.
func (c *checker) start() {
	c.t.Helper()
	log, err := os.Create(c.log)
	if err != nil {
		c.t.Fatal(err)
	}
	defer log.Close()
	c.cmd = exec.Command(c.args[0], c.args[1:]...)
	c.cmd.Stdout, c.cmd.Stderr = log, log
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := c.cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.exited = make(chan struct{})
	go func(cmd *exec.Cmd) { _ = cmd.Wait(); close(c.exited) }(c.cmd)
	await(c.t, c.args[0]+" does not listen", func() bool {
		select {
		case <-c.exited:
			said, _ := os.ReadFile(c.log)
			c.t.Fatalf("%s has ended: %s", c.args[0], said)
		default:
		}
		return answers(c.address())
	})
}

// signal reaches its children, too.
func (c *checker) signal(s syscall.Signal) {
	if err := syscall.Kill(-c.cmd.Process.Pid, s); err != nil {
		c.t.Errorf("signal %s: %v", c.args[0], err)
	}
}

func (c *checker) kill() {
	if c.cmd != nil {
		c.signal(syscall.SIGKILL)
		<-c.exited
		await(c.t, "its children go on listening", func() bool { return !answers(c.address()) })
		c.cmd = nil
	}
}

// writeConf writes a configuration and returns its path.
func writeConf(t testing.TB, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// evil is what the test's own signature finds.
const evil = "QUORUMAIL TEST VIRUS"

func newClamd(t *testing.T) *checker {
	needTool(t, "clamd")
	return newChecker(t, func(dir string, port int) []string {
		writeConf(t, filepath.Join(dir, "db", "own.ndb"), "Own.Test:0:*:"+hex.EncodeToString([]byte(evil))+"\n")
		return []string{"clamd", "-c", writeConf(t, filepath.Join(dir, "clamd.conf"), fmt.Sprintf("Foreground yes\nDatabaseDirectory %s/db\nTemporaryDirectory %s\nTCPSocket %d\nTCPAddr 127.0.0.1\nMaxThreads 4\nStreamMaxLength 1M\n", dir, dir, port))}
	})
}

func letterTo(a dev.Account, subject, text string) []byte {
	return []byte("From: x@example.net\r\nTo: " + a.Address + "\r\nSubject: " + subject + "\r\nDate: Mon, 21 Dec 2026 08:00:00 +0700\r\nMessage-ID: <" + subject + ".2026.1221.0800@example.net>\r\n" +
		"MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n\r\n" + text + "\r\n")
}

// TestVirusScannerThatDiesHangsAndComesBack: nothing passes unseen, nothing is lost, nothing comes twice.
func TestVirusScannerThatDiesHangsAndComesBack(t *testing.T) {
	clustertest.OnlyLong(t, "waits for a scanner that hangs")
	c := startCluster(t, 3, 4)
	clamd := newClamd(t)
	an, binh := c.Accounts[2], c.Accounts[3] // the first have mail already
	set := func(name, value string) error {
		return c.admin(0, "set", admin.SettingRequest{Name: name, Value: value}, nil)
	}
	if err := set("checks.clamd", clamd.address()); err == nil || !strings.Contains(err.Error(), "refused") {
		t.Errorf("a scanner that is not there was set: %v", err)
	}
	if err := set("checks.clamd", c.Nodes[0].SMTP); err == nil || !strings.Contains(err.Error(), "is not clamd") {
		t.Errorf("a mail server was set as a scanner: %v", err)
	}
	clamd.start()
	if err := set("checks.clamd", clamd.address()); err != nil {
		t.Fatal(err)
	}
	send := func(subject, text string) error {
		return deliver(c.Nodes[1].SMTP, "x@example.net", an.Address, letterTo(an, subject, text))
	}
	await(t, "the setting does not come to another node", func() bool {
		err := deliver(c.Nodes[1].SMTP, "x@example.net", c.Accounts[0].Address, letterTo(c.Accounts[0], "evil1", evil)) // to somebody else: it may come too soon
		return err != nil && strings.Contains(err.Error(), "Own.Test")
	})
	if err := send("good1", "hello"); err != nil {
		t.Fatal(err)
	}
	if err := send("long", strings.Repeat("hello\r\n", 400_000)+evil); err == nil || !strings.Contains(err.Error(), "Own.Test") {
		t.Errorf("the end of a message that is longer than clamd takes was not seen: %v", err)
	}

	clamd.kill()
	if err := send("evil2", evil); err == nil || !strings.Contains(err.Error(), "451") {
		t.Errorf("without a scanner a stranger hears %v", err)
	}
	if err := submit(c.Nodes[1], binh, []string{an.Address}, "From: "+binh.Address+"\nSubject: waits\n\nhello\n"); err != nil {
		t.Errorf("without a scanner a user hears %v", err)
	}
	await(t, "nobody is told that the scanner is away", func() bool {
		var s admin.Status
		if err := c.admin(1, "status", admin.Empty{}, &s); err != nil {
			t.Fatal(err)
		}
		return strings.Contains(strings.Join(s.Warnings, "\n"), "clamd has not responded since")
	})
	if n := countOf(inbox(t, c.Nodes[2], an), "Subject: waits"); n != 0 {
		t.Error("what was not checked was delivered")
	}

	clamd.start()
	await(t, "what waited for the scanner does not come", func() bool {
		if err := c.admin(1, "queue.act", admin.QueueActRequest{Filter: admin.QueueFilter{Queue: "in"}, UpTo: 1 << 62, Action: "retry", Who: "test"}, nil); err != nil {
			t.Fatal(err)
		}
		return countOf(inbox(t, c.Nodes[2], an), "Subject: waits") == 1
	})

	clamd.signal(syscall.SIGSTOP) // longer than clients wait: what comes meanwhile is taken, and judged later
	for _, m := range [][2]string{{"good3", "hello"}, {"evil3", evil}} {
		if err := send(m[0], m[1]); err != nil {
			t.Errorf("while the scanner hangs, a stranger hears %v", err)
		}
	}
	clamd.signal(syscall.SIGCONT)
	await(t, "what was taken while the scanner hung does not come", func() bool { return countOf(inbox(t, c.Nodes[0], an), "Subject: good3") == 1 })
	var kept admin.QueueList
	await(t, "the virus is not in quarantine", func() bool {
		if err := c.admin(2, "queue.list", admin.QueueListRequest{Filter: admin.QueueFilter{Quarantined: true}}, &kept); err != nil {
			t.Fatal(err)
		}
		return len(kept.Entries) == 1
	})
	if e := kept.Entries[0]; !e.Kept || !strings.Contains(e.Reason, "Own.Test") {
		t.Errorf("it says %+v", e)
	}
	all := inbox(t, c.Nodes[2], an)
	if len(all) != 3 || countOf(all, evil) != 0 {
		t.Errorf("the mailbox has %d messages, %d of them with the virus", len(all), countOf(all, evil))
	}
	c.check()
}

// gtube is the text that spam filters take for spam so that they can be tried.
const gtube = "XJS*C4JDBQADN1.NSBN3*2IDNEN*GTUBE-STANDARD-ANTI-UBE-TEST-EMAIL*C.34X"

func newSpamd(t *testing.T) *checker {
	needTool(t, "spamd")
	return newChecker(t, func(dir string, port int) []string {
		return []string{"spamd", "--local", "--nouser-config", "--allow-tell", "--listen", "127.0.0.1:" + strconv.Itoa(port), "--allowed-ips", "127.0.0.1", "--min-children", "1", "--max-children", "2",
			"--username", "nobody", "--helper-home-dir", dir, "--syslog", "stderr"}
	})
}

// newRspamd has a redis of its own, which is started. Messages with the field X-Limited are put off after the first few.
func newRspamd(t testing.TB) *checker {
	needTool(t, "rspamd")
	needTool(t, "redis-server")
	redis := newChecker(t, func(dir string, port int) []string {
		return []string{"redis-server", "--bind", "127.0.0.1", "--port", strconv.Itoa(port), "--dir", dir, "--save", ""}
	})
	redis.start()
	return newChecker(t, func(dir string, port int) []string {
		conf := func(name, text string) { writeConf(t, filepath.Join(dir, "conf", "local.d", name), text+"\n") }
		const online = "asn dcc fuzzy_check mid mime_types multimap mx_check phishing rbl rspamd_update surbl url_redirector whitelist " // they ask the Internet
		for _, module := range strings.Fields(online + "bayes_expiry clickhouse elastic greylist history_redis neural replies") {
			conf(module+".conf", "enabled = false;")
		}
		conf("groups.conf", `symbols { "R_MIXED_CHARSET" { weight = 0.0; } }`) // it takes short Vietnamese mail for a mixture
		// With all top-level domains, and with compiled patterns, its first start takes minutes.
		conf("options.inc", fmt.Sprintf(`dns { nameserver = ["%s:1"]; } url_tld = %q; disable_hyperscan = true;`,
			routetest.Serve(t, routetest.New()), writeConf(t, filepath.Join(dir, "tld.dat"), "test\nnet\norg\nvn\n")))
		conf("redis.conf", fmt.Sprintf("servers = %q;", redis.address()))
		conf("ratelimit.conf", `rates { limited { selector = "header(X-Limited)"; bucket { burst = 2; rate = "1 / 1d"; } } }`)
		conf("milter_headers.conf", `use = ["x-spam-status"]; skip_local = false; skip_authenticated = false;`)
		conf("logging.inc", `type = "console"; level = "warning";`)
		conf("worker-normal.inc", fmt.Sprintf(`bind_socket = "127.0.0.1:%d"; count = 1;`, port))
		conf("worker-controller.inc", fmt.Sprintf(`bind_socket = "%s/controller.sock";`, dir))
		conf("worker-proxy.inc", fmt.Sprintf(`bind_socket = "%s/proxy.sock mode=0666"; upstream "local" { default = yes; hosts = "127.0.0.1:%d"; }`, dir, port))
		args := []string{"rspamd", "-f", "-c", "/etc/rspamd/rspamd.conf", "--var=LOCAL_CONFDIR=" + filepath.Join(dir, "conf"), "--var=DBDIR=" + dir, "--var=RUNDIR=" + dir, "--var=LOGDIR=" + dir}
		if os.Getuid() == 0 {
			args = append(args, "-u", "_rspamd", "-g", "_rspamd")
		}
		return args
	})
}

// folder is what a mailbox of an account shows at a node.
func folder(t *testing.T, n dev.Node, a dev.Account, name string) (messages []string) {
	t.Helper()
	c := login(t, n.IMAP, a)
	defer c.Close()
	for _, raw := range fetchFolder(t, c, name) {
		messages = append(messages, string(raw))
	}
	return messages
}
