package imapd

import (
	"slices"
	"testing"
)

// RFC 9208, a sentence each.
func TestQuota(t *testing.T) {
	ts := startServer(t, nil)
	ts.store.state.quota = Quota{MaxBytes: 10 << 20, MaxMessages: 100}
	c := ts.login()
	c.appendMessage("INBOX", "A: 1\r\n\r\n")
	c.appendMessage("Trash", "A: 2\r\n\r\n")
	for _, tt := range []struct {
		says, command string
		want          []string
	}{
		{`§4.1.2: "returns the list of quota roots for the mailbox", and of each "the quota root's resource usage and limits"`, "GETQUOTAROOT INBOX",
			[]string{`* QUOTAROOT INBOX "User quota"`, `* QUOTA "User quota" (STORAGE 1 10240 MESSAGE 2 100)`, "a OK GETQUOTAROOT completed"}},
		{`§4.1.2: "the mailbox name parameter doesn't have to reference an existing mailbox"`, "GETQUOTAROOT later",
			[]string{`* QUOTAROOT later "User quota"`, `* QUOTA "User quota" (STORAGE 1 10240 MESSAGE 2 100)`, "a OK GETQUOTAROOT completed"}},
		{`§4.1.1: "takes the name of a quota root"`, `GETQUOTA "User quota"`,
			[]string{`* QUOTA "User quota" (STORAGE 1 10240 MESSAGE 2 100)`, "a OK GETQUOTA completed"}},
		{`§4.1.1: "NO - getquota error: no such quota root"`, "GETQUOTA x", []string{"a NO [NONEXISTENT] No such quota root"}},
		{`§4.1.3: "NO - setquota error: can't set that data"`, `SETQUOTA "User quota" (STORAGE 500 MESSAGE 5)`, []string{"a NO [NOPERM] Only administrators can set quotas"}},
	} {
		if got := c.do("a " + tt.command); !slices.Equal(got, tt.want) {
			t.Errorf("%s\n%s answered %q", tt.says, tt.command, got)
		}
	}
	ts.store.mu.Lock()
	ts.store.state.quota = Quota{}
	ts.store.mu.Unlock()
	// §4.2.1: "an empty list means there are no administrative resource limits in the quota root".
	if got := c.ok(`b GETQUOTA "User quota"`); got[0] != `* QUOTA "User quota" ()` {
		t.Errorf("without limits: %q", got)
	}
	// §4.1.4: "The DELETED and DELETED-STORAGE status data items allow for estimation of the amount of resources that could be freed by an EXPUNGE".
	c.ok("c SELECT INBOX")
	c.ok(`d STORE 1 +FLAGS.SILENT (\Deleted)`)
	if got := c.ok("e STATUS INBOX (DELETED DELETED-STORAGE)"); got[0] != "* STATUS INBOX (DELETED 1 DELETED-STORAGE 8)" {
		t.Errorf("what EXPUNGE would free: %q", got)
	}
}
