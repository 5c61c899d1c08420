package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

// writeSample writes a file with CRLF line endings, and returns its path.
func writeSample(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "\n", "\r\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

const (
	importedMeeting = "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:test\nBEGIN:VEVENT\nUID:kickoff\nDTSTAMP:20260101T000000Z\nDTSTART:20900102T090000Z\nDTEND:20900102T100000Z\n" +
		"SUMMARY:Khởi động\nORGANIZER:mailto:an@example.test\nATTENDEE:mailto:binh@example.test\nATTENDEE:mailto:rose@example.test\nEND:VEVENT\nEND:VCALENDAR\n"
	importedCard = "BEGIN:VCARD\nVERSION:3.0\nUID:chi\nFN:Lê Thị Chi\nN:Lê;Chi;;;\nEND:VCARD\n"
)

func TestCalendarAdministration(t *testing.T) {
	c, dir := startCluster(t, 1, 0), t.TempDir()
	q := backupLine{t, c.Bin, filepath.Join(c.dir, c.Nodes[0].Name, "node.toml")}
	run := func(code int, want, line string) string {
		t.Helper()
		return q.ends(code, want, strings.Fields(strings.NewReplacer("USER", "an@example.test", "DIR", dir).Replace(line))...)
	}
	writeSample(t, filepath.Join(dir, "a.ics"), importedMeeting)
	writeSample(t, filepath.Join(dir, "a.vcf"), importedCard)

	run(1, "at least one manager", "room add rose@example.test Rose --approval")
	run(0, "created", "room add rose@example.test Rose --capacity 4")
	run(0, "1 created", "calendar import USER DIR/a.ics --calendar Work")
	run(0, "0 created", "calendar import USER DIR/a.ics --calendar work")
	run(1, "expected BEGIN:VCALENDAR", "calendar import USER DIR/a.vcf")
	run(0, `"capacity":4,"location":"","needs_approval":false,"managers":[],"allow_external":false,"bookings":1`, "room list --json")
	if strings.Contains(run(0, "BEGIN:VCALENDAR", "calendar export binh@example.test"), "kickoff") {
		t.Error("the import invited an attendee")
	}
	run(0, "1 created", "contacts import USER DIR/a.vcf --book Friends")
	run(0, "FN:Lê Thị Chi", "contacts export USER --book friends")

	run(0, "", "backup DIR/backup")
	run(0, "deleted", "calendar delete USER Work --yes")
	run(0, "Events and tasks that would be restored: 1;", "restore DIR/backup --account USER --dry-run")
	run(0, "restored 1 event or task", "undelete USER --only calendars --yes")
	run(0, "UID:kickoff", "calendar export binh@example.test")
	run(0, "deleted", "calendar delete USER Work --yes")
	run(0, "permanently deleted 1 event or task", "undelete USER --purge --yes")
	run(0, "Events and tasks restored: 1; already in the account: 0", "restore DIR/backup --account USER")
	run(0, "Khởi động", "calendar export USER --calendar Work")

	run(0, "shared", "calendar share USER example.test read --calendar Work")
	run(0, "calendar share", "account secure USER")
	if shared := as[[]admin.Calendar](t, run(0, "", "calendar list --json")); len(shared) != 0 {
		t.Errorf("shares remain after securing the account: %+v", shared)
	}
	run(0, "removed", "room remove rose@example.test --yes")

	t.Run("migration from Radicale", func(t *testing.T) {
		q, url := backupLine{t, q.bin, q.config}, radicaleWithSamples(t)
		migrate := []string{"import", "dav", url, "binh@example.test", "--password-stdin", "--user"}
		q.ends(1, "rejected the user name or password", append(migrate, "nobody")...)
		q.ends(0, `calendar "Công việc": 1 item would be imported`, append(migrate, "binh", "--dry-run")...)
		q.ends(0, `address book "Khách hàng": 1 created`, append(migrate, "binh")...)
		if out := q.ends(0, "", append(migrate, "binh")...); strings.Count(out, "0 created, 0 updated, 1 unchanged") != 2 {
			t.Error("the second run changed something")
		}
		q.ends(0, `"name":"Công việc","color":"#336699ff","objects":1`, "calendar", "list", "binh@example.test", "--json")
	})
}

// radicaleWithSamples starts Radicale with a calendar and an address book of the user binh, whose
// password is the one that backupLine enters.
func radicaleWithSamples(t *testing.T) (url string) {
	needTool(t, "radicale")
	dir, address := t.TempDir(), loopback(t)+":5232"
	for name, text := range map[string]string{
		"work/.Radicale.props":    `{"tag": "VCALENDAR", "D:displayname": "Công việc", "ICAL:calendar-color": "#336699ff"}`,
		"work/a b.ics":            strings.ReplaceAll(importedMeeting, "kickoff", "migrated"),
		"clients/.Radicale.props": `{"tag": "VADDRESSBOOK", "D:displayname": "Khách hàng"}`,
		"clients/chi.vcf":         importedCard,
	} {
		writeSample(t, filepath.Join(dir, "collection-root", "binh", name), text)
	}
	config := fmt.Sprintf("[server]\nhosts = %s\n[auth]\ntype = htpasswd\nhtpasswd_filename = %s\nhtpasswd_encryption = plain\ndelay = 0\n[storage]\nfilesystem_folder = %s\n",
		address, writeSample(t, filepath.Join(dir, "users"), "binh:the secret"), dir)
	cmd := exec.CommandContext(t.Context(), "radicale", "--config", writeSample(t, filepath.Join(dir, "config"), config))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // it is killed when the test ends
	await(t, "Radicale listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return "http://" + address
}
