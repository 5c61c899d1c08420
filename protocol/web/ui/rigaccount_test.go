package ui_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/smtp"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// password is every account's at first.
const password = "mật khẩu đủ dài 2024"

var (
	soak = os.Getenv("QUORUMAIL_SOAK") != ""
	long = soak || os.Getenv("QUORUMAIL_LONG") != ""
)

type object = map[string]any

// account prepares and checks over JMAP what a test does in the browser.
type account struct {
	t *testing.T
	*route
	serial                int // for names that no other test uses
	address, password, id string
	using                 []string
}

func newAccount(t *testing.T) *account {
	t.Helper()
	return newNamedAccount(t, "Trần Thị Mai", "mai%d@example.test")
}

// newNamedAccount creates an account at the leader. The address is a format for its serial number.
func newNamedAccount(t *testing.T, name, address string) *account {
	t.Helper()
	c, err := sharedCluster()
	must(t, err)
	a := &account{t: t, route: &route{cluster: c}, serial: int(c.serial.Add(1))}
	a.at.Store(int32(c.leader(t)))
	address = fmt.Sprintf(address, a.serial)
	a.administer("account.add", object{"address": address, "name": name, "quota_bytes": 1 << 30, "password": password}, nil)
	return a.logIn(address)
}

// logIn opens a JMAP session for an existing account, at the same node.
func (a *account) logIn(address string) *account {
	a.t.Helper()
	a = &account{t: a.t, route: a.route, serial: a.serial, address: address, password: password}
	var session struct{ Accounts, Capabilities object }
	a.request("GET", "/jmap/session", nil, &session)
	a.id, a.using = slices.Sorted(maps.Keys(session.Accounts))[0], slices.Sorted(maps.Keys(session.Capabilities))
	return a
}

func (a *account) request(method, path string, body []byte, answer any) {
	a.t.Helper()
	eventually(a.t, "an answer to "+path, func() bool {
		r, err := http.NewRequest(method, "https://"+a.node().HTTPS+path, bytes.NewReader(body))
		must(a.t, err)
		r.SetBasicAuth(a.address, a.password)
		r.Header.Set("Content-Type", "application/json")
		response, err := a.cluster.client.Do(r)
		if errors.Is(err, syscall.ECONNREFUSED) { // a node closes its port while it hears no majority
			return false
		}
		must(a.t, err)
		defer response.Body.Close()
		raw, err := io.ReadAll(response.Body)
		if response.StatusCode == http.StatusServiceUnavailable || bytes.Contains(raw, []byte(`"serverUnavailable"`)) {
			return false
		}
		if err != nil || response.StatusCode >= 300 || json.Unmarshal(raw, answer) != nil {
			a.t.Fatalf("%s: %s, %v: %s", path, response.Status, err, raw)
		}
		return true
	})
}

// call calls a method, which must succeed for all its objects.
func (a *account) call(method string, args object) object {
	a.t.Helper()
	all := object{"accountId": a.id}
	maps.Copy(all, args)
	var answer struct{ MethodResponses [][3]any }
	a.request("POST", "/jmap/api", []byte(js(object{"using": a.using, "methodCalls": [][3]any{{method, all, "0"}}})), &answer)
	name, result := answer.MethodResponses[0][0], answer.MethodResponses[0][1].(object)
	for _, failures := range []string{"notCreated", "notUpdated", "notDestroyed"} {
		if failed, _ := result[failures].(object); name != method || len(failed) > 0 {
			a.t.Fatalf("%s: %v", method, result)
		}
	}
	return result
}

// get calls the method "get" of a type.
func (a *account) get(typ string, args object) (list []object) {
	a.t.Helper()
	for _, one := range a.call(typ+"/get", args)["list"].([]any) {
		list = append(list, one.(object))
	}
	return list
}

// mailbox finds a mailbox by its role or name; nil if there is none.
func (a *account) mailbox(name string) object {
	for _, m := range a.get("Mailbox", nil) {
		if m["role"] == name || m["name"] == name {
			return m
		}
	}
	return nil
}

// emails are those of a mailbox, with their bodies, the newest first.
func (a *account) emails(mailbox string) []object {
	found := a.call("Email/query", object{"filter": object{"inMailbox": a.mailbox(mailbox)["id"]}, "sort": []object{{"property": "receivedAt", "isAscending": false}}})
	return a.get("Email", object{"ids": found["ids"], "fetchAllBodyValues": true})
}

// holds waits until a mailbox has so many emails.
func (a *account) holds(mailbox string, n int) {
	a.t.Helper()
	eventually(a.t, fmt.Sprint(n, " emails in ", mailbox), func() bool { return a.mailbox(mailbox)["totalEmails"] == float64(n) })
}

// put imports a message, whose lines may end in LF, and returns the id of its email.
func (a *account) put(mailbox, message string, keywords ...string) string {
	a.t.Helper()
	var blob object
	a.request("POST", "/jmap/upload/"+a.id, []byte(strings.NewReplacer("\r\n", "\r\n", "\n", "\r\n").Replace(message)), &blob)
	marks := object{}
	for _, keyword := range keywords {
		marks[keyword] = true
	}
	email := object{"blobId": blob["blobId"], "mailboxIds": object{a.mailbox(mailbox)["id"].(string): true}, "keywords": marks}
	return a.call("Email/import", object{"emails": object{"e": email}})["created"].(object)["e"].(object)["id"].(string)
}

// deliver sends a message to the account as a stranger's server does.
func (a *account) deliver(from, message string) {
	a.t.Helper()
	a.mailbox("inbox") // waits for a leader
	c, err := smtp.Dial(a.node().SMTP)
	must(a.t, err)
	defer c.Close()
	must(a.t, c.Hello("mail.elsewhere.test"))
	must(a.t, c.Mail(from))
	must(a.t, c.Rcpt(a.address))
	w, err := c.Data()
	must(a.t, err)
	io.WriteString(w, message)
	must(a.t, w.Close())
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// js writes a value as JSON, which is JavaScript too.
func js(value any) string {
	raw, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(raw)
}

// eventually waits for a condition. The limit is only for what hangs; QUORUMAIL_PATIENCE shortens it while one writes a test.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	patience, err := time.ParseDuration(os.Getenv("QUORUMAIL_PATIENCE"))
	if err != nil {
		patience = 3 * time.Minute
	}
	for start := time.Now(); !holds(); <-time.After(min(10*time.Millisecond+time.Since(start)/4, 500*time.Millisecond)) {
		if time.Since(start) > patience {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}
