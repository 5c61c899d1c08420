package main

import (
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorumail/quorumail/ops/seal"
)

// countingServer counts its connections. It never greets an IMAP client, so a fetch from it stays due.
func countingServer(t *testing.T) (*net.TCPAddr, *atomic.Int32) {
	var connections atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.Config.ConnState = func(_ net.Conn, s http.ConnState) {
		if s == http.StateNew {
			connections.Add(1)
		}
	}
	server.Start()
	t.Cleanup(server.Close)
	return server.Listener.Addr().(*net.TCPAddr), &connections
}

func TestRestoredCopyPausesItsJobs(t *testing.T) {
	provider, fetches := countingServer(t)
	app, posts := countingServer(t)
	live, backup := newGuardSite(t), t.TempDir()
	user := live.account("hoa@example.test", nil)
	live.set("fetch.enabled", "true")
	live.set("fetch.private_servers", provider.String())
	live.set("webhook.private_servers", app.String())
	live.set("archive.send_head_to", "notary@far.test")
	live.set("health.report_to", "boss@far.test")
	live.command(0, "webhook", "add", "app", "http://"+app.String())
	live.must("fetch.add", fields{"address": user.Address, "host": provider.IP, "port": provider.Port, "starttls": true, "user": "hoa", "password": "secret"})
	await(t, "the original's fetch", func() bool { return fetches.Load() > 0 })
	live.command(0, "backup", backup)
	live.stop()
	before := fetches.Load()

	n := newUpgradedNode(t, live.Bin, t.TempDir())
	run := func(code int, want, line string, more ...string) {
		t.Helper()
		backupLine{t, live.Bin, n.config()}.ends(code, want, append(strings.Fields(line), more...)...)
	}
	const paused = ": archive-head, fetching, webhooks, weekly-report, retention"
	run(0, paused, "restore", backup, "--secrets-key", filepath.Join(live.dataDir(0), seal.File))
	n.start()
	t.Cleanup(n.kill)
	n.ready()
	live.node.SMTP = n.smtp()
	if err := live.receive(user.Address, "new mail", "", "text"); err != nil {
		t.Fatal(err)
	}
	run(0, paused, "status")
	run(exitFailed, "job resume fetching", "fetch run hoa@example.test 1")
	run(exitFailed, "job resume archive-head", "archive sign --send")
	run(exitFailed, "quorumail retention resume", "job resume retention")
	run(exitFailed, "there is no job", "job resume fetch")
	run(exitFailed, "--all", "job resume")
	run(0, "job resume fetching", "job resume archive-head")

	n.kill()
	n.start()
	n.ready()
	run(0, ": fetching, webhooks", "status")
	if fetches.Load() != before || posts.Load() != 0 {
		t.Errorf("the copy made %d fetches and %d posts", fetches.Load()-before, posts.Load())
	}
	run(0, "quorumail retention resume", "job resume --all")
	run(0, "", "fetch run hoa@example.test 1")
	await(t, "the fetch, and the event from the pause", func() bool { return fetches.Load() > before && posts.Load() > 0 })
	run(0, "", "retention resume --yes")
	run(0, "No jobs are paused", "job list")
}
