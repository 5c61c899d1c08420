package main

import (
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/emersion/go-imap/v2"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/dev"
)

// format9Site is the data that release 0.3.0 wrote on two store nodes and a witness. It is written
// anew in each run, so nothing in it expires.
type format9Site struct {
	*devCluster
	t        *testing.T
	release  string // its binary
	files    string // the directory of the sample files and the backups
	an       dev.Account
	mail     first  // the folders of binh@example.test
	late     first  // mail that only n1 and the witness hold, and no backup
	archived uint64 // the number of messages in the archive
	queries  []scriptQuery
	app      *webhookApp
}

// scriptQuery is a command of testdata/format9.txt that reads a feature's data.
type scriptQuery struct {
	args  []string
	fails bool
	want  []string
}

func (s *format9Site) file(name string) string { return filepath.Join(s.files, name) }

// writeFormat9 returns with all nodes killed, so their logs must be replayed.
func writeFormat9(t *testing.T) *format9Site {
	s := &format9Site{t: t, release: clustertest.OldRelease(t, "0.3.0"), files: t.TempDir()}
	s.devCluster = startShapedClusterOf(t, s.release, 2, elsewhere(t, newSink(t), "elsewhere.test"), "--witness")
	s.an, s.mail.Account = s.Accounts[0], s.Accounts[1]
	// These settings keep notifications and scheduled backups away, and make logins cheap.
	for _, setting := range []string{"health.alert_after 1d", "health.weekly_report false", "backup.schedule off",
		"tier.high_water 100", "auth.argon2_memory 8MiB", "auth.argon2_passes 1"} {
		s.old("set " + setting)
	}
	s.old("backup target DIR/nightly")
	s.addWebhook()
	s.fillFolders()
	s.old("backup now")
	s.runScript()
	s.moveToTier()
	s.send(s.mail.Account.Address, "recent")
	head := s.old("archive sign --json")
	writeSample(t, s.file("head.json"), head)
	s.archived = as[admin.SignedHead](t, head).Number
	s.noteFolders("INBOX", "Bulk")
	s.backUp()
	s.crash()
	return s
}

// old runs a command with the release's binary. Its input is a password or an S3 secret.
func (s *format9Site) old(line string) string {
	s.t.Helper()
	var errs strings.Builder
	cmd := exec.CommandContext(s.t.Context(), s.release, append(s.args(line), "--config", s.configOf(0))...)
	cmd.Stdin, cmd.Stderr = strings.NewReader("the secret\n"), &errs
	out, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("quorumail %s: %v\n%s%s", line, err, out, &errs)
	}
	return string(out)
}

func (s *format9Site) args(line string) []string {
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.Replace(args[i], "DIR", s.files, 1)
	}
	return args
}

func (s *format9Site) runScript() {
	writeSample(s.t, s.file("meeting.ics"), importedMeeting)
	writeSample(s.t, s.file("card.vcf"), importedCard)
	writeSample(s.t, s.file("rules.sieve"), `require "fileinto"; if header :is "subject" "old" { fileinto "Archive"; }`)
	script, err := os.ReadFile("testdata/format9.txt")
	s.noError(err)
	for line := range strings.Lines(string(script)) {
		switch kind, rest := line[0], strings.TrimSpace(line[1:]); kind {
		case '$':
			s.old(rest)
		case '>':
			to, subject, _ := strings.Cut(rest, " ")
			s.send(to, subject)
		case '?', '!':
			s.queries = append(s.queries, scriptQuery{args: s.args(rest), fails: kind == '!'})
		case '\t':
			last := &s.queries[len(s.queries)-1]
			last.want = append(last.want, rest)
		case '#', '\n':
		default:
			s.t.Fatalf("invalid line in the script: %q", line)
		}
	}
}

// send returns when the message is delivered, or when a busy remote server has deferred it.
func (s *format9Site) send(to, subject string) {
	s.t.Helper()
	text := fmt.Sprintf("From: %s\nTo: %s\nSubject: %s\nMessage-ID: <%[3]s@example.test>\n\nHello.\n", s.an.Address, to, subject)
	s.noError(submit(s.Nodes[0], s.an, []string{to}, text))
	await(s.t, "the delivery to "+to, func() bool {
		entries := as[queueJSON](s.t, s.at(s.t, 0).good("", "queue", "list", "--json")).Entries
		return !slices.ContainsFunc(entries, func(e admin.QueueEntry) bool { return !strings.HasPrefix(e.Recipient, "busy.") || e.Attempts == 0 })
	})
}

