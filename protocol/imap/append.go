package imap

import (
	"bytes"
	"io"
)

// appendState follows an APPEND through its messages (RFC 9051 §6.3.12; several: RFC 3502). The
// command is parsed one line at a time, and each line but the last ends in a literal.
type appendState struct {
	tag    string
	name   string       // APPEND or REPLACE
	items  []appendItem // of the current line, not yet handed out
	lit    *literal     // at the end of the current line; nil: the command ends there
	body   *appendBody  // reads lit, once that was handed out
	inList bool         // the current line ends within a CATENATE list
}

// appendItem is one element of an APPEND. Only the last one of a line can have a literal.
type appendItem struct {
	kind    appendKind
	message *AppendMessage // of itemMessage
	url     string         // of itemURL
	utf8    bool           // a ")" follows the literal
}

type appendKind uint8

const (
	itemMessage    appendKind = iota // a literal, or the start of a CATENATE list
	itemText                         // a literal in the list
	itemURL                          // a URL as an atom or a quoted string
	itemURLLiteral                   // a URL as a literal
	itemListEnd
)

// appendMessageAt tells whether the literal whose header starts at the given place is a message of APPEND: all are but
// one that stands for the mailbox name.
func appendMessageAt(buf []byte, header int, hadLiteral bool) bool {
	_, rest, ok := bytes.Cut(buf[:header], []byte(" "))
	if !ok {
		return false
	}
	name, rest, ok := bytes.Cut(rest, []byte(" "))
	if ok && bytes.EqualFold(name, []byte("UID")) {
		if name, rest, ok = bytes.Cut(rest, []byte(" ")); !bytes.EqualFold(name, []byte("REPLACE")) {
			return false
		}
	}
	if ok && bytes.EqualFold(name, []byte("REPLACE")) { // RFC 8508: a message's number stands before the mailbox
		_, rest, ok = bytes.Cut(rest, []byte(" "))
	} else if !bytes.EqualFold(name, []byte("APPEND")) {
		return false
	}
	return ok && (hadLiteral || len(bytes.TrimLeft(rest, " ")) > 0)
}

// NextAppend returns the next message of the APPEND that ReadCommand returned, or io.EOF when the command is
// complete. Other errors are those of ReadCommand; after any of them the APPEND is over and must fail as a whole.
func (r *Reader) NextAppend() (*AppendMessage, error) {
	item, err := r.nextItem()
	if err != nil {
		return nil, err
	}
	if item.kind != itemMessage { // the caller gave up a catenated message
		return nil, r.abandonAppend()
	}
	msg := item.message
	if msg.Catenate {
		msg.Body = catenatedBody{}
		return msg, nil
	}
	lit := r.append.lit
	msg.Size, msg.Binary, msg.Body = lit.size, lit.binary && !msg.UTF8, r.openLiteral(item)
	return msg, nil
}

// nextItem returns the next element of the APPEND, or io.EOF.
func (r *Reader) nextItem() (appendItem, error) {
	st := r.append
	if st == nil {
		return appendItem{}, io.EOF
	}
	if len(st.items) == 0 {
		if err := r.nextAppendLine(st); err != nil {
			return appendItem{}, err
		}
	}
	item := st.items[0]
	st.items = st.items[1:]
	return item, nil
}

// openLiteral returns the reader of the literal at the end of the current line.
func (r *Reader) openLiteral(item appendItem) *appendBody {
	st := r.append
	st.body = &appendBody{r: r, left: st.lit.size, wait: !st.lit.nonSync, utf8: item.utf8}
	return st.body
}

// abandonAppend drains the rest of the APPEND, and returns io.EOF unless that fails.
func (r *Reader) abandonAppend() error {
	if err := r.finishAppend(); err != nil {
		return err
	}
	return io.EOF
}

// nextAppendLine parses the line after a literal. It returns io.EOF if no element follows.
func (r *Reader) nextAppendLine(st *appendState) error {
	if st.body == nil || st.body.left > 0 || st.body.wait && !st.body.asked {
		return r.abandonAppend()
	}
	r.buf = r.buf[:0]
	if err := r.line(); err != nil {
		return r.fail(err)
	}
	p := r.parser()
	if st.body.utf8 {
		p.expect(')')
	}
	st.lit, st.body = nil, nil
	if lit, ok := literalAtEnd(r.buf); ok {
		st.lit = &lit
	}
	p.inList = st.inList
	p.appendItems()
	if p.err != nil {
		return &SyntaxError{Tag: st.tag, Name: st.name, Text: p.err.Error()}
	}
	if st.items, st.inList = p.items, p.inList; len(st.items) == 0 {
		r.append = nil
		return io.EOF
	}
	return r.checkAppendSize()
}

