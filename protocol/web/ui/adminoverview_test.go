package ui_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/smtp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// watchers are two administrators who keep the first screen open.
type watchers struct {
	*account // of the first
	pages    []*page

	mu     sync.Mutex
	posted []string // to the webhook
}

func TestFirstScreenSaysWhatIsWrong(t *testing.T) {
	onlyLong(t)
	desk, phone := newPage(t, onDesk), newPage(t, inEnglishOnPhone)
	desk.cluster.restartKilled(t)
	w := &watchers{account: desk.account, pages: []*page{desk, phone}}
	w.set("health.ignore", "disk.filling, destination, account, postmaster") // this machine's, and what other tests leave
	dir := t.TempDir()
	w.run("backup", dir)
	w.run("backup", "verify", dir)
	for _, p := range w.pages {
		p.openAdmin("")
		p.see(".site-card", dir)
		p.see(".site-card", p.say("MX: missing", "MX: thiếu"))
	}
	w.set("health.alert_after", "1s")
	w.connectWebhook(desk)
	w.see("well", ".site-verdict", "Redundant, but set-up incomplete (missing: MX", "Đã có dự phòng, nhưng thiết lập chưa hoàn tất (còn thiếu: MX")
	w.queueGrows()
	w.machinesFail()

	phone.see(".machines", "")
	w.run("role", "set", phone.address, "--domain", "example.test")
	phone.gone(".machines", "") // the open page still has the old role, and gets a report without nodes
	phone.do(chromedp.Reload())
	phone.see(".site-card", "MX: missing")
	phone.gone(".machines", "")
	phone.wait(`fetch('/admin/v1/health', {method: 'POST', headers: {'Content-Type': 'application/json'}, body: '{}'}).then(r => r.json()).then(r => !r.nodes.length && !r.backups)`)
}

func (w *watchers) see(name, selector, english, vietnamese string) {
	w.t.Helper()
	began := time.Now()
	for _, p := range w.pages {
		p.see(selector, p.say(english, vietnamese))
	}
	w.t.Logf("%s: shown after %v", name, time.Since(began))
	for _, p := range w.pages {
		p.inspect(name + "-" + p.language)
	}
}

func (w *watchers) advised(command string) {
	w.t.Helper()
	for _, p := range w.pages {
		p.see("code", command)
	}
}

func (w *watchers) connectWebhook(p *page) {
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.posted = append(w.posted, string(body))
	}))
	w.t.Cleanup(func() { receiver.Close(); w.run("alert", "webhook", "--remove") })
	p.press("Set webhook", "Đặt webhook")
	p.fill("URL", receiver.URL)
	p.submit()
	p.press("Send test alert", "Gửi cảnh báo thử")
	w.hears("test alert")
	p.screenshot("below")
	p.eval("document.querySelector('.screen h1').scrollIntoView()")
}

func (w *watchers) hears(text string) {
	w.t.Helper()
	eventually(w.t, "a post with "+text, func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return strings.Contains(strings.Join(w.posted, ""), text)
	})
}

func (w *watchers) queueGrows() {
	t, p := w.t, w.pages[0]
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer busy.Close()
	go func() {
		for c, err := busy.Accept(); err == nil; c, err = busy.Accept() {
			io.WriteString(c, "421 4.7.0 come back later\r\n")
			c.Close()
		}
	}()
	w.run("route", "set", "busy.test", "--smarthost", busy.Addr().String())
	c, err := smtp.Dial(w.node().Submission)
	must(t, err)
	defer c.Close()
	must(t, c.Auth(smtp.PlainAuth("", p.address, p.password, "127.0.0.1")))
	must(t, c.Mail(p.address))
	for i := range 50 {
		must(t, c.Rcpt(fmt.Sprint("reader", i, "@busy.test")))
	}
	data, err := c.Data()
	must(t, err)
	fmt.Fprintf(data, "From: %s\r\nSubject: News\r\n\r\nNone.\r\n", p.address)
	must(t, data.Close())
	w.see("queue", ".findings", "The queue is growing", "Hàng đợi đang tăng")
	w.advised("quorumail queue summary")
	w.hears(`"raised","code":"queue.growing"`)
	eventually(t, "a letter", func() bool { return strings.Contains(fmt.Sprint(p.emails("inbox")), "hàng đợi đang tăng") })
	w.run("queue", "delete", "--domain", "busy.test", "--yes")
}