// addWebhook pauses the webhook, so that the events of all later mail stay in its backlog.
func (s *format9Site) addWebhook() {
	s.app = &webhookApp{t: s.t, accepted: map[string]webhookEvent{}}
	server := httptest.NewServer(s.app)
	s.t.Cleanup(server.Close)
	s.old("set webhook.private_servers " + server.Listener.Addr().String())
	s.app.configure(as[admin.MailWebhook](s.t, s.old("webhook add app "+server.URL+" --json")).Secret, true)
	s.old("webhook pause app")
}

// fillFolders adds what format 9 stores in a new way: a base64 attachment, and the flags of a STORE
// of 64 messages. It also deletes a folder.
func (s *format9Site) fillFolders() {
	c := login(s.t, s.Nodes[0].IMAP, s.mail.Account)
	defer c.Close()
	s.noError(c.Create("Bulk", nil).Wait())
	s.noError(c.Create("Gone", nil).Wait())
	attachment := bench.Attachment(1, 1, s.mail.Account.Address, 100<<10).Data
	for folder, message := range map[string][]byte{"INBOX": attachment, "Bulk": simpleMessage("bulk"), "Gone": simpleMessage("gone")} {
		_, err := appendMessage(c, folder, message)
		s.noError(err)
	}
	s.noError(c.Delete("Gone").Wait())
	_, err := c.Select("Bulk", nil).Wait()
	s.noError(err)
	for n := imap.UID(1); n < 64; n *= 2 {
		_, err := c.Copy(imap.UIDSet{{Start: 1, Stop: n}}, "Bulk").Wait()
		s.noError(err)
	}
	flagged := &imap.StoreFlags{Op: imap.StoreFlagsAdd, Silent: true, Flags: []imap.Flag{imap.FlagFlagged}}
	s.noError(c.Store(imap.UIDSet{{Start: 1, Stop: 64}}, flagged, nil).Close())
}

// moveToTier moves all mail so far to the object store. Later mail stays on the nodes.
func (s *format9Site) moveToTier() {
	s.old("tier set " + startBucket(s.t).url + " --access-key ours --age 1s")
	bodies := as[admin.BackupJob](s.t, s.old("backup now --json")).Backup.Messages
	s.untilTiered(0, int(bodies))
	s.old("set tier.age 90d")
}

func (s *format9Site) noteFolders(names ...string) {
	c := login(s.t, s.Nodes[0].IMAP, s.mail.Account)
	defer c.Close()
	s.mail.Mailboxes = map[string][]seenBefore{}
	for _, name := range names {
		if s.mail.Mailboxes[name] = describeFolder(s.t, c, name); len(s.mail.Mailboxes[name]) == 0 {
			s.t.Fatalf("%s is empty", name)
		}
	}
}

// backUp takes both kinds of backup. The one at the target stores only the changes of the state.
func (s *format9Site) backUp() {
	s.old("backup DIR/manual")
	deltas := func() int { names, _ := filepath.Glob(s.file("nightly/deltas/*")); return len(names) }
	await(s.t, "an incremental backup", func() bool { // the first backup of a new leader is a full one
		before := deltas()
		s.old("backup now")
		return deltas() > before
	})
}

// crash kills n2, delivers a message whose second copy the witness takes, and kills the other nodes.
func (s *format9Site) crash() {
	s.takeDown(1, syscall.SIGKILL)
	late := bench.Attachment(1, 2, s.an.Address, 100<<10).Data
	c := login(s.t, s.Nodes[0].IMAP, s.an)
	await(s.t, "a write without n2", func() bool { _, err := appendMessage(c, "Drafts", late); return err == nil })
	s.late = first{Account: s.an, Mailboxes: map[string][]seenBefore{"Drafts": describeFolder(s.t, c, "Drafts")}}
	s.takeDown(0, syscall.SIGKILL)
	s.takeDown(2, syscall.SIGKILL)
	s.stop()
}

func (s *format9Site) noError(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}
