package imapd

import (
	"slices"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// elsewhere is what another node acknowledged, and this one learns of behind its next read barrier.
func (ts *testServer) elsewhere(f func(*fakeState)) {
	ts.store.mu.Lock()
	defer ts.store.mu.Unlock()
	ts.store.catchUp = func() { f(&ts.store.state) }
}

// DELETE and RENAME are about the mailbox that has the name, not about the one that this node still knows by it.
func TestNamesThatAreAnotherMailboxesByNow(t *testing.T) {
	ts := startServer(t, nil)
	c := ts.login()
	for _, cmd := range []string{"DELETE work", "RENAME work done"} {
		c.ok("a CREATE work")
		c.appendMessage("work", "A: 1\r\n\r\n")
		ts.elsewhere(func(st *fakeState) {
			st.byName("work").mb.Name = "kept"
			st.create("work", "")
		})
		c.ok("b " + cmd)
		if got := c.ok("c STATUS kept (MESSAGES)"); got[0] != "* STATUS kept (MESSAGES 1)" {
			t.Errorf("%s: %q", cmd, got)
		}
		c.ok("d DELETE kept")
	}
}

// A name that is only above others is made a mailbox to rename it, but not where it cannot be renamed.
func TestRefusedRenameMakesNothing(t *testing.T) {
	ts := startServer(t, nil)
	c := ts.login()
	c.ok("a CREATE top/one")
	c.ok("a CREATE other/one")
	c.ok("a DELETE top")
	c.ok("a DELETE other")
	before := c.ok(`b LIST "" *`)
	for _, to := range []string{"top", "top/two", "other", "Trash"} {
		c.send("c RENAME top " + to)
		c.expect("c NO ...")
		if got := c.ok(`b LIST "" *`); !slices.Equal(got, before) {
			t.Errorf("RENAME top %s left %q", to, got)
		}
	}
	c.ok("d RENAME top new")
	c.ok("e STATUS new/one (MESSAGES)")
}

// CLOSE has no NO: it ends the selection of a mailbox that another client deleted, too.
func TestCloseOfADeletedMailbox(t *testing.T) {
	ts := startServer(t, nil)
	c := ts.login()
	c.ok("a CREATE work")
	c.ok("b SELECT work")
	ts.store.mu.Lock()
	delete(ts.store.state.boxes, store.MailboxID(ts.store.state.byName("work").mb.Id))
	ts.store.mu.Unlock()
	c.ok("c CLOSE")
	c.ok("d NOOP")
}

// A mailbox to write to that went away a moment ago is missed like any other; where another one has its name by now, the client may try again.
func TestDestinationsThatWentAway(t *testing.T) {
	o := startOffice(t, "an@example.test")
	c := o.as("an@example.test")
	c.appendMessage("INBOX", "A: 1\r\n\r\n")
	c.ok("a SELECT INBOX")
	for _, cmd := range []string{"COPY 1 work", "MOVE 1 work", "APPEND work {4+}\r\na: 1", "REPLACE 1 work {4+}\r\na: 1"} {
		for anew, want := range map[bool]string{false: "b NO [TRYCREATE] ...", true: "b NO [INUSE] ..."} {
			c.ok("a CREATE work")
			v := o.state.View()
			mb, err := v.MailboxByName(1, "work")
			v.Close()
			if err != nil {
				t.Fatal(err)
			}
			o.state.Before = func(*storepb.Command) {
				o.state.Do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: 1, Mailbox: mb.Id}}})
				if anew {
					o.state.Do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: 1, Name: "work"}}})
				}
			}
			c.send("b " + cmd)
			c.expect(want)
			if anew {
				c.ok("a DELETE work")
			}
		}
	}
}

// RFC 7162 §6: a client takes the highest mod-sequence that FETCH showed for that up to which it knows everything, whatever the tagged answer is.
func TestNewsWhereAMessageCannotBeRead(t *testing.T) {
	ts := startServer(t, nil)
	c, other := ts.login(), ts.login()
	for _, subject := range []string{"1", "2", "3"} {
		c.appendMessage("INBOX", "Subject: "+subject+"\r\n\r\n")
	}
	c.ok("a ENABLE QRESYNC")
	c.ok("b SELECT INBOX")
	other.ok("a SELECT INBOX")
	other.ok(`b STORE 2 +FLAGS (\Flagged)`)
	other.ok(`c STORE 1 +FLAGS (\Flagged)`)
	ts.store.mu.Lock()
	id, err := store.BodyIDFromBytes(ts.store.state.emails[store.EmailID(ts.store.state.byName("INBOX").entries[3].Email)].BodyId)
	delete(ts.store.bodies, id)
	ts.store.mu.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	c.send("c FETCH 1,3 (UID MODSEQ BODY.PEEK[])")
	c.expect("* 1 FETCH (UID 1 MODSEQ (6) BODY[] ...")
	c.expect("* 1 FETCH (UID 1 MODSEQ (6) FLAGS (\\Flagged...")
	c.expect("* 2 FETCH (UID 2 MODSEQ (5) FLAGS (\\Flagged...")
	c.expect("c NO [UNAVAILABLE] ...")
	// \Seen is told of the one that was not shown, too.
	c.send("d FETCH 2:3 (UID MODSEQ BODY[])")
	c.expect("* 2 FETCH (UID 2 MODSEQ (7) BODY[] ...")
	c.expect("* 3 FETCH (UID 3 MODSEQ (7) FLAGS (\\Seen...")
	c.expect("d NO [UNAVAILABLE] ...")
}
