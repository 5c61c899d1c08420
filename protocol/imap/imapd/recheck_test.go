package imapd

import (
	"context"
	"testing"

	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

// queueingStore makes one change wait for admission, for each function that it receives.
type queueingStore struct {
	Store
	meanwhile chan func()
}

func (s queueingStore) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	select {
	case meanwhile := <-s.meanwhile:
		fill(&storepb.Command{})
		meanwhile()
		if err := replica.Recheck(ctx); err != nil {
			return nil, err
		}
	default:
	}
	return s.Store.Propose(ctx, fill)
}

func TestWaitingChangeIsRefusedAfterAccessEnds(t *testing.T) {
	const shared = `"Other Users/` + an + `"`
	meanwhile := make(chan func(), 1)
	o := startOfficeWith(t, func(c *Config) { c.Store = queueingStore{c.Store, meanwhile} }, an, binh)
	owner := o.as(an)
	owner.appendMessage("INBOX", hello)
	owner.ok("x SELECT INBOX")
	owner.ok(`x STORE 1 +FLAGS (\Deleted)`)
	o.as(binh).appendMessage("INBOX", hello)
	for _, tc := range []struct {
		selected, command, answer string
		end                       func()
	}{
		{shared, "COPY 1 INBOX", "OK", func() {}},
		{shared, "EXPUNGE", "NO [NOPERM]", func() { owner.ok("x SETACL INBOX binh -e") }},
		{shared, "MOVE 1 INBOX", "NO [NOPERM]", func() { owner.ok("x DELETEACL INBOX binh") }},
		{shared, `STORE 1 +FLAGS (\Flagged)`, "NO [NOPERM]", func() { owner.ok("x SETACL INBOX binh -w") }},
		{"INBOX", "COPY 1 " + shared, "NO [NOPERM]", func() { owner.ok("x SETACL INBOX binh -i") }},
		{"INBOX", "COPY 1 Trash", "NO [NOPERM]", func() { o.srv.EndSessions(0) }},
	} {
		owner.ok("x SETACL INBOX binh lrswite")
		guest := o.as(binh)
		guest.ok("x SELECT " + tc.selected)
		meanwhile <- tc.end
		guest.asks(tc.command, tc.answer)
	}
}
