package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

const prometheusDir = "../../deploy/prometheus/"

func TestAlertRulesPassPromtool(t *testing.T) {
	clustertest.OnlyLong(t, "runs promtool")
	promtool := monitoringTool(t, "promtool", "prometheus")
	t.Parallel()
	files, _ := filepath.Glob(prometheusDir + "*_test.yml")
	for _, args := range [][]string{{"check", "config", prometheusDir + "prometheus.yml"}, append([]string{"test", "rules"}, files...)} {
		if out, err := exec.Command(promtool, args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %v: %v\n%s", args, err, out)
		}
	}
	tests := contentsOf(t, prometheusDir+"alerts_test.yml") + contentsOf(t, prometheusDir+"alerts_slow_test.yml")
	manual := contentsOf(t, "../../docs/prometheus.md")
	for _, m := range regexp.MustCompile(`- alert: Quorumail(\w+)`).FindAllStringSubmatch(contentsOf(t, prometheusDir+"alerts.yml"), -1) {
		mustHave(t, tests, "alertname: Quorumail"+m[1]+"\n")
		mustHave(t, manual, "`"+m[1]+"`")
	}
}

// The dashboard has data for the smallest cluster, which has had no client yet.
func TestPrometheusFillsTheDashboard(t *testing.T) {
	monitoringTool(t, "prometheus", "prometheus")
	startPrometheus(t, startStores(t, 1)).checkDashboard()
}

