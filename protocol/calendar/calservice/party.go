package calservice

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Party is who stands behind the address of an organizer or attendee. Within one Home, all addresses
// of an account have the same Party, so pointers can be compared.
type Party struct {
	// Address is canonical: for an account, its primary address. It is empty if the address is not
	// one that mail can reach.
	Address  string
	Account  *storepb.Account   // nil unless the address belongs to exactly one account
	Resource *calstore.Resource // set for a room or piece of equipment
	Members  []state.Recipient  // set for a group
	Unknown  bool               // the domain is this site's, and nobody has the address

	err error // of the lookup
}

// Party looks up an address. It does not ask whether the user sees it: Sees does.
func (h *Home) Party(address string) (*Party, error) {
	p := h.party(address)
	return p, p.err
}

// AccountOf returns the account that has an address, or nil. Unlike Party, it is for any number of addresses.
func (h *Home) AccountOf(address string) *storepb.Account {
	return h.findParty(address, h.partyBytes < maxPartyBytes).Account
}

// partyOf returns the party of an ORGANIZER or ATTENDEE. lookupErr reports a failure.
func (h *Home) partyOf(p *calendar.Property) *Party { return h.party(writtenAddress(p)) }

// maxPartyBytes is the size of a Home's cache of parties from which peekParty adds no more.
const maxPartyBytes = 2 << 20

// peekParty is partyOf for a comparison with a party that the caller has looked up before. A request
// that reads many events must not remember all their attendees.
func (h *Home) peekParty(p *calendar.Property) *Party {
	return h.findParty(writtenAddress(p), h.partyBytes < maxPartyBytes)
}

func writtenAddress(p *calendar.Property) string {
	address := p.Email()
	if decoded, err := url.PathUnescape(address); err == nil { // RFC 6068 §2
		address = decoded
	}
	if address == "" && p != nil {
		address = p.Value
	}
	return address
}

func (h *Home) party(address string) *Party { return h.findParty(address, true) }

func (h *Home) findParty(address string, remember bool) *Party {
	const maxAddressBytes = 2000
	if len(address) > maxAddressBytes { // no mail reaches it, so it only has to differ from others
		address = fmt.Sprintf("%x", sha256.Sum256([]byte(address)))
	}
	if p := h.parties[address]; p != nil {
		return p
	}
	address = strings.Clone(address) // a substring would keep the whole text of its event
	p := &Party{}
	if parsed, err := smtp.ParseAddress(address); err == nil && parsed.Domain != "" {
		p.Address = strings.ToLower(parsed.Canonical())
		p.err = h.lookUp(p)
	}
	if same := h.parties[p.Address]; same != nil && p.Address != "" {
		p = same
	}
	if !remember && p.err == nil {
		return p
	}
	const entryBytes = 200
	if h.partyBytes += entryBytes + len(address); p.Address != "" {
		h.parties[p.Address] = p
	}
	h.parties[address] = p
	return p
}

// lookupErr returns the failure of any lookup so far.
func (h *Home) lookupErr() error {
	for _, p := range h.parties {
		if p.err != nil {
			return p.err
		}
	}
	return nil
}

// lookUp does not take a catch-all for the owner of an address.
func (h *Home) lookUp(p *Party) error {
	v := h.db.View()
	if _, err := v.Domain(smtp.DomainOf(p.Address)); err != nil {
		return store.IgnoreNotFound(err)
	}
	primary, err := v.PrimaryAddress(p.Address)
	if err != nil {
		return err
	}
	account, err := v.AccountByAddress(primary)
	if errors.Is(err, store.ErrNotFound) {
		account, err = h.lookUpAlias(p, primary)
	}
	if account == nil || err != nil {
		return err
	}
	p.Address, p.Account = account.Address, account
	p.Resource, err = h.db.Resource(idOf(account))
	return err
}

