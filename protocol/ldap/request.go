package ldap

import "io"

// Message is a client's request in its envelope (RFC 4511 §4.1.1).
type Message struct {
	ID        int
	Operation Operation
	Request   any // Bind, Search, Compare, Abandon or Extended; nil for the other operations, whose content is not read
	Controls  []Control
}

// Operation is the kind of a request: its tag.
type Operation byte

// The operations of RFC 4511 §4.2 to §4.12.
const (
	OpBind     Operation = application | constructed
	OpUnbind   Operation = application | 2
	OpSearch   Operation = application | constructed | 3
	OpModify   Operation = application | constructed | 6
	OpAdd      Operation = application | constructed | 8
	OpDelete   Operation = application | 10
	OpRename   Operation = application | constructed | 12
	OpCompare  Operation = application | constructed | 14
	OpAbandon  Operation = application | 16
	OpExtended Operation = application | constructed | 23
)

var operationNames = map[Operation]string{OpBind: "bind", OpUnbind: "unbind", OpSearch: "search", OpModify: "modify", OpAdd: "add", OpDelete: "delete",
	OpRename: "rename", OpCompare: "compare", OpAbandon: "abandon", OpExtended: "extended"}

// String is the operation's name in lower case.
func (o Operation) String() string { return operationNames[o] }

// Bind logs in (RFC 4511 §4.2).
type Bind struct {
	Version  int
	Name     string
	Simple   bool // false: SASL, or a vendor's own method
	Password string
}

// Search asks for entries (RFC 4511 §4.5.1). What it says of aliases and of time is not kept.
type Search struct {
	Base       string
	Scope      Scope
	SizeLimit  int // 0: none
	TypesOnly  bool
	Filter     Filter
	Attributes []string
}

// Scope says how far below its base a search looks.
type Scope int

// The scopes of RFC 4511 §4.5.1.2, and OpenLDAP's for a subtree without its base.
const (
	BaseObject Scope = iota
	SingleLevel
	WholeSubtree
	Subordinates
)

// Compare asks whether an entry has a value (RFC 4511 §4.10).
type Compare struct{ Entry, Attribute, Value string }

// Abandon takes back the request with that ID (RFC 4511 §4.11).
type Abandon struct{ ID int }

// Extended is an operation that is named by an OID (RFC 4511 §4.12).
type Extended struct{ Name string }

// Names of extended operations.
const (
	OIDStartTLS       = "1.3.6.1.4.1.1466.20037"  // RFC 4511 §4.14
	OIDWhoAmI         = "1.3.6.1.4.1.4203.1.11.3" // RFC 4532
	OIDModifyPassword = "1.3.6.1.4.1.4203.1.11.1" // RFC 3062
)

// Read reads one message of at most maxBytes. Errors are those of r, or wrap ErrMalformed; the stream is of no use after either.
func Read(r io.Reader, maxBytes int) (Message, error) {
	raw, err := readFrame(r, maxBytes)
	if err != nil {
		return Message{}, err
	}
	f := decode(raw)
	m := Message{ID: f.number(tagInteger), Operation: Operation(f.peek())}
	if m.ID == 0 {
		f.fail("message ID 0 is reserved for the server") // RFC 4511 §4.1.1.1
	}
	m.Request = f.request()
	if f.peek() == tagControls {
		for list := f.open(tagControls); list.more(); {
			c := list.open(tagSequence)
			m.Controls = append(m.Controls, Control{OID: c.text(tagString), Critical: c.flag(tagBoolean), Value: []byte(c.optionalText(tagString))})
		}
	}
	return m, *f.err
}

func (f *fields) request() any {
	switch tag := f.peek(); Operation(tag) {
	case OpBind:
		b := f.open(tag)
		return Bind{Version: b.number(tagInteger), Name: b.text(tagString), Simple: b.peek() == contextual, Password: b.optionalText(contextual)}
	case OpSearch:
		return f.open(tag).search()
	case OpCompare:
		c := f.open(tag)
		entry, assertion := c.text(tagString), c.open(tagSequence)
		return Compare{Entry: entry, Attribute: assertion.text(tagString), Value: assertion.text(tagString)}
	case OpAbandon:
		return Abandon{f.number(tag)}
	case OpExtended:
		return Extended{f.open(tag).text(contextual)}
	case OpUnbind, OpModify, OpAdd, OpDelete, OpRename:
		f.take(tag)
	default:
		f.fail("unknown operation tag %#x", tag)
	}
	return nil
}

func (f *fields) search() Search {
	s := Search{Base: f.text(tagString), Scope: Scope(f.number(tagEnumerated))}
	if s.Scope > Subordinates {
		f.fail("unknown scope %d", s.Scope)
	}
	f.number(tagEnumerated) // derefAliases
	s.SizeLimit = f.number(tagInteger)
	f.number(tagInteger) // timeLimit
	s.TypesOnly, s.Filter = f.flag(tagBoolean), f.filter()
	for list := f.open(tagSequence); list.more(); {
		s.Attributes = append(s.Attributes, list.text(tagString))
	}
	return s
}
