package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/queue/filter/rspamd"
	"github.com/quorumail/quorumail/queue/filter/score"
	"github.com/quorumail/quorumail/queue/filter/spamtest"
)

const controllerPassword = "only for this test"

func TestSpamFilterBesideRspamdAndSpamd(t *testing.T) {
	if clustertest.Sized(true, false, false) {
		t.Skip("starts rspamd and spamd; run with QUORUMAIL_LONG=1")
	}
	c := startCluster(t, 1, 1)
	worker, controller := newRspamd(t), loopback(t)+":11334"
	dir := filepath.Dir(worker.log)
	writeConf(t, filepath.Join(dir, "conf", "override.d", "worker-controller.inc"), fmt.Sprintf("bind_socket = %q; secure_ip = [\"::1\"]; password = %q;\n", controller, controllerPassword))
	writeConf(t, filepath.Join(dir, "conf", "local.d", "hfilter.conf"), "helo_enabled = false; from_enabled = false;\n") // the corpus's domains are in no DNS
	writeConf(t, filepath.Join(dir, "tld.dat"), "example\ncom\nly\ngd\ngy\n")
	worker.start()
	t.Run("figures", func(t *testing.T) { figuresWithRspamd(t, rspamd.New([]string{worker.address()})) })
	t.Run("learning", func(t *testing.T) { othersAreTaught(t, c, worker.address(), controller) })
}

func othersAreTaught(t *testing.T, c *devCluster, worker, controller string) {
	spamd, an := newSpamd(t), c.Accounts[2]
	spamd.args = append(spamd.args, "--cf", "bayes_path "+filepath.Join(filepath.Dir(spamd.log), "bayes"))
	await(t, "the controller's asking for a password", func() bool {
		return strings.Contains(c.fails(0, "set", "spam.rspamd_controller", controller), "rspamd-password")
	})
	c.at(t, 0).good(controllerPassword+"\n", "spam", "rspamd-password", "--password-stdin")
	hasAll(t, c.fails(0, "set", "spam.rspamd_controller", worker), "controller")
	c.command(0, "set", "spam.rspamd_controller", controller)
	c.command(0, "set", "checks.spamd", spamd.address(), "--force")
	appendSamples(t, c, an, "INBOX", append(spamtest.Messages(t)[50:52], spamtest.Message{Raw: letterTo(an, "short", "ok")})) // rspamd declines the last
	moveEverything(t, c, an, "INBOX", "Junk")
	await(t, "a warning that spamd is away", func() bool { return c.warnsOf(0, "failed to train spamd at "+spamd.address()+" beside n1") })
	spamd.start()
	learned := func(lessons int) {
		await(t, fmt.Sprint("lessons in both: ", lessons), func() bool {
			log, _ := os.ReadFile(spamd.log)
			return bytes.Count(log, []byte("Tell: Setting local")) == 3*lessons && learnedByRspamd(t, controller) == 2*lessons && !c.warnsOf(0, "failed to train")
		})
	}
	learned(1)
	moveEverything(t, c, an, "Junk", "INBOX")
	learned(2)
	if strings.Contains(c.command(0, "set")+c.logOf(0), controllerPassword) {
		t.Error("the password is shown")
	}
	c.command(0, "spam", "rspamd-password", "--remove")
	hasAll(t, c.fails(0, "set", "spam.rspamd_controller", controller), "rspamd-password")
}

func learnedByRspamd(t *testing.T, controller string) int {
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+controller+"/stat", nil)
	req.Header.Set("Password", controllerPassword)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	var stat struct{ Learned int }
	if err := json.NewDecoder(res.Body).Decode(&stat); err != nil {
		t.Fatal(err)
	}
	return stat.Learned
}

// corpusSite has written to nobody.
type corpusSite struct{ bayes.Model }

func (*corpusSite) People() *score.People {
	return score.NewPeople([]string{spamtest.Domain}, spamtest.Names())
}
func (*corpusSite) HasWritten([]smtp.Address, smtp.Address) bool { return false }
func (*corpusSite) Wrote(uint64, smtp.Address)                   {}

// figuresWithRspamd logs those of docs/spam.md.
func figuresWithRspamd(t *testing.T, client *rspamd.Client) {
	all := spamtest.Messages(t)
	var folds [10]corpusSite
	for i, m := range all {
		for fold := range folds {
			if fold != i%len(folds) {
				folds[fold].Add(score.Parse(m.Raw).Document(), map[bool]bayes.Class{true: bayes.Spam}[m.Spam])
			}
		}
	}
	junk := map[string]map[string]int{"rspamd alone": {}, "with ours, untrained": {}, "with ours, trained": {}}
	for i, m := range all {
		v, err := client.Check(t.Context(), arriving(m))
		if err != nil {
			t.Fatal(err)
		}
		ours := func(s *corpusSite) bool {
			return score.DefaultJunk.ReachedBy(score.Parse(m.Raw).Signs(s, nil, slices.Concat(m.Origin, v.Signs)).Score())
		}
		for name, caught := range map[string]bool{"rspamd alone": false, "with ours, untrained": ours(&corpusSite{}), "with ours, trained": ours(&folds[i%len(folds)])} {
			if caught || v.Action == filter.Junk || v.Action == filter.Reject {
				junk[name][m.Kind]++
			}
		}
	}
	t.Logf("in Junk or refused, of 50 each: %v", junk)
	if n := junk["rspamd alone"]; n["vi-spam"]+n["en-spam"] <= n["vi-ham"]+n["en-ham"] {
		t.Error("rspamd does not tell spam from wanted mail")
	}
}

func arriving(m spamtest.Message) *filter.Message {
	from, _ := smtp.ParseAddress(m.From)
	out := &filter.Message{Client: netip.MustParseAddr(bankClient), Helo: "mail." + from.Domain, From: from, Direction: filter.In,
		Recipients: []smtp.Address{{Local: "an", Domain: spamtest.Domain}}, Open: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(m.Raw)), nil }}
	if m.Origin[0].Name != "NO_REVERSE_NAME" {
		out.ReverseName = out.Helo
	}
	return out
}