func (h *Home) lookUpAlias(p *Party, address string) (*storepb.Account, error) {
	v := h.db.View()
	recipients, err := v.Resolve(address)
	if p.Unknown = errors.Is(err, store.ErrNotFound); err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	switch alias, err := v.Alias(address); {
	case err != nil:
		return nil, store.IgnoreNotFound(err)
	case alias.Group || len(recipients) > 1:
		p.Address, p.Members = address, recipients
	case !recipients[0].Remote:
		return v.Account(recipients[0].Account)
	}
	return nil, nil
}

// Sees reports whether the user sees an address of this site in the directory.
func (h *Home) Sees(address string) bool { return h.sees(h.Account.Address, address) }

func (h *Home) sees(viewer, address string) bool {
	return smtp.DomainOf(viewer) == smtp.DomainOf(address) || h.cfg.SeesSite(viewer)
}

// isLocal reports whether an organizer's changes are written directly to an attendee's calendar. A
// suspended room accepts no new times, but its bookings still follow their meetings.
func (h *Home) isLocal(organizer, attendee *Party) bool {
	return organizer.Account != nil && attendee.Account != nil && h.sees(organizer.Address, attendee.Address) &&
		!h.isOnOldServer(attendee) && (attendee.Resource != nil || !h.isSuspended(attendee))
}

// isLocalRoom is isLocal for an attendee that must be a room.
func (h *Home) isLocalRoom(organizer, attendee *Party) bool {
	return attendee.Resource != nil && h.isLocal(organizer, attendee)
}

// isSuspended reports whether the account of a party, or its domain, is suspended.
func (h *Home) isSuspended(who *Party) bool {
	suspended, err := h.db.View().IsDomainSuspended(smtp.DomainOf(who.Address))
	who.err = cmp.Or(who.err, err)
	return suspended || who.Account.Suspended
}

func (h *Home) isOnOldServer(who *Party) bool {
	elsewhere, err := h.db.View().IsOnOldServer(who.Account)
	who.err = cmp.Or(who.err, err)
	return elsewhere
}

// Addresses returns the addresses by which the user can be an organizer or attendee, the primary one
// first (RFC 6638 §2.4.1).
func (h *Home) Addresses() ([]string, error) {
	v, self := h.db.View(), h.party(h.Account.Address)
	aliases, aliasesErr := v.GroupsOf(self.Address)
	domains, domainsErr := v.AliasDomains()
	list := []string{self.Address}
	for _, alias := range aliases {
		if h.party(alias) == self {
			list = append(list, alias)
		}
	}
	for _, address := range list {
		for _, domain := range sortedKeys(domains) {
			if local, ok := strings.CutSuffix(address, "@"+domains[domain]); ok {
				list = append(list, local+"@"+domain)
			}
		}
	}
	return list, errors.Join(aliasesErr, domainsErr, h.lookupErr())
}

// Attendee returns the ATTENDEE of an item that stands for a party, or nil. The item may be nil.
func (h *Home) Attendee(item *calendar.Component, who *Party) *calendar.Property {
	if item == nil {
		return nil
	}
	for _, p := range item.Props {
		if p.Name == "ATTENDEE" && h.peekParty(p) == who {
			return p
		}
	}
	return nil
}

// Organizer returns the organizer of an object, or nil.
func (h *Home) Organizer(o *calendar.Object) *Party {
	if p := organizerOf(o); p != nil {
		return h.partyOf(p)
	}
	return nil
}

func organizerOf(o *calendar.Object) *calendar.Property {
	for _, item := range o.Items() {
		if p := item.Prop("ORGANIZER"); p != nil {
			return p
		}
	}
	return nil
}

func (h *Home) attendeesByParty(item *calendar.Component) map[*Party]*calendar.Property {
	found := map[*Party]*calendar.Property{}
	if item != nil {
		for _, p := range item.All("ATTENDEE") {
			found[h.partyOf(p)] = cmp.Or(found[h.partyOf(p)], p)
		}
	}
	return found
}