func (w *watchers) machinesFail() {
	t, at := w.t, w.cluster.leader(w.t)
	leader, survivor := w.cluster.Nodes[at], w.cluster.Nodes[(at+1)%3]
	for _, p := range w.pages {
		p.serveFrom(at)
	}
	t.Cleanup(func() { w.cluster.restartKilled(t) })
	w.statusEnds(survivor, 0, "can tolerate 1 node failure")
	w.cluster.kill(t, at)
	w.see("dead", ".site-verdict", leader.Name+" is down. Another node failure would stop the service", leader.Name+" đã ngừng hoạt động")
	w.advised("systemctl start quorumail")
	w.pages[0].wait("document.querySelectorAll('.cluster-map .broken').length === 2")
	w.statusEnds(survivor, 1, "fix: ")
	w.hears(`"raised","code":"member.unreachable"`)

	stop := w.serveWithFullDisk(leader)
	w.see("full", ".site-verdict", "the disk of "+leader.Name+" is full", "ổ đĩa của "+leader.Name+" đã đầy")
	w.advised("df -h")
	stop()

	w.cluster.kill(t, (at+2)%3)
	w.see("no-majority", ".site-verdict", "lost quorum", "mất quorum")
	w.advised("quorumail status")
	w.statusEnds(survivor, 75, "No quorum")
	w.hears(`"raised","code":"cluster.no-majority"`)
	phone := w.pages[1]
	for query, want := range map[string]string{"": "No quorum", "?lang=vi": "Mất quorum"} {
		phone.do(chromedp.Navigate(fmt.Sprintf("http://%s/status%s", survivor.Admin, query)))
		phone.see("h1", want)
		phone.eval("stop()") // or the page's refresh could replace the next navigation
	}
	phone.screenshot("without-login")

	w.cluster.restartKilled(t)
	w.pages[0].see(".site-verdict", "Đã có dự phòng, nhưng thiết lập chưa hoàn tất")
	w.hears(`"resolved","code":"cluster.no-majority"`)
	w.cluster.leader(t)
	phone.visit("/admin/")
}

func (w *watchers) configuration(n *clusterNode) []byte {
	text, err := os.ReadFile(filepath.Join(w.cluster.dir, n.Name, "node.toml"))
	must(w.t, err)
	return text
}

// serveWithFullDisk starts a node that wants more room than any disk has.
func (w *watchers) serveWithFullDisk(n *clusterNode) (stop func()) {
	path := filepath.Join(w.t.TempDir(), "node.toml")
	must(w.t, os.WriteFile(path, bytes.Replace(w.configuration(n), []byte("256MiB"), []byte("900000GiB"), 1), 0o600))
	node := exec.Command(w.cluster.bin, "serve", "--config", path)
	node.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(w.t, node.Start())
	stop = sync.OnceFunc(func() { node.Process.Kill(); node.Wait() })
	w.t.Cleanup(stop)
	return stop
}

func (w *watchers) statusEnds(n *clusterNode, code int, text string) {
	w.t.Helper()
	eventually(w.t, fmt.Sprintf("status to say %q and end with %d", text, code), func() bool {
		status := exec.Command(w.cluster.bin, "status", "--config", filepath.Join(w.cluster.dir, n.Name, "node.toml"))
		out, _ := status.Output()
		return status.ProcessState.ExitCode() == code && bytes.Contains(out, []byte(text))
	})
}
