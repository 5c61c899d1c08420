package main

import (
	"crypto/tls"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// sameAccount is clients of SMTP, IMAP, POP3 and JMAP that change one account at random, each time at any node.
type sameAccount struct {
	*rand.Rand
	t       *testing.T
	nodes   []dev.Node
	account dev.Account
	jmap    []*jmaptest.Client
	imap    []*wireClient
	written int
}

func TestJMAPShowsWhatIMAPAndPOP3Do(t *testing.T) {
	c, rounds := startCluster(t, 3, 1), clustertest.Sized(6, 160, 160)
	s := &sameAccount{Rand: rand.New(rand.NewPCG(clustertest.Seed(t), 0)), t: t, account: c.Accounts[2]}
	s.connect(c.Nodes)
	f := &jmapFollower{t, map[string]string{}, map[string]map[string]string{}, map[string][]string{}}
	inbox := s.call("Mailbox/query", `{"filter": {"role": "inbox"}}`).Text("ids/0")
	for round := 0; round < rounds && !t.Failed(); round++ {
		if round == 100 {
			c.kill(0)
			mustLoginPOP3(t, c.Nodes[1].POP3, s.account).must(t, "QUIT")
			mustLoginPOP3(t, c.Nodes[2].POP3, s.account).must(t, "QUIT")
			s.connect(c.Nodes[1:])
		}
		for range 1 + s.IntN(16) {
			oneOf(s, s.arrive, s.arrive, s.byIMAP, s.byIMAP, s.byIMAP, s.byJMAP, s.byJMAP, s.changeMailboxes)()
		}
		s.byPOP3()
		f.catchUp(oneOf(s, s.jmap...), oneOf(s, s.jmap...), inbox, oneOf(s, 1, 3, 100))
		s.compare()
	}
}

func oneOf[T any](s *sameAccount, list ...T) T { return list[s.IntN(len(list))] }

func (s *sameAccount) connect(nodes []dev.Node) {
	s.nodes, s.jmap, s.imap = nodes, nil, nil
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}} // the test's own nodes
	s.t.Cleanup(web.CloseIdleConnections)
	for _, n := range nodes {
		await(s.t, "JMAP at "+n.Name, func() bool {
			req, _ := http.NewRequest(http.MethodGet, "https://"+n.HTTPS+"/jmap/session", nil)
			req.SetBasicAuth(s.account.Address, s.account.Password)
			res, err := web.Do(req)
			return err == nil && res.Body.Close() == nil && res.StatusCode == http.StatusOK
		})
		c, err := dialWire(n.IMAP)
		if err == nil {
			_, err = c.do(fmt.Sprintf("LOGIN %q %q", s.account.Address, s.account.Password))
		}
		if err != nil {
			s.t.Fatal(err)
		}
		s.t.Cleanup(func() { _ = c.Close() })
		s.jmap, s.imap = append(s.jmap, jmaptest.Connect(s.t, web, "https://"+n.HTTPS, s.account.Address, s.account.Password)), append(s.imap, c)
	}
}

func (s *sameAccount) call(method, args string, values ...any) jmaptest.Value {
	return oneOf(s, s.jmap...).Call(method, args, values...)
}

// ask sends IMAP commands, and returns all answers. Refusals are a part of the game.
func (s *sameAccount) ask(commands ...string) string {
	c, out := oneOf(s, s.imap...), &strings.Builder{}
	for _, command := range commands {
		if _, err := c.answer(command, out); err != nil && !strings.Contains(err.Error(), `answered "NO`) {
			s.t.Fatalf("%s: %v", command, err)
		}
	}
	return out.String()
}

// paths are IMAP's names for JMAP's mailboxes, by id.
func (s *sameAccount) paths() map[string]string {
	paths := map[string]string{}
	for _, m := range s.call("Mailbox/get", `{"ids": $1}`, s.call("Mailbox/query", `{"sortAsTree": true}`).At("ids")).At("list").Items() {
		if paths[m.Text("id")] = m.Text("name"); m.At("parentId").Any != nil {
			paths[m.Text("id")] = paths[m.Text("parentId")] + "/" + m.Text("name")
		}
	}
	return paths
}

func (s *sameAccount) arrive() {
	s.written++
	message := fmt.Sprintf("From: a@example.net\r\nMessage-ID: <%d@x>\r\nIn-Reply-To: <%d@x>\r\nSubject: %d\r\n\r\nviệc\r\n", s.written, s.IntN(s.written), s.IntN(2))
	if s.IntN(2) == 0 {
		s.ask(fmt.Sprintf("APPEND INBOX (%s) \"1%d-Jan-2020 00:00:00 +0000\" {%d+}\r\n%s", s.flag(), s.IntN(9), len(message), message))
	} else if err := deliver(oneOf(s, s.nodes...).SMTP, "a@example.net", s.account.Address, []byte(message)); err != nil {
		s.t.Fatal(err)
	}
}

func (s *sameAccount) flag() string {
	return oneOf(s, `\Seen`, `\Seen`, `\Deleted`, `\Flagged`, `\Draft`, "Work")
}

