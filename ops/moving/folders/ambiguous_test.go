package folders

import (
	"crypto/sha256"
	"slices"
	"testing"

	"github.com/quorumail/quorumail/ops/moving"
)

func TestKerioItemsAreToldByTheirContents(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"INBOX/#msgs/1.eml": message("a"), "INBOX/Notes/#msgs/1.eml": message("received"),
		"Tasks/#msgs/1.eml":    "To: an@example.org\nSubject: sent\n\nText.\n",
		"Tasks/#msgs/2.eml":    "Subject: task\n\nText.\n",
		"Kontakte/#msgs/1.eml": "Subject: An\nContent-Type: text/vcard\n\nBEGIN:VCARD\n",
		"Kalender/#msgs/1.eml": "Subject: Lunch\nContent-Type: text/calendar\n\nBEGIN:VCALENDAR\n",
	}), Options{})
	got.want(t, map[string][]string{"INBOX": {"a S"}, "INBOX/Notes": {"received S"}, "Tasks": {"sent S"}})
	got.wantProblems(t)
	got.wantNote(t, "Kontakte/#msgs: ")
}

func TestUserFoldersNamedLikeThoseOfAMaildir(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"Work/new/1.eml": message("a"), "Work/tmp/1.eml": message("b"), "Real/new/1700000000.M1.host": message("c"),
		"Old/new/mbox": separator + message("d") + "\n" + separator + message("e"),
	}), Options{})
	got.want(t, map[string][]string{"Work/new": {"a S"}, "Work/tmp": {"b S"}, "Real": {"c"}, "Old/new": {"d", "e"}})
	sum := sha256.Sum256([]byte(wire(message("a"))))
	if !slices.Contains(got.items["a"].FormerKeys, moving.NewKey("file", "Work", string(sum[:]), 0)) {
		t.Error("a message that the first release imported would be imported again")
	}
}

func TestNumberedMboxWithOneMessage(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"2019/09": separator + message("a"), "2019/10": separator + message("b"),
		"404": separator + message("c"), "404.msf": "index", "500": separator + message("e"), "500.msf": "index",
		"MH/12": separator + message("d"), "MH/13": separator + message("f"), "Rooms/7": separator + message("g"),
	}), Options{})
	got.want(t, map[string][]string{"2019/09": {"a"}, "2019/10": {"b"}, "404": {"c"}, "500": {"e"}, "MH": {"d S", "f S"}, "Rooms/7": {"g"}})
}

func TestNoMessageVanishesBehindAnOddSeparator(t *testing.T) {
	const short = "\nFrom: an@example.org\nSubject: b\n\nText.\n"
	for _, line := range []string{"From nobody", "From an@example.org 1740967200", "From root Mon Mar 3 2025"} {
		readMbox(t, separator+message("a")+"\n"+line+short).wantProblems(t, "may begin another message")
	}
	readMbox(t, separator+message("a")+"\nFrom the archive:"+short).wantProblems(t)
	readMbox(t, separator+message("a")+"\nFrom\tan@example.org Mon Mar  3 09:00:00 2025\n"+message("b")).wantWhole(t, "box", "a", "b")
	read(t, write(t, map[string]string{"a.txt": "Exported mail\n" + separator + message("a") + "\n" + separator + message("b")}), Options{}).
		wantProblems(t, "several messages")
}

func TestDeletedMessagesAreCounted(t *testing.T) {
	got := readMbox(t, separator+"X-Mozilla-Status: 0009\n"+message("deleted")+"\n"+separator+message("a"))
	got.wantWhole(t, "box", "a")
	got.wantProblems(t)
	got.wantNote(t, "deleted messages")
}