func TestPrometheusAlertsWithEveryRole(t *testing.T) {
	monitoringTool(t, "prometheus", "prometheus")
	c := startWitnessCluster(t, elsewhere(t, nil), "--replica")
	f := c.newFront("f1")
	f.start("--join", c.command(0, "invite", "--frontend"))
	f.reaches(2)
	p := startPrometheus(t, c, f.at("metrics"))
	p.checkDashboard()

	// The cluster has no backup, and its disk is that of the machine that runs the test.
	p.await(`ALERTS{alertname="QuorumailBackupOld"}`)
	p.await(`absent(ALERTS{alertname!~"Quorumail(BackupOld|DiskLow|WitnessDiskSmall)"})`)

	app := httptest.NewServer(http.NotFoundHandler())
	defer app.Close()
	c.command(0, "set", "webhook.private_servers", app.Listener.Addr().String())
	c.command(0, "webhook", "add", "app", app.URL, "--max-backlog", "1")
	// The alert needs an increase on a node other than the replica, so each must be scraped before the drop.
	p.await(fmt.Sprint(`count(quorumail_webhook_dropped_total{reason="overflow"} == 0) == `, len(c.Nodes)))
	an := c.Accounts[0]
	if err := submit(c.Nodes[0], an, []string{an.Address}, "From: "+an.Address+"\n\nTwo events.\n"); err != nil {
		t.Fatal(err)
	}
	p.await(`count(ALERTS{alertname=~"QuorumailWebhook(Stuck|EventsDropped)"}) == 2`)

	c.command(0, "set", "--force", "filtering.clamd", filepath.Join(c.dir, "no.sock"))
	p.await(`ALERTS{alertname="QuorumailScannerDown"}`)
	for _, name := range regexp.MustCompile(`quorumail_\w+`).FindAllString(contentsOf(t, prometheusDir+"alerts.yml"), -1) {
		if name == "quorumail_disk_full_in_seconds" { // a forecast needs days of history
			mustHave(t, contentsOf(t, "../../ops/metrics/disks_test.go"), name)
			continue
		}
		p.await(name)
	}

	c.command(1, "drain")
	p.await(`ALERTS{alertname="QuorumailNodeLeftDrained"} unless on () ALERTS{alertname="QuorumailNodeNotReady"}`)

	client, err := imapclient.DialInsecure(c.Nodes[0].IMAP, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	c.kill(1)
	c.kill(2)
	for _, name := range []string{"NodeDown", "NoLeader", "NodeNotReady", "NotAcceptingMail", "MemberUnreachable", "FrontEndIsolated"} {
		p.await(`ALERTS{alertname="Quorumail` + name + `"}`)
	}

	// An outage must not get users banned by fail2ban.
	mustHave(t, fmt.Sprint(client.Login(c.Accounts[0].Address, "wrong").Wait()), "UNAVAILABLE")
	if strings.Contains(contentsOf(t, filepath.Join(c.dir, "n1", "log")), "authentication failed") {
		t.Error("a login without a quorum was logged as a failed authentication")
	}
}

// prometheusServer is a real Prometheus with the example configuration and the alert rules.
type prometheusServer struct {
	t       *testing.T
	address string
}

func startPrometheus(t *testing.T, c *devCluster, targets ...string) prometheusServer {
	t.Helper()
	for _, n := range c.Nodes {
		targets = append(targets, n.Metrics)
	}
	rules, _ := filepath.Abs(prometheusDir + "alerts.yml")
	config := strings.NewReplacer("15s", "1s", "alerts.yml", rules).Replace(contentsOf(t, prometheusDir+"prometheus.yml"))
	config = regexp.MustCompile(`targets: .*`).ReplaceAllString(config, `targets: ["`+strings.Join(targets, `", "`)+`"]`)
	p := prometheusServer{t, loopback(t) + ":19090"}
	cmd := endWithTests(exec.Command("prometheus", "--config.file", scratchFileWith(t, config),
		"--storage.tsdb.path", t.TempDir(), "--web.listen-address", p.address, "--log.level", "warn"))
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	p.await(fmt.Sprint("sum(up) == ", len(targets)))
	return p
}

// await waits until a query returns at least one series, and only finite values.
func (p prometheusServer) await(query string) {
	p.t.Helper()
	type sample struct{ Value [2]any }
	await(p.t, "Prometheus has data for "+query, func() bool {
		status, body := get(http.DefaultClient, "http://"+p.address+"/api/v1/query?query="+url.QueryEscape(query))
		if status/100 == 4 {
			p.t.Fatalf("%s: %s", query, body)
		}
		var reply struct{ Data struct{ Result []sample } }
		return json.Unmarshal([]byte(body), &reply) == nil && len(reply.Data.Result) > 0 &&
			!slices.ContainsFunc(reply.Data.Result, func(s sample) bool { return slices.Contains([]any{"NaN", "+Inf", "-Inf"}, s.Value[1]) })
	})
}

// checkDashboard runs the query of every variable and panel.
func (p prometheusServer) checkDashboard() {
	var dashboard struct {
		Templating struct {
			List []struct{ Type, Query string }
		}
		Panels []struct {
			Type, Title string
			Targets     []struct{ Expr string }
		}
	}
	text := contentsOf(p.t, "../../deploy/grafana/quorumail.json")
	if regexp.MustCompile(`\b(vector|absent)\(`).MatchString(text) {
		p.t.Error("a query returns a value even if its metric is missing")
	}
	text = strings.NewReplacer("$job", "quorumail", "$instance", ".*", "$__rate_interval", "1m").Replace(text)
	if err := json.Unmarshal([]byte(text), &dashboard); err != nil || len(dashboard.Panels) == 0 {
		p.t.Fatal("the dashboard has no panels: ", err)
	}
	labelValues := regexp.MustCompile(`^label_values\((.*), (\w+)\)$`)
	for _, v := range dashboard.Templating.List {
		if v.Type == "query" {
			p.await(labelValues.ReplaceAllString(v.Query, `$1 and on ($2) up{$2!=""}`))
		}
	}
	for _, panel := range dashboard.Panels {
		if panel.Type != "row" && len(panel.Targets) == 0 {
			p.t.Errorf("the panel %q has no query", panel.Title)
		}
		for _, target := range panel.Targets {
			p.await(target.Expr)
		}
	}
}

func monitoringTool(t *testing.T, name, debianPackage string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("%s is not installed (Debian package %s)", name, debianPackage)
	}
	return path
}

func contentsOf(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func scratchFileWith(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
