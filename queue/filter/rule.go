package filter

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Limits on rules.
const (
	// MaxRules bounds a rule set.
	MaxRules = 1000
	// MaxPatternBytes bounds a pattern, as it is written and folded.
	MaxPatternBytes = 256
	// MaxWildcards bounds the stars of one pattern.
	MaxWildcards = 8
	// MaxIDBytes bounds the id of a rule.
	MaxIDBytes = 64
	// MaxReplyBytes bounds a reply text, so that it fits into one line with its codes (RFC 5321 §4.5.3.1.5).
	MaxReplyBytes = 400
	// MaxNoteBytes bounds a note.
	MaxNoteBytes = 1000
)

// ErrRule is wrapped by every error about a rule.
var ErrRule = errors.New("invalid rule")

// What a rule does with a message that it matches.
const (
	Allow = "allow" // take it, and do not look at later rules
	Block = "block" // Reject
	Park  = "hold"  // Hold
	Mark  = "tag"   // Tag
	Defer = "defer" // Tempfail

	// AllowAttachments is Allow that also skips the Attachments check. It matches only incoming mail
	// whose sender is authenticated (Message.Authenticate).
	AllowAttachments = "allow-attachments"
)

// What a rule looks at.
const (
	FieldClient     = "client"     // the client's address; the pattern is an address or a CIDR prefix
	FieldSender     = "sender"     // the envelope sender; an address pattern
	FieldRecipient  = "recipient"  // any of the envelope recipients; an address pattern
	FieldFrom       = "from"       // any address of the From field; an address pattern
	FieldSubject    = "subject"    // the Subject field; a keyword
	FieldHeader     = "header"     // the field that Rule.Header names; a keyword, or * for "it is there"
	FieldBody       = "body"       // the text parts, nested messages' included; a keyword
	FieldAttachment = "attachment" // the suggested file names of the parts, and the names in archives; a keyword
	FieldAll        = "all"        // several of these; the pattern is what JoinConditions makes
)

// Rule is one rule of the operator. The package comment has the patterns.
type Rule struct {
	// ID names the rule in replies, fields and traces: letters, digits, and . _ - within.
	ID string
	// Action is one of the actions above.
	Action string
	// Field is one of the fields above.
	Field string
	// Header names the field that a rule about FieldHeader looks at, * for any; "" with other fields.
	Header string
	// Pattern is what must be found; of a rule about FieldAll, see Conditions.
	Pattern string
	// Direction is "in", "out", or "both", which "" means too.
	Direction string
	// Note is the operator's own, for listings. It is never shown to senders.
	Note string
	// Reply is what a refused sender reads, printable ASCII; "" for a text that names the rule.
	Reply string
	// Legacy gives the keywords the meaning of the first release; see the package comment.
	Legacy bool
}

// compiled is a rule ready to be matched.
type compiled struct {
	Rule
	action     Action // of a rule that does not allow
	in         bool
	out        bool
	conditions []*condition // all of which must hold
}

func compile(r Rule) (*compiled, error) {
	c := &compiled{Rule: r}
	for _, check := range []func(*compiled) error{checkID, setAction, setDirection, setReply, checkNote, setConditions, checkExemption} {
		if err := check(c); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func checkID(c *compiled) error {
	if c.ID == "" || len(c.ID) > MaxIDBytes {
		return i18n.Errorf(nil, "policyrule.id-length", "the rule ID must have 1 to %d characters", MaxIDBytes)
	}
	for i := range len(c.ID) {
		alnum := c.ID[i] >= '0' && c.ID[i] <= '9' || c.ID[i]|0x20 >= 'a' && c.ID[i]|0x20 <= 'z'
		if !alnum && (i == 0 || !strings.ContainsRune("._-", rune(c.ID[i]))) {
			return i18n.Errorf(nil, "policyrule.id-characters", "the rule ID must start with a letter or digit and contain only letters, digits, dots, hyphens and underscores")
		}
	}
	return nil
}

func setAction(c *compiled) error {
	switch c.Action {
	case Allow, AllowAttachments:
		c.action = Accept
	case Block:
		c.action = Reject
	case Park:
		c.action = Hold
	case Mark:
		c.action = Tag
	case Defer:
		c.action = Tempfail
	default:
		return i18n.Errorf(nil, "policyrule.action", "unknown action %q: use allow, allow-attachments, block, hold, tag or defer", c.Action)
	}
	return nil
}

func setDirection(c *compiled) error {
	switch c.Direction {
	case "in":
		c.in = true
	case "out":
		c.out = true
	case "", "both":
		c.in, c.out = true, true
	default:
		return i18n.Errorf(nil, "policyrule.direction", "unknown direction %q: use in, out or both", c.Direction)
	}
	return nil
}

// setReply: RFC 5321 §4.2 textstring, without tabs.
func setReply(c *compiled) error {
	if len(c.Reply) > MaxReplyBytes {
		return i18n.Errorf(nil, "policyrule.reply-length", "the reply has %d bytes, the limit is %d", len(c.Reply), MaxReplyBytes)
	}
	for i := range len(c.Reply) {
		if c.Reply[i] < ' ' || c.Reply[i] > '~' {
			return i18n.Errorf(nil, "policyrule.reply-ascii", "the reply contains %q, but SMTP replies must be printable ASCII (RFC 5321 §4.2)", c.Reply[i:i+1])
		}
	}
	c.Reply = cmp.Or(c.Reply, "message rejected by local policy, rule "+c.ID)
	return nil
}

// checkNote: it stands on one line of a list.
func checkNote(c *compiled) error {
	switch {
	case len(c.Note) > MaxNoteBytes:
		return i18n.Errorf(nil, "policyrule.note-length", "the note has %d bytes, the limit is %d", len(c.Note), MaxNoteBytes)
	case !utf8.ValidString(c.Note) || strings.ContainsFunc(c.Note, unicode.IsControl):
		return i18n.Errorf(nil, "policyrule.note-format", "the note must be one line of UTF-8 text")
	}
	return nil
}

// applies tells whether the rule is about messages of the direction.
func (c *compiled) applies(d Direction) bool { return d == In && c.in || d == Out && c.out }

// needsContent tells whether the rule looks inside the message.
func (c *compiled) needsContent() bool {
	return c.Action == AllowAttachments || slices.ContainsFunc(c.conditions, (*condition).needsContent)
}
