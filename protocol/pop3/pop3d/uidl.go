package pop3d

import (
	"strconv"

	"github.com/quorumail/quorumail/store"
)

// uniqueID returns the message's id for UIDL (RFC 1939 §7). It is the id that the message had on
// the server it was imported from, or else the id of its content (RFC 8474, EMAILID). Both stay
// when the message is moved away and back. Copies of one message share an id, as the RFC allows.
func (m *message) uniqueID() string {
	if m.uidl != "" {
		return m.uidl
	}
	return m.email.String()
}

// assignUIDLs gives messages their imported ids. Imports from two servers can bring the same id
// for different messages, and a client would then never download the second one. So the message
// with the lowest UID keeps a contested id. The result is the same on every node.
func assignUIDLs(list []message, imported map[store.EmailID]string) {
	if len(imported) == 0 {
		return
	}
	owners := make(map[string]store.EmailID, len(list))
	for i := range list {
		m := &list[i]
		m.uidl = imported[m.email]
		for n := 1; ; n++ {
			if owner, taken := owners[m.uniqueID()]; !taken || owner == m.email {
				break
			}
			m.uidl = m.email.String() + "." + strconv.Itoa(n)
		}
		owners[m.uniqueID()] = m.email
	}
}
