package mail

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

var (
	mutableMailboxProperties = []string{"name", "parentId", "role", "sortOrder", "isSubscribed"}
	// uses are IMAP's names for the roles that can be given (RFC 6154 §2).
	uses = map[string]string{"all": `\All`, "archive": `\Archive`, "drafts": `\Drafts`, "flagged": `\Flagged`, "important": `\Important`,
		"junk": `\Junk`, "sent": `\Sent`, "trash": `\Trash`}
)

// readMailbox checks what a client wants a mailbox to be. old is empty for a new one.
func (a *account) readMailbox(all mailboxes, old *mailbox, want jmap.Object) (*mailbox, error) {
	m, parentID := &mailbox{id: old.id, path: old.path, subscribed: true}, ""
	read := func(property string, into any) error {
		if raw, err := json.Marshal(want[property]); err != nil || json.Unmarshal(raw, into) != nil {
			return jmap.InvalidProperty(property, "%s cannot be %.100s", property, raw)
		}
		return nil
	}
	errs := []error{read("name", &m.name), read("parentId", &parentID), read("role", &m.role), read("sortOrder", &m.sortOrder), read("isSubscribed", &m.subscribed)}
	if m.parent = all.byID(a.number('M', parentID)); m.parent == nil && want["parentId"] != nil {
		errs = append(errs, jmap.InvalidProperty("parentId", "mailbox %.60q not found", parentID))
	}
	if m.sortOrder > math.MaxInt32 {
		errs = append(errs, jmap.InvalidProperty("sortOrder", "sortOrder cannot exceed %d", math.MaxInt32))
	}
	errs = append(errs, a.mayChange(m, old))
	if m.role != old.role && m.role != "" {
		errs = append(errs, all.checkRole(m.role))
	}
	if old.id == 0 || m.name != old.name || m.parent != old.parent {
		errs = append(errs, a.mayPlace(m), all.place(m, old))
	}
	return m, jmap.JoinInvalid(errs...)
}

func (a *account) mayChange(m, old *mailbox) error {
	switch {
	case a.guest() != 0 && (m.role != old.role || m.sortOrder != old.sortOrder || !m.subscribed):
		return jmap.Refuse("forbidden", "role, order and subscription of a shared mailbox cannot be changed")
	case old.role == inboxRole && (m.name != old.name || m.parent != nil || m.role != old.role):
		return jmap.Refuse("forbidden", "the name, parent and role of the inbox cannot be changed")
	}
	return nil
}

func (all mailboxes) checkRole(role string) error {
	if other := all.withRole(role); other != 0 {
		return jmap.InvalidProperty("role", "mailbox %s already has this role", other)
	}
	if uses[role] == "" {
		return jmap.InvalidProperty("role", "role must be one of %s", strings.Join(sortedKeys(uses), ", "))
	}
	return nil
}

// mayPlace asks for the rights that IMAP's CREATE and RENAME take (RFC 4314 §4).
func (a *account) mayPlace(m *mailbox) (err error) {
	if m.parent != nil {
		err = a.need(m.parent.id, store.RightCreate)
	} else if a.guest() != 0 {
		err = jmap.Refuse("forbidden", "only the account owner can create top-level mailboxes")
	}
	if m.id == 0 {
		return err
	}
	return cmp.Or(err, a.need(m.id, store.RightDeleteMailbox))
}

// place gives a mailbox the path that follows from its name and its parent.
func (all mailboxes) place(m, old *mailbox) error {
	path, above := m.name, m.parent.line()
	if m.parent != nil {
		path = m.parent.path + state.Separator + m.name
	}
	var parentErr, nameErr error
	switch {
	case slices.Contains(above, old):
		parentErr = jmap.InvalidProperty("parentId", "a mailbox cannot be moved into itself")
	case len(above) >= state.MaxNameDepth:
		parentErr = jmap.InvalidProperty("parentId", "mailboxes can be nested at most %d levels deep", state.MaxNameDepth)
	}
	var ok bool
	switch m.path, ok = state.CanonicalName(path); {
	case m.name == "" || m.name != old.name && (len(m.name) > maxMailboxNameBytes || strings.Contains(m.name, state.Separator)):
		nameErr = jmap.InvalidProperty("name", "name must be 1 to %d bytes long and cannot contain %q", maxMailboxNameBytes, state.Separator)
	case !ok && parentErr == nil:
		nameErr = jmap.InvalidProperty("name", "%s", state.NameFault(path))
	}
	if err := jmap.JoinInvalid(parentErr, nameErr); err != nil {
		return err
	}
	if other := all.find(func(other *mailbox) bool { return other.path == m.path && other != old }); other != nil {
		return &jmap.SetError{Type: "alreadyExists", Description: "a mailbox with this name and parent already exists", ExistingID: other.id.String()}
	}
	return nil
}
