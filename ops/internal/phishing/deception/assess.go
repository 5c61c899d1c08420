package deception

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/internal/people/colleagues"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Message is the beginning of a stored message.
type Message struct {
	Header  mime.Header
	Arrival Arrival

	raw  []byte
	root *mime.Part
}

// Parse reads a message, or its beginning. queueID is as in ReadArrival.
func Parse(raw []byte, queueID string) *Message {
	structure, _, _ := mime.ScanStructure(bytes.NewReader(raw)) // only reading can fail
	h := mime.ParseHeader(raw[:structure.Root.BodyStart])
	return &Message{Header: h, Arrival: ReadArrival(h, queueID), raw: raw, root: structure.Root}
}

// FollowResend handles a message that its sender repeated for further recipients. The store has the
// queue id of the first attempt, the header has that of the later one, and the trace connects them.
func (m *Message) FollowResend(v *state.View, queueID string) error {
	later := m.Arrival.OtherID
	if later == "" {
		return nil
	}
	return v.TraceOf(later, func(e *storepb.TraceEvent) bool {
		connects := e.Kind == "resent" && e.Related == queueID
		if connects {
			m.Arrival = ReadArrival(m.Header, later)
		}
		return !connects
	})
}

// Author returns the address in From, and reports whether the message is known to come from its domain.
func (m *Message) Author() (address string, verified bool) {
	from, verified := m.author()
	return from.address, verified
}

func (m *Message) author() (from mailbox, verified bool) {
	authors := m.mailboxes("From")
	if len(authors) > 0 {
		from = authors[0]
	}
	return from, m.Arrival.proves(from.domain) && len(m.Header.Values("From")) == 1 && len(authors) == 1
}

// Reader is the user for whom a message is assessed.
type Reader struct {
	Organization *colleagues.Organization
	// Knows reports whether the user has written to an address.
	Knows func(address string) bool
	// TrustedNetworks may send as the site's domains without a login.
	TrustedNetworks []netip.Prefix
}

// Assessment is what a reader should know about a message's sender.
type Assessment struct {
	External bool      `json:"external"` // From is outside the reader's organization
	Verified bool      `json:"verified"` // the message is known to come from the domain in From
	Warnings []Warning `json:"warnings"`
}

// Warning is one sign of deception.
type Warning struct {
	Kind  Kind  `json:"kind"`
	Level Level `json:"level"`
	// Actual is the address or host that is really involved, and Claimed is what it passes for.
	Actual  string `json:"actual"`
	Claimed string `json:"claimed,omitempty"`
}

// Kind says what a Warning is about.
type Kind string

// The kinds of warnings.
const (
	UnprovenInternal Kind = "unprovenInternal" // From is the organization's, without proof
	Failed           Kind = "failed"           // sender authentication failed
	Lookalike        Kind = "lookalike"        // the domain in From imitates the organization's
	BorrowedName     Kind = "borrowedName"     // an outside address has a colleague's name
	OtherReplyTo     Kind = "replyTo"          // replies would go to somebody else
	MisleadingLink   Kind = "link"             // a link's text names another site than it opens
)

// Level says how prominently a Warning is shown.
type Level string

// The levels.
const (
	Danger  Level = "danger"
	Caution Level = "caution"
	Note    Level = "note" // only in the message's details
)

// maxShownBytes bounds an address or a host in a Warning. Valid ones are no longer (RFC 5321 §4.5.3.1).
const maxShownBytes = 254

// mailbox is an address as webmail displays it.
type mailbox struct {
	name    string
	address string // with the domain in ASCII, which exposes look-alike letters
	domain  string
}

// assessor holds the facts that several rules use.
type assessor struct {
	*Message
	Reader
	Assessment
	from mailbox
	// familiar says that the user has written to the sender, and nothing suggests a forgery.
	familiar bool
	// bulk says that the message declares itself a newsletter or a post to a list. Anybody can claim
	// that, so it excuses nothing that imitates the organization.
	bulk bool
}

// Assess returns the warnings about a message, those about its sender first.
func Assess(m *Message, r Reader) Assessment {
	x := &assessor{Message: m, Reader: r, Assessment: Assessment{Warnings: []Warning{}}}
	x.from, x.Verified = m.author()
	x.External = !r.Organization.Owns(x.from.domain) && (m.Arrival.Route != Generated || r.Organization.Hosts(x.from.domain))
	x.familiar = r.Knows(x.from.address) && (x.Verified || !m.Arrival.failed())
	x.bulk = isBulk(m.Header)
	x.checkAuthentication()
	x.checkIdentity()
	x.checkReplyTo()
	x.checkLinks()
	return x.Assessment
}

func (x *assessor) warn(kind Kind, level Level, actual, claimed string) {
	x.Warnings = append(x.Warnings, Warning{kind, level, tail(actual), tail(claimed)})
}

// tail bounds an address or a host. It keeps the end, which says whose it is.
func tail(text string) string {
	return strings.ToValidUTF8(text[max(0, len(text)-maxShownBytes):], "")
}

// mailboxes reads the last field of a name, because that is the one that JMAP returns (RFC 8621 §4.1.3).
func (m *Message) mailboxes(field string) (list []mailbox) {
	values := m.Header.Values(field)
	if len(values) == 0 {
		return nil
	}
	for _, a := range email.Addresses(values[len(values)-1]) {
		box := mailbox{address: a.Email}
		if a.Name != nil {
			box.name = *a.Name
		}
		if strings.Contains(a.Email, "@") && len(a.Email) <= 4*maxShownBytes {
			box.domain = colleagues.DomainOf(a.Email)
			box.address = a.Email[:strings.LastIndexByte(a.Email, '@')+1] + box.domain
		} else if box.name == "" { // "From: Nguyen Van An" is displayed like a name
			box.name = a.Email
		}
		list = append(list, box)
	}
	return list
}

func isBulk(h mime.Header) bool {
	present := func(name string) bool { return h.Get(name) != "" }
	precedence := strings.ToLower(strings.TrimSpace(h.Get("Precedence")))
	return precedence == "bulk" || precedence == "list" || slices.ContainsFunc([]string{"List-Id", "List-Post", "List-Unsubscribe", "Mailing-List"}, present)
}
