package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

// undeleteClients gives atWork's Python a JMAP client beside that of IMAP.
const undeleteClients = `
import base64, json, poplib, ssl, urllib.request
web, pop3, user, password = %q, %q, %q, %q
def ask(path, body=None):
    head = {"Content-Type": "application/json", "Authorization": "Basic " + base64.b64encode((user + ":" + password).encode()).decode()}
    return json.load(urllib.request.urlopen(urllib.request.Request("https://" + web + path, body, head), context=ssl._create_unverified_context()))
session = ask("/jmap/session")
def jmap(method, **args):
    call = [method, dict(args, accountId=list(session["accounts"])[0]), "0"]
    return ask("/jmap/api", json.dumps({"using": list(session["capabilities"]), "methodCalls": [call]}).encode())["methodResponses"][0][1]
`

// emptyInbox deletes the letters with which a trial cluster begins.
const emptyInbox = `jmap("Email/set", destroy=jmap("Email/query")["ids"])`

const deleteByEveryProtocol = `
c.create("Work")
for i, folder in enumerate(["INBOX"] * 4 + ["Work"]):
    c.append(folder, "(\\Flagged $Label)", '"01-Mar-2020 08:00:00 +0700"', b"Subject: m%d\r\n\r\ncontract\r\n" % i)
c.select("INBOX"); c.copy("1", "Archive"); c.store("1:2", "+FLAGS", "(\\Deleted)"); c.expunge(); c.delete("Work")
p = poplib.POP3(*pop3.split(":")); p.user(user); p.pass_(password); p.dele(1); p.quit()
jmap("Email/set", destroy=jmap("Email/query", filter={"subject": "m3"})["ids"])
assert len(jmap("Email/query", filter={"body": "contract"})["ids"]) == 1
book = jmap("AddressBook/get")["list"][0]["id"]
assert jmap("ContactCard/set", create={"k": {"addressBookIds": {book: True}, "name": {"full": "Chi"}}})["created"]
`

const findAllAgain = `
for folder, n in {"INBOX": 3, "Archive": 1, "Work": 1}.items():
    assert c.select(folder)[1] == [b"%d" % n], folder
    assert len(c.search(None, "FLAGGED UNDELETED KEYWORD $Label ON 1-Mar-2020 BODY contract")[1][0].split()) == n, folder
assert len(jmap("Email/query", filter={"body": "contract"})["ids"]) == 5
assert len(jmap("ContactCard/get")["list"]) == 1
`

func TestUndeleteAcrossNodes(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster")
	needTool(t, "python3")
	c := startCluster(t, 3, 0)
	user, at := c.Accounts[1], c.Nodes[1]
	client := func(lines string) {
		t.Helper()
		atWork(t, at, user, fmt.Sprintf(undeleteClients, at.HTTPS, at.POP3, user.Address, user.Password)+lines)
	}
	run := func(line string, succeeds bool, want string) string {
		t.Helper()
		r := c.cli(2, strings.Fields(strings.ReplaceAll(line, "USER", user.Address))...)
		if t.Logf("%s\n%s", line, r.output); (r.exit == 0) != succeeds || !strings.Contains(r.output, want) {
			t.Fatalf("exit status %d, want %q", r.exit, want)
		}
		return r.output
	}
	client(emptyInbox)
	run("undelete USER --purge --yes", true, "permanently deleted")
	client(deleteByEveryProtocol)
	c.kill(0)
	c.leader()
	run("undelete", true, user.Address)
	run("undelete --purge", false, "an account is required")
	run("undelete USER --purge --folder= --yes", false, "--folder is empty")
	run("undelete USER --since yesterday", false, "invalid time")
	run("undelete USER", false, "This restores 1 folder, 4 messages")
	run("undelete --account USER --folder work --since 1h --yes --json", true, `"folders":1,"messages":1`)
	run("undelete USER --yes", true, "restored 3 messages")
	run("undelete USER --yes", true, "nothing to be restored")
	client(findAllAgain)

	run("role set USER --all", true, "")
	run("vacation set USER --text Away", true, "")
	run("account remove USER --yes", true, "")
	run("undelete USER --yes", true, "the account, 7 folders, 5 messages")
	client(findAllAgain + `assert jmap("VacationResponse/get")["list"][0]["isEnabled"]`)
	if strings.Contains(run("role list", true, ""), user.Address) {
		t.Error("the account is an administrator again")
	}

	run("account remove USER --yes", true, "")
	run("undelete USER --purge --yes", true, "permanently deleted the account")
	run("undelete USER --dry-run", false, "not among the recoverable deleted accounts")
	c.restart(0)
	c.check()
}
