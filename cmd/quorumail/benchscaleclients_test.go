package main

import (
	"crypto/tls"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench/bigstore"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// searchWord is in about one generated message in five that has full text.
const searchWord = "warehouse"

// clients times what users wait for. The targets apply to the probe account, which is the same on
// both nodes. The large folder has ten times as many messages on the larger node.
func (s *scaleRun) clients(b *testing.B) {
	for _, op := range []struct {
		name, what string
		prepare    func(n scaleNode, address string) func()
	}{
		{"select", "IMAP login and SELECT", scaleNode.loginAndSelect},
		{"webmail", "opening the webmail inbox", scaleNode.openWebmail},
		{"imap-search", "IMAP search in the inbox", scaleNode.searchInbox},
		{"jmap-search", "JMAP search in the account", scaleNode.searchAccount},
	} {
		probe := func(n scaleNode) func() { return op.prepare(n, bigstore.ProbeAddress) }
		first, median := s.timeInTurn(b, probe)
		if !s.reportRatio(op.what+", ms", median) {
			s.profileCPU(b, op.name, probe)
		}
		s.report("  the first time", first)
		first, median = s.timeInTurn(b, func(n scaleNode) func() { return op.prepare(n, bigstore.LargeAddress) })
		s.report("  with the largest folder", median)
		s.report("  with the largest folder, the first time", first)
	}
}

// timeInTurn repeats an operation on both nodes in turn, for five seconds and at least six times.
// It returns the time of the first, and the median of the others, in milliseconds.
func (s *scaleRun) timeInTurn(b *testing.B, prepare func(scaleNode) func()) (first, median pair) {
	operations := []func(){prepare(s.nodes[0].in(b)), prepare(s.nodes[1].in(b))}
	var times [2][]float64
	for end := time.Now().Add(5 * time.Second); len(times[0]) < 6 || time.Now().Before(end); {
		for i, operation := range operations {
			began := time.Now()
			operation()
			times[i] = append(times[i], time.Since(began).Seconds()*1000)
		}
	}
	for i, all := range times {
		later := slices.Sorted(slices.Values(all[1:]))
		first[i], median[i] = all[0], later[len(later)/2]
	}
	return first, median
}

func (n scaleNode) selectInbox(address string) *imapclient.Client {
	client, err := dialIMAP(n.Nodes[0].IMAP, admin.AccountRequest{Address: address, Password: bigstore.Password})
	n.must(err)
	inbox, err := client.Select("INBOX", nil).Wait()
	if err != nil || inbox.NumMessages == 0 {
		n.t.Fatalf("select the inbox of %s: %v, %v", address, inbox, err)
	}
	return client
}

func (n scaleNode) loginAndSelect(address string) func() {
	return func() { n.must(n.selectInbox(address).Close()) }
}

func (n scaleNode) searchInbox(address string) func() {
	client := n.selectInbox(address)
	n.t.Cleanup(func() { _ = client.Close() })
	return func() {
		found, err := client.UIDSearch(&imap.SearchCriteria{Text: []string{searchWord}}, nil).Wait()
		if err != nil || len(found.AllUIDs()) == 0 {
			n.t.Fatalf("search the inbox of %s: %v, %v", address, found, err)
		}
	}
}

func (n scaleNode) jmapClient(address string) *jmaptest.Client {
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true}}
	n.t.Cleanup(client.CloseIdleConnections)
	return jmaptest.Connect(n.t, client, "https://"+n.Nodes[0].HTTPS, address, bigstore.Password)
}

// openWebmail makes the calls of the webmail's core/mailboxes.ts, shell/Sidebar.tsx and mail/rows.ts.
func (n scaleNode) openWebmail(address string) func() {
	client := n.jmapClient(address)
	return func() {
		folders := client.Call("Mailbox/get", `{"properties": ["name", "parentId", "role", "totalEmails", "unreadEmails"]}`).At("list").Items()
		inbox := slices.IndexFunc(folders, func(f jmaptest.Value) bool { return f.At("role").Any == "inbox" })
		client.Call("Quota/get", `{}`)
		n.fetchRows(client, map[string]string{"inMailbox": folders[inbox].Text("id")})
	}
}

func (n scaleNode) searchAccount(address string) func() {
	client := n.jmapClient(address)
	return func() { n.fetchRows(client, map[string]string{"text": searchWord}) }
}

// fetchRows gets the first screen of a list of conversations, like fetchRows in mail/rows.ts.
func (n scaleNode) fetchRows(client *jmaptest.Client, filter map[string]string) {
	const rows = 60
	const member = `"threadId", "mailboxIds", "keywords", "from", "hasAttachment"`
	answers := client.Calls(`[
		["Email/query", {"filter": $1, "sort": [{"property": "receivedAt", "isAscending": false}],
			"collapseThreads": true, "calculateTotal": true, "position": 0, "limit": $2}, "0"],
		["Email/get", {"#ids": {"resultOf": "0", "name": "Email/query", "path": "/ids"},
			"properties": [`+member+`, "to", "subject", "receivedAt", "preview"]}, "1"],
		["Thread/get", {"#ids": {"resultOf": "1", "name": "Email/get", "path": "/list/*/threadId"}}, "2"]]`, filter, rows)
	if answers.Text("2/0") != "Thread/get" || len(answers.At("2/1/list").Items()) == 0 {
		n.t.Fatalf("no conversations for %v: %.1000s", filter, answers.String())
	}
	hits, others := answers.Texts("0/1/ids"), []string{}
	for _, thread := range answers.At("2/1/list").Items() {
		others = append(others, slices.DeleteFunc(thread.Texts("emailIds"), func(id string) bool { return slices.Contains(hits, id) })...)
	}
	if len(others) > 0 {
		client.Call("Email/get", `{"ids": $1, "properties": [`+member+`]}`, others)
	}
}

// roundMessages is enough to fill a memtable, unless the stores are small.
func (s *scaleRun) roundMessages() int { return min(10_000, s.nodes[0].messages/10) }

// delivery counts CPU time until the node is idle, so it includes indexing and compactions. These
// come in bursts, so it adds up the rounds instead of taking their median.
func (s *scaleRun) delivery(b *testing.B) {
	const rounds = 5
	round := func(n scaleNode) []float64 {
		before := n.cpuSeconds()
		n.deliverMail(s.roundMessages())
		n.awaitIdle()
		return []float64{(n.cpuSeconds() - before) * 1e6 / float64(s.roundMessages())}
	}
	s.onBoth(b, round) // warms the caches
	var mean pair
	for range rounds {
		p := s.onBoth(b, round)[0]
		mean = pair{mean[0] + p[0]/rounds, mean[1] + p[1]/rounds}
	}
	if !s.reportRatio("CPU time per delivered message, µs", mean) {
		s.profileCPU(b, "delivery", func(n scaleNode) func() { return func() { n.deliverMail(s.roundMessages()) } })
	}
}