// checkAppendSize refuses a literal that is too large before any of it is read.
func (r *Reader) checkAppendSize() error {
	st := r.append
	lit := st.lit
	if lit == nil || lit.size <= r.lim.AppendBytes {
		return nil
	}
	st.items = nil
	if lit.nonSync && lit.size > r.lim.DrainBytes {
		return r.fail(&FatalError{Text: "message too large"})
	}
	return &RefusedError{Tag: st.tag, Name: st.name, Code: CodeTooBig, Text: "Message too large"}
}

// finishAppend drains what a client still sends of an APPEND that the server is done with. A literal that the client
// announced and was not asked for never comes: the tagged answer took the place of the continuation.
func (r *Reader) finishAppend() error {
	if r.broken != nil {
		return r.broken
	}
	st := r.append
	if st == nil {
		return nil
	}
	r.append = nil
	lit := st.lit
	if lit == nil {
		return nil
	}
	left, coming := lit.size, lit.nonSync
	if st.body != nil {
		left, coming = st.body.left, lit.nonSync || st.body.asked
	}
	for coming {
		if left > r.lim.DrainBytes {
			return r.fail(&FatalError{Text: "message too large"})
		}
		if _, err := io.CopyN(io.Discard, r.br, left); err != nil {
			return r.fail(unexpected(err))
		}
		r.buf = r.buf[:0]
		if err := r.line(); err != nil {
			return r.fail(err)
		}
		lit, more := literalAtEnd(r.buf)
		left, coming = lit.size, more && lit.nonSync
	}
	return nil
}

// appendBody streams the octets of one message.
type appendBody struct {
	r     *Reader
	left  int64
	wait  bool // the client waits for a continuation
	asked bool // and got it
	utf8  bool // a ")" stands behind the literal
}

func (b *appendBody) Read(p []byte) (int, error) {
	if b.r.append == nil || b.r.append.body != b {
		return 0, io.ErrClosedPipe // the Reader went on to the next command
	}
	if b.wait && !b.asked {
		if err := b.r.cont(); err != nil {
			return 0, b.r.fail(err)
		}
		b.asked = true
	}
	if b.left == 0 {
		return 0, io.EOF
	}
	if int64(len(p)) > b.left {
		p = p[:b.left]
	}
	n, err := b.r.br.Read(p)
	b.left -= int64(n)
	if b.left > 0 && err != nil {
		err = b.r.fail(unexpected(err))
	} else {
		err = nil
	}
	return n, err
}

// append parses APPEND's mailbox and the rest of that line.
// RFC 9051 §9: append = "APPEND" SP mailbox SP [flag-list SP] [date-time SP] append-data.
func (p *parser) append() any {
	p.sp()
	args := &AppendArgs{Mailbox: p.mailbox()}
	p.appendMessage()
	p.appendItems()
	return args
}

// replace: RFC 8508 §5: replace = "REPLACE" SP seq-number SP mailbox append-message.
func (p *parser) replace() any {
	p.sp()
	args := &ReplaceArgs{}
	if !p.accept('*') {
		if args.Num = p.number32(); args.Num == 0 {
			p.fail("message number expected")
		}
	}
	p.sp()
	args.Mailbox = p.mailbox()
	p.appendMessage()
	p.appendItems()
	return args
}

// appendItems parses the rest of a line of APPEND into p.items.
func (p *parser) appendItems() {
	for p.err == nil && !p.atLiteral {
		switch {
		case p.inList && p.accept(')'):
			p.items, p.inList = append(p.items, appendItem{kind: itemListEnd}), false
		case p.inList:
			p.sp()
			p.catenatePart()
		case !p.more():
			p.expectEnd()
			return
		default:
			p.appendMessage()
		}
	}
}

// appendMessage parses a message up to the header of its literal, or to the first part of its
// CATENATE list.
func (p *parser) appendMessage() {
	msg := &AppendMessage{}
	p.sp()
	if p.peek() == '(' {
		msg.Flags = p.flagList()
		p.sp()
	}
	if p.peek() == '"' {
		msg.Date = p.dateTime()
		p.sp()
	}
	if isLetter(p.peek()) {
		word := p.keyword()
		msg.UTF8, msg.Catenate = word == "UTF8", word == "CATENATE" // RFC 6855 §4, RFC 4469 §5
		if !msg.UTF8 && !msg.Catenate {
			p.fail("bad APPEND data")
		}
		p.sp()
		p.expect('(')
	}
	p.items = append(p.items, appendItem{kind: itemMessage, message: msg, utf8: msg.UTF8})
	if p.inList = msg.Catenate; p.inList {
		p.catenatePart()
	} else {
		p.literalHeader()
	}
}

// literalHeader reads the header of the literal that ends the line.
func (p *parser) literalHeader() {
	if lit, ok := literalAtEnd(p.b); !ok || p.i != len(p.b)-lit.header {
		p.fail("message literal expected")
	}
	p.i, p.atLiteral = len(p.b), true
}
