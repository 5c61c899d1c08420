package mail

import (
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// account is what a call sees of one, at one moment.
type account struct {
	*mailindex.Index
	view    *state.View
	call    *jmapd.Call
	service *service
	// The memory for the index, and for the list of mailboxes.
	indexMemory, listMemory *membudget.Scratch
}

func (s *service) open(c *jmapd.Call, owner store.AccountID) (*account, error) {
	a := &account{call: c, service: s, indexMemory: new(c.Memory().Scratch()), listMemory: new(c.Memory().Scratch())}
	var err error
	a.view, a.Index, err = s.indexes.OpenWithin(a.indexMemory, c.User.Account, owner)
	return a, err
}

// close leaves listMemory to the end of the call, since the result may need it.
func (a *account) close() {
	a.view.Close()
	a.indexMemory.Release()
}

// refresh goes on to the present moment.
func (a *account) refresh() error {
	v, x, err := a.service.indexes.OpenWithin(a.indexMemory, a.Reader, a.Owner)
	if err == nil {
		a.view.Close()
		a.view, a.Index = v, x
	}
	return err
}

func (a *account) id() string           { return jmapd.AccountID(a.Owner) }
func (a *account) emailState() string   { return a.State(a.Journal.Emails) }
func (a *account) mailboxState() string { return a.State(a.Journal.Last) }

// guest is the user as commands name him: 0 in his own account.
func (a *account) guest() uint64 {
	if a.Reader == a.Owner {
		return 0
	}
	return uint64(a.Reader)
}

// number is that of an id or a creation id; 0, which nothing has, for any other text.
func (a *account) number(letter byte, id string) uint64 {
	if n, ok := jmap.ParseID(letter, a.call.Resolve(id)); ok {
		return n
	}
	return 0
}

func (a *account) email(id string) mailindex.Email { return a.Email(store.EmailID(a.number('E', id))) }

// need refuses what the user has no right to in a mailbox.
func (a *account) need(m store.MailboxID, rights store.Rights) error {
	if lacking := rights &^ a.Rights(m); lacking != 0 {
		return jmap.Refuse("forbidden", "the rights %q on mailbox %s are required", lacking, m)
	}
	return nil
}

// history is what happened since a state. The request has passed the read barrier, so this node knows every state that any node has given out.
func (a *account) history(since string) (*mailindex.History, error) {
	const eventBytes = 200 // the event, and its record in the maps and lists of changes
	if n, ok := a.Number(since); ok && n >= a.Journal.Forgotten && n < a.Journal.Last {
		scratch := a.call.Memory().Scratch()
		if err := scratch.Need(eventBytes * int64(a.Journal.Last-n)); err != nil {
			return nil, err
		}
	}
	h, err := a.Since(a.view, since)
	if errors.Is(err, store.ErrNotFound) {
		return nil, unknownState(since)
	}
	return h, err
}

func unknownState(since string) error {
	return jmap.Fail("cannotCalculateChanges", "state %.60q is too old or belongs to another account: fetch the records again", since)
}

func formatIDs[ID fmt.Stringer](ids []ID) []string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = id.String()
	}
	return texts
}

// asSet is a list as JMAP writes sets.
func asSet(members []string) jmap.Object {
	set := make(jmap.Object, len(members))
	for _, m := range members {
		set[m] = true
	}
	return set
}
