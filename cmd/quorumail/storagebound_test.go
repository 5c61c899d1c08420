package main

import (
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"
	"net/textproto"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// storageMultiple is the bound that docs/quotas.md states, in quotas.
const storageMultiple = 20

// The user's mail also reaches an approver and a list, which have limits of their own.
const (
	hoarderUser     = "u@example.test"
	hoarderApprover = "manager@example.test"
	hoarderList     = "list@example.test"
)

// Whatever one account and its senders do, over any protocol, the state holds a bounded multiple of
// its quota. Each kind of operation brings enough bytes to exceed the bound by itself.
func TestStorageStaysWithinAMultipleOfTheQuota(t *testing.T) {
	const quotaBytes = 1 << 20
	seed, err := strconv.ParseUint(os.Getenv("QUORUMAIL_SEED"), 10, 64)
	if err != nil {
		seed = rand.Uint64()
	}
	t.Logf("QUORUMAIL_SEED=%d", seed)
	s := newGuardSite(t)
	s.far.setBusy("far.test", true)
	for name, value := range map[string]string{"checks.attachments": "programs", "checks.virus": "quarantine", "delivery.quota_grace": "1d"} {
		s.set(name, value)
	}
	if os.Getenv("QUORUMAIL_BINARY") == "" { // an earlier release lacks the setting
		s.set("account.min_allowance_bytes", "1MiB")
	}
	h := &hoarder{guardSite: s, r: rand.New(rand.NewPCG(seed, 0)), user: s.account(hoarderUser, fields{"quota_bytes": quotaBytes})}
	s.must("group.add", fields{"address": "all@example.test", "targets": []string{h.user.Address}})
	s.must("mailing-list.add", fields{"address": hoarderList, "members": []string{h.user.Address, "x@far.test"}})
	s.account(hoarderApprover, fields{"quota_bytes": quotaBytes})
	operations := []func(){h.receivePlain, h.receiveProgram, h.receiveSuspended, h.receiveByLMTP, h.submitBySMTP, h.appendAndCopy,
		h.appendAndExpunge, h.deleteByPOP3, h.upload, h.submitByJMAP, h.switchForwarding}
	operations = append(operations, h.addFetchSource, h.submitForApproval)
	operations = append(operations, h.rewriteHistory, h.postToList)
	rounds := 25
	if os.Getenv("QUORUMAIL_LONG") != "" {
		rounds = 80
	}
	for range rounds * len(operations) {
		operations[h.r.IntN(len(operations))]()
	}
	s.check()
	s.stop()
	stored := storedBytes(t, filepath.Join(s.dir, s.node.Name, "data", "state"))
	t.Logf("bytes stored with a quota of %d: %v", quotaBytes, stored)
	if n := stored[hoarderUser]; n > storageMultiple*quotaBytes || n < 4*quotaBytes {
		t.Errorf("%d bytes are stored for the user, want 4 to %d times the quota", n, storageMultiple)
	}
	// Notifications fill the quota, the allowance beyond it and the backlog. One notification, with a
	// message in base64, can exceed each of the last two limits.
	if n, limit := stored[hoarderApprover], int64(3*quotaBytes+2*700_000); n > limit {
		t.Errorf("%d bytes are stored for the approver, want at most %d", n, limit)
	}
	if n := stored[hoarderList]; n > h.postedBytes {
		t.Errorf("%d bytes are stored for the list, want at most one copy of its posts, %d", n, h.postedBytes)
	}
}

// storedBytes measures a stopped node's state without the product's own counters: all keys and
// values, and the uncompressed bodies that are not about to be collected. All of it counts for the
// user, except bodies that only the approver or the list refers to.
func storedBytes(t *testing.T, dir string) map[string]int64 {
	m, err := state.Open(state.Config{Dir: dir, Blobs: blob.NewMemory(), Self: "reader", OnFatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	v := m.View()
	defer v.Close()
	cr, err := v.Cluster()
	if err != nil {
		t.Fatal(err)
	}
	it, err := v.Iter([]byte("R"), []byte("S"))
	if err != nil {
		t.Fatal(err)
	}
	defer it.Close()
	holders := emailHolders(t, v)
	sums := map[string]int64{}
	for ok := it.First(); ok; ok = it.Next() {
		sums[hoarderUser] += int64(len(it.Key()) + len(it.Value()))
		id, isRefs := strings.CutPrefix(string(it.Key()), "R\x00\x00r")
		refs := &storepb.EmailRefs{}
		if !isRefs || proto.Unmarshal(it.Value(), refs) != nil || refs.Refs == 0 && refs.TombstoneTick <= cr.TicksMs {
			continue
		}
		n, _ := strconv.ParseUint(fmt.Sprintf("%x", id), 16, 64)
		email, err := v.Email(store.EmailID(n))
		if err != nil {
			t.Fatal(err)
		}
		holder := hoarderUser
		if refs.Refs == 1 && len(holders[n]) == 1 {
			holder = holders[n][0]
		}
		sums[holder] += email.RawBytes
	}
	return sums
}

// emailHolders returns, by email, an address for each queue entry and each message in the approver's folders.
func emailHolders(t *testing.T, v *state.View) map[uint64][]string {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	holders := map[uint64][]string{}
	approver, err := v.AccountByAddress(hoarderApprover)
	check(err)
	folders, err := v.Mailboxes(store.AccountID(approver.Id))
	check(err)
	for _, folder := range folders {
		check(v.ScanEntries(store.AccountID(approver.Id), store.MailboxID(folder.Id), func(_ store.UID, e *storepb.Entry) bool {
			holders[e.Email] = append(holders[e.Email], hoarderApprover)
			return true
		}))
	}
	check(v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool {
		m, err := v.QueueMessage(e.Message)
		check(err)
		holder := hoarderUser
		if e.Account == approver.Id {
			holder = hoarderApprover
		} else if e.Pool == "forwarded/"+hoarderList {
			holder = hoarderList
		}
		holders[m.Email] = append(holders[m.Email], holder)
		return true
	}))
	return holders
}

// hoarder tries to store as much as possible for one account. Refusals are expected, so it ignores
// them; the lower bound of the test shows that enough got through.
type hoarder struct {
	*guardSite
	r    *rand.Rand
	user dev.Account
	// postedBytes is the size of the accepted posts to the list, with room for added header fields.
	postedBytes int64
}

const programHeader = "MIME-Version: 1.0\r\nContent-Type: application/octet-stream; name=a.exe\r\n"

func textOf(sizeBytes int) string {
	return strings.Repeat(strings.Repeat("a", 78)+"\r\n", sizeBytes/80)
}

func (h *hoarder) subject() string { return fmt.Sprint("s", h.r.Uint64()) }
func (h *hoarder) text() string    { return textOf(200_000 + h.r.IntN(300_000)) }

func (h *hoarder) own() string {
	return fmt.Sprintf("From: %s\r\nTo: x@far.test\r\nSubject: %s\r\n\r\n%s", h.user.Address, h.subject(), h.text())
}

func (h *hoarder) address() string {
	return []string{h.user.Address, "all@example.test", "u+" + h.subject() + "@example.test"}[h.r.IntN(3)]
}

func (h *hoarder) receivePlain() { _ = h.receive(h.address(), h.subject(), "", h.text()) }

func (h *hoarder) receiveProgram() {
	_ = h.receive("u+"+h.subject()+"@example.test", h.subject(), programHeader, h.text())
}

func (h *hoarder) receiveSuspended() {
	h.must("account.set", fields{"address": h.user.Address, "suspended": true})
	h.receivePlain()
	h.must("account.set", fields{"address": h.user.Address, "suspended": false})
}

// dialogue sends each command and reads its answer up to a line for which done is true.
func (h *hoarder) dialogue(address string, done func(line string) bool, commands ...string) {
	c, err := textproto.Dial("tcp", address)
	if err != nil {
		h.t.Fatal(err)
	}
	defer c.Close()
	for i := 0; ; i++ {
		line, err := c.ReadLine()
		for err == nil && !done(line) {
			line, err = c.ReadLine()
		}
		if err != nil || i == len(commands) || strings.HasPrefix(line, "4") || c.PrintfLine("%s", commands[i]) != nil {
			return
		}
	}
}

func (h *hoarder) receiveByLMTP() {
	h.dialogue(h.node.LMTP, func(line string) bool { return line[3] == ' ' }, "LHLO far.test", "MAIL FROM:<sender@far.test>",
		"RCPT TO:<"+h.address()+">", "DATA", "From: sender@far.test\r\nSubject: "+h.subject()+"\r\n\r\n"+h.text()+".")
}

func (h *hoarder) deleteByPOP3() {
	h.dialogue(h.node.POP3, func(string) bool { return true }, "USER "+h.user.Address, "PASS "+h.user.Password, "DELE 1", "DELE 2", "QUIT")
}

// rewriteHistory makes changes whose earlier values the account's history keeps.
func (h *hoarder) rewriteHistory() {
	folder := strings.Repeat(h.subject(), 40)
	h.withIMAP(func(*wireClient) {}, "CREATE "+folder, "SELECT Archive", "MOVE 1:* "+folder, "SELECT "+folder, "MOVE 1:* Archive", "UNSELECT", "DELETE "+folder)
	for range clustertest.Sized(5, 2, 5) { // over all rounds, more than the bound
		h.putScript("/*" + h.subject() + textOf(200_000) + "*/")
	}
}

func (h *hoarder) switchForwarding() {
	h.putScript([]string{`keep;`, `redirect "x@far.test";`, `redirect "x@far.test"; keep;`}[h.r.IntN(3)])
}

func (h *hoarder) putScript(script string) {
	login := base64.StdEncoding.EncodeToString([]byte("\x00" + h.user.Address + "\x00" + h.user.Password))
	h.dialogue(h.node.ManageSieve, func(line string) bool { return strings.HasPrefix(line, "OK") || strings.HasPrefix(line, "NO") },
		fmt.Sprintf(`AUTHENTICATE "PLAIN" %q`, login), fmt.Sprintf("PUTSCRIPT \"s\" {%d+}\r\n%s", len(script), script), `SETACTIVE "s"`)
}

func (h *hoarder) submitBySMTP() {
	_ = submit(h.node, h.user, []string{"x@far.test"}, strings.ReplaceAll(h.own(), "\r", ""))
}

// postToList stores the list's copy for the user and for a remote member.
func (h *hoarder) postToList() {
	post := h.own()
	if submit(h.node, h.user, []string{hoarderList}, strings.ReplaceAll(post, "\r", "")) == nil {
		h.postedBytes += int64(len(post)) + 4096
	}
}

// submitForApproval also stores a request, and a notification with a copy for the approver.
func (h *hoarder) submitForApproval() {
	h.must("restriction.set", fields{"scope": h.user.Address, "approvers": []string{hoarderApprover}})
	h.submitBySMTP()
	h.must("restriction.remove", fields{"scope": h.user.Address})
}

func (h *hoarder) withIMAP(f func(*wireClient), commands ...string) {
	c := h.imapSession(h.user)
	defer c.Close()
	f(c)
	for _, command := range commands {
		_, _ = c.answer(command, io.Discard)
	}
}

func (h *hoarder) appendAndCopy() {
	var keywords []string
	for range 64 {
		keywords = append(keywords, strings.Repeat(h.subject(), 4))
	}
	h.withIMAP(func(c *wireClient) { _ = c.appendMessage("Archive", strings.Join(keywords, " "), []byte("a:b\r\n")) },
		"SELECT Archive", "UID COPY 1:100 Archive")
}

func (h *hoarder) appendAndExpunge() {
	folder := []string{"INBOX", "Drafts", "Junk"}[h.r.IntN(3)]
	h.withIMAP(func(c *wireClient) { _ = c.appendMessage(folder, "", []byte(h.own())) }, "SELECT "+folder, `STORE 1:* +FLAGS.SILENT (\Deleted)`, "EXPUNGE")
}

func (h *hoarder) upload() {
	c := h.jmap(h.user)
	c.Do("POST", c.URL("uploadUrl"), "text/plain", []byte(h.own()))
}

func (h *hoarder) submitByJMAP() {
	h.withIMAP(func(c *wireClient) { _ = c.appendMessage("Drafts", "", []byte(h.own())) })
	c := h.jmap(h.user)
	identity := c.Call("Identity/get", `{}`).Text("list/0/id")
	for _, email := range c.Call("Email/query", `{"filter": {"from": $1}, "limit": 1}`, h.user.Address).Texts("ids") {
		c.Call("EmailSubmission/set", `{"create": {"s": {"emailId": $1, "identityId": $2, "envelope": {"rcptTo": [{"email": "x@far.test"}],
			"mailFrom": {"email": $3, "parameters": {"ENVID": $4, "HOLDFOR": $5}}}}}}`, email, identity, h.user.Address, h.subject(), fmt.Sprint(h.r.IntN(2)*3600))
	}
}
