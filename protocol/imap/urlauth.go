package imap

import (
	"io"

	"github.com/quorumail/quorumail/protocol/mime"
)

// MechanismInternal is the only URL authorization mechanism that is defined (RFC 4467 §2.4.1).
const MechanismInternal = "INTERNAL"

// CodeURLMech lists the URL authorization mechanisms (RFC 4467 §8).
const CodeURLMech Code = "URLMECH " + MechanismInternal

// maxURLs bounds the URLs of one GENURLAUTH or URLFETCH.
const maxURLs = 256

// GenURLAuthArgs are the arguments of GENURLAUTH (RFC 4467 §7).
type GenURLAuthArgs struct{ Rumps []string }

// ResetKeyArgs are the arguments of RESETKEY (RFC 4467 §7).
type ResetKeyArgs struct {
	Mailbox string
	All     bool // no mailbox was named
}

// URLFetchArgs are the arguments of URLFETCH (RFC 4467 §7).
type URLFetchArgs struct{ Items []URLFetchItem }

// URLFetchItem is a URL with the parameters of RFC 5524 §3.1. With none of them, the client gets the
// unextended response.
type URLFetchItem struct {
	URL                     string
	Body, Binary, Structure bool
}

func (p *parser) genURLAuth() any {
	args := &GenURLAuthArgs{}
	p.oneOrMore(func() {
		args.Rumps = append(args.Rumps, p.url())
		p.checkURLCount(len(args.Rumps))
		p.urlMechanism()
	})
	return args
}

func (p *parser) urlMechanism() {
	if p.sp(); p.keyword() != MechanismInternal {
		p.fail("the only URL authorization mechanism is INTERNAL")
	}
}

func (p *parser) checkURLCount(n int) {
	if n > maxURLs && p.err == nil {
		p.fail("too many URLs")
		p.refusal = &RefusedError{Code: CodeLimit, Text: "Too many URLs in one command"}
	}
}

func (p *parser) resetKey() any {
	if !p.more() {
		return &ResetKeyArgs{All: true}
	}
	p.sp()
	args := &ResetKeyArgs{Mailbox: p.mailbox()}
	for p.more() {
		p.urlMechanism()
	}
	return args
}

func (p *parser) urlFetch() any {
	args := &URLFetchArgs{}
	p.oneOrMore(func() {
		args.Items = append(args.Items, p.urlFetchItem())
		p.checkURLCount(len(args.Items))
	})
	return args
}

func (p *parser) urlFetchItem() (item URLFetchItem) {
	if p.peek() != '(' {
		return URLFetchItem{URL: p.url()}
	}
	p.open()
	item.URL = p.url()
	parameters := map[string]*bool{"BODY": &item.Body, "BINARY": &item.Binary, "BODYPARTSTRUCTURE": &item.Structure}
	for p.accept(' ') {
		if set := parameters[p.keyword()]; set == nil || *set {
			p.fail("unknown or repeated URLFETCH parameter")
		} else {
			*set = true
		}
	}
	p.close()
	if item.Body && item.Binary {
		p.fail("BODY and BINARY are mutually exclusive")
	}
	return item
}

// GenURLAuth writes a GENURLAUTH response (RFC 4467 §8).
func (w *Writer) GenURLAuth(urls []string) {
	w.untagged("GENURLAUTH")
	for _, u := range urls {
		w.String(u)
	}
	w.CRLF()
}

// URLContent is what a URL refers to.
type URLContent struct {
	Part   *mime.Part // for BODYPARTSTRUCTURE
	Data   io.Reader  // nil: BINARY was asked for, and the content cannot be decoded
	Size   int64      // of Data
	HasNUL bool       // Data contains a NUL, so BINARY needs literal8
}

// URLFetch writes a URLFETCH response for one URL (RFC 4467 §8, RFC 5524 §3.2). A nil content says
// that the URL is invalid. After an error the response is incomplete.
func (w *Writer) URLFetch(item URLFetchItem, c *URLContent) error {
	w.untagged("URLFETCH")
	w.String(item.URL)
	if c != nil && item.Structure {
		w.Open()
		w.Atom("BODYPARTSTRUCTURE")
		w.body(c.Part, true)
		w.Close()
	}
	switch {
	case c == nil:
		w.Atom("NIL")
	case item.Binary:
		w.urlMetadata("BINARY", c)
	case item.Body:
		w.urlMetadata("BODY", c)
	case !item.Structure:
		w.urlData(c)
	}
	w.CRLF()
	return w.err
}

func (w *Writer) urlMetadata(name string, c *URLContent) {
	w.Open()
	w.Atom(name)
	w.urlData(c)
	w.Close()
}

// urlData leaves errors in w.err.
func (w *Writer) urlData(c *URLContent) {
	switch {
	case c.Data == nil:
		w.Atom("NIL")
	case c.HasNUL:
		_ = w.literal8(c.Size, c.Data)
	default:
		_ = w.Literal(c.Size, c.Data)
	}
}
