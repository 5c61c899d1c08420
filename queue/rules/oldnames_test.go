package rules

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store/storepb"
)

func TestOldFolderPathsFindImportedFolders(t *testing.T) {
	for _, tc := range []struct{ folders, script, want string }{
		{"Sub", `fileinto "INBOX.Sub";`, "Sub"},
		{"Sub", `fileinto "inbox/Sub";`, "Sub"},
		{"Sub INBOX/Sub", `fileinto "INBOX/Sub";`, "INBOX/Sub"},
		{"Sub INBOX.Sub", `fileinto :create "INBOX.Sub";`, "INBOX.Sub"},
		{"Sub INBOX/Sub", `fileinto "INBOX.Sub";`, "INBOX/Sub"},
		{"A/B/C", `fileinto "Inbox.A.B.C";`, "A/B/C"},
		{"A/B", `fileinto "A.B";`, "A/B"},
		{"A/B", `fileinto :create "A.B";`, "A/B"},
		{"A/B A.B", `fileinto "A.B";`, "A.B"},
		{"a-b/c", `fileinto "INBOX.a/b.c";`, "a-b/c"},
		{"Thư/R&D", `fileinto "INBOX.Th&AbA-.R&-D";`, "Thư/R&D"},
		{"", `fileinto "INBOX.spam";`, "Junk"},
		{"", `fileinto :create "INBOX.Papierkorb";`, "Trash"},
		{"Trash/2020", `fileinto "INBOX.Deleted Items.2020";`, "Trash/2020"},
		{"spam", `fileinto "INBOX.spam";`, "spam"},
		{"A/B", `if mailboxexists "INBOX.A.B" { fileinto "A"; }`, "A"},
		{"A", `if mailboxexists "INBOX.A.B" { fileinto "A"; }`, "INBOX"},
		{"", `fileinto :create "INBOX.New.Child";`, "New/Child"},
		{"A", `fileinto :create "INBOX/A/New";`, "INBOX/A/New"},
		{"Sub", `fileinto :create "INBOX/Sub";`, "INBOX/Sub"},
		{"", `fileinto :create "INBOX/Spam";`, "INBOX/Spam"},
		{"Sub", `fileinto :create "[Gmail]/Sub";`, "[Gmail]/Sub"},
		{"Sub", `fileinto :create "INBOX.Sub";`, "Sub"},
		{"INBOX/A", `fileinto :create "INBOX.A.New";`, "INBOX/A/New"},
		{"", `fileinto :create "INBOX/New";`, "INBOX/New"},
		{"example", `fileinto :create "example.com";`, "example.com"},
		{"", `fileinto :create "Spam";`, "Spam"},
	} {
		t.Run(tc.script, func(t *testing.T) {
			r := newRig(t)
			for name := range strings.FieldsSeq(tc.folders) {
				r.Do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: uint64(r.an), Name: name}}})
			}
			r.put(r.an, "old", tc.script)
			r.deliver(post{})
			r.deliver(post{}) // finds the folder that the first message created
			r.want("an/" + tc.want + " an/" + tc.want)
		})
	}
}
