package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

func TestMailingList(t *testing.T) {
	const list, far, gone = "news@example.test", "far@elsewhere.test", "refuse.gone@elsewhere.test"
	s := newSink(t)
	c := startClusterWith(t, 2, 1, elsewhere(t, s, "elsewhere.test"))
	q, owner, member, outsider := c.at(t, 0), c.Accounts[0], c.Accounts[1], c.Accounts[2]
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}} // the cluster's own CA
	jmap := func(a dev.Account) *jmaptest.Client {
		return jmaptest.Connect(t, web, "https://"+c.Nodes[1].HTTPS, a.Address, a.Password)
	}
	post := func(a dev.Account, to, id string) error {
		return submit(c.Nodes[0], a, []string{to}, fmt.Sprintf("From: %s\nSubject: %s\nMessage-ID: <%s@example.test>\n\nHello.\n", a.Address, id, id))
	}
	copies := func(folder, id string) (n int) {
		for _, m := range fetchFolder(t, login(t, c.Nodes[1].IMAP, member), folder) {
			if strings.Contains(string(m), "<"+id+"@example.test>") && strings.Contains(string(m), "List-Id: <news.example.test>") {
				n++
			}
		}
		return n
	}
	status := func(address, want string) {
		t.Helper()
		await(t, address+" to be "+want, func() bool {
			return strings.Contains(q.good("", "mailing-list", "members", list, "--json"), fmt.Sprintf(`%q,"status":%q`, address, want))
		})
	}
	await(t, "the DKIM keys", func() bool { _, _, err := q.run("", "dkim", "create", "example.test"); return err == nil })
	q.bad(exitFailed, "not an existing account", "", "mailing-list", "add", list, owner.Address, "typo@example.test")
	q.good("", "mailing-list", "add", list, owner.Address, far, gone, "--owners", owner.Address, "--bounce-limit", "1", "--archive")
	q.good("", "alias", "add", "door@example.test", list)

	jmap(outsider).Fails("notFound", "MailingList/changeMembers", `{"address":$1,"add":[$2]}`, list, outsider.Address)
	jmap(owner).Fails("forbidden", "MailingList/changeMembers", `{"address":$1,"add":["x@elsewhere.test"]}`, list)
	jmap(owner).Fails("forbidden", "MailingList/changeMembers", `{"address":$1,"addText":"X <x@elsewhere.test>"}`, list)
	jmap(owner).Fails("invalidAddresses", "MailingList/changeMembers", `{"address":$1,"addText":$2}`, list, outsider.Address+", binh")
	jmap(owner).Call("MailingList/changeMembers", `{"address":$1,"addText":$2}`, list, "Le, An <"+member.Address+">\n#"+outsider.Address)
	q.good("", "mailing-list", "members", list, "--remove", `"Le, An" <`+member.Address+">")
	jmap(owner).Call("MailingList/changeMembers", `{"address":$1,"add":[$2]}`, list, member.Address)
	q.good("", "domain", "add", "other.test")
	q.good("", "share", "add-mailbox", "books@other.test", "Books")
	q.good("", "share", "add", "books@other.test/INBOX", list, "read") // which a new member would get too
	jmap(owner).Fails("forbidden", "MailingList/changeMembers", `{"address":$1,"add":[$2]}`, list, outsider.Address)
	jmap(owner).Call("MailingList/members", `{"address":$1,"search":"FAR"}`, list).Is("list/*/address", `[$1]`, far)

	if err := post(outsider, "door@example.test", "refused"); err == nil || !strings.Contains(err.Error(), "not allowed to post") {
		t.Errorf("an outsider's post: %v", err)
	}
	if err := deliver(c.Nodes[0].SMTP, owner.Address, list, []byte("From: "+owner.Address+"\r\n\r\nx\r\n")); err == nil || !strings.Contains(err.Error(), "could not be authenticated") {
		t.Errorf("a forged post: %v", err)
	}
	if err := post(member, list, "first"); err != nil {
		t.Fatal(err)
	}
	await(t, "the copies", func() bool { return s.copies(far, "<first@example.test>") == 1 && copies("INBOX", "first") == 1 })
	status(gone, "disabled")
	got := s.all()[0]
	if signature := strings.ToLower(got.header.Get("Dkim-Signature")); !strings.Contains(signature, "list-unsubscribe-post") || !strings.HasPrefix(got.from, "news+bounce-") {
		t.Errorf("the copy from %s is:\n%s", got.from, got.raw)
	}
	archives := login(t, c.Nodes[1].IMAP, member).List("", "*Posts", nil)
	if folders, err := archives.Collect(); err != nil || len(folders) != 1 || copies(folders[0].Mailbox, "first") != 1 {
		t.Errorf("the member's archive: %+v, %v", folders, err)
	}

	link := "https://" + c.Nodes[1].HTTPS + regexp.MustCompile(`/unsubscribe/[^>]+`).FindString(got.header.Get("List-Unsubscribe"))
	res, err := web.Post(link, "application/x-www-form-urlencoded", strings.NewReader("List-Unsubscribe=One-Click"))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if page, _ := io.ReadAll(res.Body); res.StatusCode != http.StatusOK {
		t.Errorf("one-click unsubscribing: %s\n%s", res.Status, page)
	}
	status(far, "unsubscribed")

	q.good("", "mailing-list", "set", list, "--moderation", "others")
	if err := post(outsider, list, "moderated"); err != nil {
		t.Fatal(err)
	}
	var requests []string
	await(t, "the approval request", func() bool {
		requests = jmap(owner).Call("ApprovalRequest/get", `{}`).Texts("list/*/id")
		return len(requests) == 1
	})
	jmap(owner).Call("ApprovalRequest/decide", `{"id":$1,"decision":"approved"}`, requests[0])
	await(t, "the approved post", func() bool { return copies("INBOX", "moderated") == 1 })

	jmap(member).Call("MailingList/subscribe", `{"address":$1,"subscribed":false}`, list)
	jmap(member).Call("MailingList/mine", `{}`).Is("list/*/status", `["unsubscribed"]`)
	await(t, "an empty queue", func() bool { return len(as[queueJSON](t, q.good("", "queue", "list", "--json")).Entries) == 0 })
	if n := len(s.all()); n != 1 {
		t.Errorf("the other site got %d messages, want only the first post", n)
	}
	log := q.good("", "audit", "--json")
	for _, method := range []string{"add", "members", "leave", "disable"} {
		if !strings.Contains(log, `"mailing-list.`+method+`"`) {
			t.Errorf("the audit log lacks mailing-list.%s", method)
		}
	}
	q.good("", "verify")
	q.good("", "mailing-list", "remove", list, "--yes")
	if left := as[[]admin.MailingList](t, q.good("", "mailing-list", "list", "--json")); len(left) != 0 {
		t.Errorf("lists remain: %+v", left)
	}
}
