package intake

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

func TestExportNamesAnUnavailableMessage(t *testing.T) {
	n := newNode(t, state.CommandVersion)
	n.HideBody(store.EmailID(n.Deliver(address, "Subject: old\r\n\r\n").Email))
	n.Deliver(address, "Subject: new\r\n\r\n")
	var out strings.Builder
	must(t, n.intake.exportMessages(t.Context(), admin.ExportRequest{Account: n.inbox.Account, Mailbox: n.inbox.Mailbox, From: 1}, &out))
	first, rest, _ := strings.Cut(out.String(), "\n")
	if !strings.Contains(first, `"bytes":-1`) || !strings.HasSuffix(rest, "Subject: new\r\n\r\n") {
		t.Errorf("the stream is %q", &out)
	}
}
