package imap

import "strings"

// GetMetadataArgs are the arguments of GETMETADATA (RFC 5464 §4.2).
type GetMetadataArgs struct {
	Mailbox    string // "": the server
	Entries    []string
	MaxSize    uint32 // longer values are left out
	HasMaxSize bool
	Depth      int // 0: the entries alone, 1: also those right below, -1: all below
}

// SetMetadataArgs are the arguments of SETMETADATA (RFC 5464 §4.3).
type SetMetadataArgs struct {
	Mailbox string
	Values  []MetadataValue
}

// MetadataValue is an annotation.
type MetadataValue struct {
	Entry  string
	Value  string
	Remove bool // NIL
}

// getMetadata: RFC 5464 §5 has the options before the mailbox, and its examples behind it. Clients do both.
func (p *parser) getMetadata() any {
	args := &GetMetadataArgs{}
	p.sp()
	if p.peek() == '(' {
		p.metadataOptions(args)
		p.sp()
	}
	args.Mailbox = p.mailbox()
	p.sp()
	if p.peek() != '(' {
		args.Entries = []string{p.astring()}
		return args
	}
	if strings.IndexByte("MmDd", p.peekAfterOpen()) >= 0 {
		p.metadataOptions(args)
		p.sp()
		if p.peek() != '(' {
			args.Entries = []string{p.astring()}
			return args
		}
	}
	p.list(func() { args.Entries = append(args.Entries, p.astring()) })
	if len(args.Entries) == 0 {
		p.fail("entry expected")
	}
	return args
}

// peekAfterOpen is the byte behind "(". Names of entries begin with "/", those of options do not.
func (p *parser) peekAfterOpen() byte {
	if p.i+1 < len(p.b) {
		return p.b[p.i+1]
	}
	return 0
}

func (p *parser) metadataOptions(args *GetMetadataArgs) {
	p.list(func() {
		switch p.keyword() {
		case "MAXSIZE":
			p.sp()
			args.MaxSize, args.HasMaxSize = p.number32(), true
		case "DEPTH":
			p.sp()
			depth, known := map[string]int{"0": 0, "1": 1, "INFINITY": -1}[p.keyword()]
			if !known {
				p.fail("DEPTH must be 0, 1 or infinity")
			}
			args.Depth = depth
		default:
			p.fail("unknown GETMETADATA option")
		}
	})
}

// setMetadata: RFC 5464 §4.3.
func (p *parser) setMetadata() any {
	args := &SetMetadataArgs{}
	p.sp()
	args.Mailbox = p.mailbox()
	p.sp()
	p.list(func() {
		v := MetadataValue{Entry: p.astring()}
		p.sp()
		p.accept('~') // a literal8, in which we take no NUL either
		value, present := p.nstring()
		v.Value, v.Remove = value, !present
		args.Values = append(args.Values, v)
	})
	if len(args.Values) == 0 {
		p.fail("entry expected")
	}
	return args
}

// Metadata writes a METADATA response with values (RFC 5464 §4.4.1).
func (w *Writer) Metadata(mailbox string, list [][2]string) {
	w.untagged("METADATA")
	w.Mailbox(mailbox)
	w.Open()
	for _, e := range list {
		w.AString(e[0])
		w.String(e[1])
	}
	w.Close()
	w.CRLF()
}

// MetadataNames writes a METADATA response without values, which says that these annotations have changed (RFC 5464 §4.4.2).
func (w *Writer) MetadataNames(mailbox string, names []string) {
	w.untagged("METADATA")
	w.Mailbox(mailbox)
	for _, name := range names {
		w.AString(name)
	}
	w.CRLF()
}