func (s *sameAccount) byIMAP() {
	paths := slices.Sorted(maps.Values(s.paths()))
	set, to := oneOf(s, " * ", " * ", fmt.Sprintf(" %d:* ", 1+s.IntN(s.written+1)), " 1:4 "), oneOf(s, paths...)
	flags := "UID STORE" + set + oneOf(s, "+", "-", "") + "FLAGS (" + s.flag() + ")"
	s.ask("SELECT "+oneOf(s, "INBOX", oneOf(s, paths...)), oneOf(s, flags, flags, "UID COPY"+set+to, "UID MOVE"+set+to, "EXPUNGE"), "UNSELECT")
}

func (s *sameAccount) byJMAP() {
	emails, boxes := s.call("Email/query", `{}`).Texts("ids"), s.call("Mailbox/query", `{}`).Texts("ids")
	updates := map[string]map[string]any{}
	for range min(len(emails), 3) {
		updates[oneOf(s, emails...)] = oneOf(s, map[string]any{"mailboxIds": map[string]bool{oneOf(s, boxes...): true, oneOf(s, boxes...): true}},
			map[string]any{"keywords/" + oneOf(s, "$seen", "work"): oneOf[any](s, true, nil), "mailboxIds/" + oneOf(s, boxes...): true},
			map[string]any{"keywords": map[string]bool{oneOf(s, "$seen", "$flagged"): true}, "mailboxIds": map[string]bool{oneOf(s, boxes...): true}})
	}
	s.call("Email/set", `{"update": $1}`, updates).Is("notUpdated", `null`)
	for _, id := range slices.Sorted(maps.Keys(updates)) {
		got := s.call("Email/get", `{"ids": [$1], "properties": ["keywords", "mailboxIds"]}`, id)
		for path, value := range updates[id] {
			got.Is("list/0/"+path, `$1`, value)
		}
	}
	if len(emails) > 12 {
		s.call("Email/set", `{"destroy": [$1]}`, oneOf(s, emails...)).Is("notDestroyed", `null`)
	}
}

func (s *sameAccount) changeMailboxes() {
	paths := s.paths()
	ids := slices.Sorted(maps.Keys(paths))
	id, name := oneOf(s, ids...), oneOf(s, "a", "b", "a/b", "a/b/c", "b/a", "Trash")
	if s.IntN(2) == 0 {
		s.ask(oneOf(s, "CREATE "+name, "CREATE "+name+` (USE (\Trash))`, "DELETE "+paths[id], "RENAME "+paths[id]+" "+name, oneOf(s, "", "UN")+"SUBSCRIBE "+paths[id]))
		return
	}
	s.call("Mailbox/set", oneOf(s, `{"create": {"k": {"name": $3, "parentId": $1}}}`, `{"update": {$1: {"parentId": $2}}}`, `{"update": {$1: {"role": $4}}}`,
		`{"destroy": [$1], "onDestroyRemoveEmails": true}`), id, oneOf(s, ids...), name[:1], oneOf[any](s, "trash", nil))
}

func (s *sameAccount) byPOP3() {
	p := mustLoginPOP3(s.t, oneOf(s, s.nodes...).POP3, s.account)
	if !strings.HasPrefix(p.must(s.t, "STAT"), "+OK 0 ") && s.IntN(3) == 0 {
		p.must(s.t, "DELE 1")
	}
	p.must(s.t, "QUIT")
}

var fetchedIDs = regexp.MustCompile(`EMAILID \((\w+)\) THREADID \((\w+)\) FLAGS \((.*?)\)`)

// compare makes JMAP's emails of what IMAP shows.
func (s *sameAccount) compare() {
	paths, threads := s.paths(), map[string]string{}
	mailboxes, keywords := map[string]map[string]bool{}, map[string]map[string]bool{}
	for _, box := range slices.Sorted(maps.Keys(paths)) {
		answer, here := s.ask("EXAMINE "+paths[box], "UID FETCH 1:* (EMAILID THREADID FLAGS)", "UNSELECT"), map[string]bool{}
		for _, m := range fetchedIDs.FindAllStringSubmatch(answer, -1) {
			id, flags := m[1], strings.Fields(strings.ToLower(strings.NewReplacer(`\Recent`, "", `\`, "$").Replace(m[3])))
			if slices.Contains(flags, "$deleted") {
				continue
			}
			if threads[id] == "" {
				mailboxes[id], keywords[id] = map[string]bool{}, map[string]bool{"$seen": true}
			}
			seen := keywords[id]["$seen"] && slices.Contains(flags, "$seen")
			for _, k := range flags {
				keywords[id][k] = true
			}
			if threads[id], mailboxes[id][box], here[id] = m[2], true, true; !seen {
				delete(keywords[id], "$seen")
			}
		}
		s.call("Mailbox/get", `{"ids": [$1]}`, box).Is("list/0/totalEmails", `$1`, len(here))
	}
	emails := s.call("Email/get", `{"properties": ["threadId", "mailboxIds", "keywords"]}`).At("list").Items()
	for _, e := range emails {
		id := e.Text("id")
		e.Is("threadId", `$1`, threads[id]).Is("mailboxIds", `$1`, mailboxes[id]).Is("keywords", `$1`, keywords[id])
	}
	if listed := strings.Count(s.ask(`LIST "" * RETURN (STATUS (MESSAGES))`), "* STATUS"); len(emails) != len(threads) || listed != len(paths) {
		s.t.Fatalf("JMAP has %d emails in %d mailboxes, IMAP %d in %d", len(emails), len(paths), len(threads), listed)
	}
}
