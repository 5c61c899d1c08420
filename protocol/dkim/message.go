package dkim

import (
	"bufio"
	"errors"
	"io"
	"strings"
	"sync"

	"github.com/quorumail/quorumail/protocol/mime"
)

// Message is one whose signatures and ARC chain are to be verified. It may be used by several goroutines.
type Message struct {
	fields   map[string][]mime.Field // by name in lower case, from the top
	openBody func() (io.ReadCloser, error)

	simple, relaxed sharedHash
}

// sharedHash is the hash of the body in one canonical form, which all signatures of that form share.
type sharedHash struct {
	mu   sync.Mutex
	hash *bodyHash // nil until the body has been read without an error
}

// NewMessage returns a Message. openBody is called once for each body canonicalization that the
// signatures use, possibly concurrently.
func NewMessage(h mime.Header, openBody func() (io.ReadCloser, error)) *Message {
	m := &Message{fields: make(map[string][]mime.Field, len(h)), openBody: openBody}
	for _, f := range h {
		if name := strings.ToLower(f.Name); name != "" {
			m.fields[name] = append(m.fields[name], f)
		}
	}
	return m
}

// ReadMessage makes one of a message that is about to leave, and gives its header. Errors are those of reading, or wrap [ErrUnsignable].
func ReadMessage(open func() (io.ReadCloser, error)) (*Message, mime.Header, error) {
	h, body, err := split(open)
	if err != nil {
		return nil, nil, err
	}
	return NewMessage(h, func() (io.ReadCloser, error) {
		_, body, err := split(open)
		return body, err
	}), h, body.Close()
}

func split(open func() (io.ReadCloser, error)) (mime.Header, io.ReadCloser, error) {
	whole, err := open()
	if err != nil {
		return nil, nil, err
	}
	r := bufio.NewReader(whole)
	h, err := readHeader(r)
	if err != nil {
		return nil, nil, errors.Join(err, whole.Close())
	}
	return h, struct {
		io.Reader
		io.Closer
	}{r, whole}, nil
}

// hashBody returns the finished hash of the body. The caller must not change it.
func (m *Message) hashBody(relaxed bool) (*bodyHash, error) {
	shared := &m.simple
	if relaxed {
		shared = &m.relaxed
	}
	shared.mu.Lock()
	defer shared.mu.Unlock()
	if shared.hash != nil {
		return shared.hash, nil
	}
	body, err := m.openBody()
	if err != nil {
		return nil, err
	}
	defer body.Close()
	h := newBodyHash(relaxed)
	if _, err := io.Copy(h, body); err != nil {
		return nil, err
	}
	h.finish()
	shared.hash = h
	return h, nil
}

// signedFields are those that a signature covers, in its order. Fields of one name are taken from the bottom (RFC 6376 §5.4.2).
func (m *Message) signedFields(s *signature) (signed []mime.Field) {
	used := map[string]int{}
	for _, name := range s.names {
		if fields := m.fields[name]; used[name] < len(fields) {
			used[name]++
			signed = append(signed, fields[len(fields)-used[name]])
		}
	}
	return signed
}

// signsAuthor tells whether all From fields are signed: one that was put on top is the one that readers see (RFC 6376 §8.15).
func (m *Message) signsAuthor(s *signature) bool {
	left := len(m.fields["from"])
	for _, name := range s.names {
		if name == "from" {
			left--
		}
	}
	return left <= 0
}
