package imapd

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
)

// mailClient is a careful mail program: of its mailbox it knows what the server says and nothing else, and it takes the protocol at its word.
type mailClient struct {
	name   string
	node   *mailNode
	enable string       // what it enables after the login
	say    func(string) // notes the dialogue

	conn net.Conn
	in   *bufio.Reader
	tags int

	condStore, qresync, rev2 bool

	box     *cachedBox // nil: no mailbox is selected
	opening *cachedBox // by a SELECT, until the former mailbox is closed
	was     int        // the mailbox that was selected when the last command began; 0: none
	now     *reply     // of the last command
}

// reply is what came back for a command.
type reply struct {
	tag, verb string
	still     bool   // the numbers of messages may not change meanwhile
	status    string // OK, NO, BAD, or BYE in the place of them
	code      string // of the tagged answer

	codes    map[string]string              // of untagged status responses: the last of each name
	modseq   uint64                         // the highest that FETCH responses had
	items    map[uint32]map[string]respWord // by UID: what FETCH responses said
	earlier  []uint32                       // UIDs of VANISHED (EARLIER)
	revealed []uint32                       // UIDs that the client first learned from VANISHED without EARLIER
	found    []uint32                       // by SEARCH
	searched map[string]string              // what ESEARCH returned; nil: there was none
	lists    map[string][]string            // attributes of LIST and LSUB, by name
	counts   map[string]map[string]uint64
}

func (r *reply) ok() bool { return r.status == "OK" }

// connect logs in, and says what it can do.
func (c *mailClient) connect() {
	conn, err := net.Dial("tcp", c.node.addr)
	if err != nil {
		fail("connect: %v", err)
	}
	c.conn, c.in = conn, bufio.NewReader(conn)
	c.condStore, c.qresync, c.rev2 = false, false, false
	c.box, c.opening = nil, nil
	c.now = &reply{}
	if greeting := c.read(); !strings.HasPrefix(greeting, "* OK ") {
		fail("the greeting is %q", greeting)
	}
	c.must(c.do("LOGIN", "an@example.test secret"))
	if c.enable != "" {
		c.must(c.do("ENABLE", c.enable))
		c.qresync, c.rev2 = strings.Contains(c.enable, "QRESYNC"), strings.Contains(c.enable, "IMAP4rev2")
		c.condStore = c.qresync || strings.Contains(c.enable, "CONDSTORE")
	}
}

func (c *mailClient) must(r *reply) {
	if !r.ok() {
		fail("%s is answered %s [%s]", r.verb, r.status, r.code)
	}
}

// do sends a command, whose last part may be that of a literal before it, and takes in the answer.
func (c *mailClient) do(verb string, parts ...string) *reply {
	c.begin(verb, parts...)
	return c.finish(parts...)
}

// finish takes in the answer to a command that was begun.
func (c *mailClient) finish(parts ...string) *reply {
	for c.await() {
		if len(parts) < 2 {
			fail("%s: the server wants more", c.now.verb)
		}
		parts = parts[1:]
		c.send(parts[0])
	}
	return c.now
}

// begin sends the first part of a command.
func (c *mailClient) begin(verb string, parts ...string) {
	if n := c.in.Buffered(); n > 0 {
		news, _ := c.in.Peek(n)
		fail("the server says %q while no command is in progress", news)
	}
	if c.was = 0; c.box != nil {
		c.was = c.box.id
	}
	c.tags++
	c.now = &reply{tag: fmt.Sprintf("a%d", c.tags), verb: verb, codes: map[string]string{}, items: map[uint32]map[string]respWord{}, lists: map[string][]string{},
		counts: map[string]map[string]uint64{}}
	switch verb { // RFC 9051 §7.5.1; those with UID are other commands
	case "FETCH", "STORE", "SEARCH":
		c.now.still = true
	}
	line := c.now.tag + " " + verb
	if len(parts) > 0 {
		line += " " + parts[0]
	}
	c.send(line)
}

// send writes a line. Where the server has ended the session, what it said last tells why.
func (c *mailClient) send(text string) {
	c.say(c.name + ": " + text)
	_, _ = io.WriteString(c.conn, text+"\r\n")
}

// await reads until the command has ended, or the server invites the client to go on.
func (c *mailClient) await() (invited bool) {
	for {
		line := c.read()
		switch {
		case line == "": // behind BYE
			c.now.status, c.box, c.opening = "BYE", nil, nil
			_ = c.conn.Close()
			return false
		case strings.HasPrefix(line, "+ "):
			return true
		case strings.HasPrefix(line, "* "):
			c.untagged(line[2:])
		case strings.HasPrefix(line, c.now.tag+" "):
			c.now.status, c.now.code, _ = statusOf(line[len(c.now.tag)+1:])
			c.conclude()
			return false
		default:
			fail("what is %q?", line)
		}
	}
}

var literalAtEnd = regexp.MustCompile(`\{([0-9]+)\}\r\n$`)

// read returns a response with its literals; "" at the end that BYE announced.
func (c *mailClient) read() string {
	if err := c.conn.SetReadDeadline(time.Now().Add(10 * time.Minute)); err != nil { // for what hangs
		fail("%v", err)
	}
	text := ""
	for {
		line, err := c.in.ReadString('\n')
		if _, bye := c.now.codes["BYE"]; err != nil && text+line == "" && bye {
			return ""
		}
		if err != nil || !strings.HasSuffix(line, "\r\n") {
			fail("read: %q and %v", text+line, err)
		}
		text += line
		size := literalAtEnd.FindStringSubmatch(line)
		if size == nil {
			text = strings.TrimSuffix(text, "\r\n")
			c.say(c.node.name + " to " + c.name + ": " + text)
			return text
		}
		n, err := strconv.Atoi(size[1])
		if err != nil {
			fail("%v", err)
		}
		b := make([]byte, n)
		if _, err := io.ReadFull(c.in, b); err != nil {
			fail("read a literal: %v", err)
		}
		text += string(b)
	}
}

// statusOf takes a status response apart.
func statusOf(s string) (status, code, text string) {
	status, text, found := strings.Cut(s, " ")
	if !found || text == "" {
		fail("a status without a text: %q", s)
	}
	if inner, ok := strings.CutPrefix(text, "["); ok {
		if code, text, found = strings.Cut(inner, "] "); !found {
			fail("a code without an end: %q", s)
		}
	}
	return status, code, text
}

// conclude is what the client makes of a tagged answer. RFC 7162 §6: "If the HIGHESTMODSEQ response code is received, the client MUST use it even if it has
// seen higher mod-sequences. Otherwise, the client calculates the highest value among all MODSEQ FETCH data items received since the last tagged response."
func (c *mailClient) conclude() {
	if name, value, _ := strings.Cut(c.now.code, " "); name == "HIGHESTMODSEQ" {
		c.now.codes[name] = value
	}
	if c.box == nil {
		return
	}
	if value, told := c.now.codes["HIGHESTMODSEQ"]; told {
		c.box.highest = respWord{text: value}.numeral()
	} else {
		c.box.highest = max(c.box.highest, c.now.modseq)
	}
}

// mailbox is a name as this client sends it.
func (c *mailClient) mailbox(name string) string {
	if !c.rev2 {
		name = imap.EncodeMailbox(name)
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(name) + `"`
}

// named is a name as the server sent it.
func (c *mailClient) named(text string) string {
	if c.rev2 {
		return text
	}
	name, err := imap.DecodeMailbox(text)
	if err != nil {
		fail("the mailbox name %q: %v", text, err)
	}
	return name
}
