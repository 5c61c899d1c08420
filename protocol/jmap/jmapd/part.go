package jmapd

import (
	"io"
	"slices"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// maxNesting is how many attached messages deep a blob id may lead.
const maxNesting = 5

// source is a message or a decoded part that can be read again and again. Nothing of it is kept in
// memory: to reach a part of an encoded message, the message is decoded up to that part.
type source struct {
	stored   *io.SectionReader // the bytes as they are stored; nil if they have to be decoded
	decode   func() (io.Reader, error)
	maxBytes int64 // decoding makes nothing longer
}

func storedSource(r *io.SectionReader) source { return source{stored: r, maxBytes: r.Size()} }

// open reads size bytes from an offset on.
func (s source) open(offset, size int64) (io.Reader, error) {
	if s.stored != nil {
		return io.NewSectionReader(s.stored, offset, size), nil
	}
	r, err := s.decode()
	if err == nil {
		_, err = io.CopyN(io.Discard, r, offset)
	}
	return io.LimitReader(r, size), err
}

func (s source) openAll() (io.Reader, error) {
	if s.stored != nil {
		return s.open(0, s.maxBytes)
	}
	return s.decode()
}

// body returns the decoded body of one of the message's parts.
func (s source) body(p *mime.Part) source {
	encoding, start, size := p.Encoding, p.BodyStart, p.Size() // p would keep the whole structure alive
	if s.stored != nil && encoding != "base64" && encoding != "quoted-printable" {
		return storedSource(io.NewSectionReader(s.stored, start, size))
	}
	return source{maxBytes: size, decode: func() (io.Reader, error) {
		r, err := s.open(start, size)
		return mime.DecodeTransfer(encoding, r), err
	}}
}

// findPart follows the path of a blob id, in which a 0 enters an attached message. The stored
// summary spares parsing the outermost message.
func findPart(lease *membudget.Lease, message source, summary []byte, path []int) (source, error) {
	scratch := lease.Scratch()
	defer scratch.Release()
	for range maxNesting {
		structure, err := message.structure(&scratch, summary)
		if err != nil {
			return source{}, err
		}
		end := slices.Index(path, 0)
		if end < 0 {
			end = len(path)
		}
		part := structure.Find(path[:end])
		if part == nil || end == 0 {
			break
		}
		if message = message.body(part); end == len(path) {
			return message, nil
		}
		summary, path = nil, path[end+1:]
	}
	return source{}, store.ErrNotFound
}

func (s source) structure(scratch *membudget.Scratch, stored []byte) (*mime.Structure, error) {
	if summary, err := mime.UnmarshalSummary(stored); err == nil && summary.Structure != nil {
		return summary.Structure, nil
	}
	if err := scratch.Need(mime.SummarizeMemory(s.maxBytes)); err != nil {
		return nil, err
	}
	r, err := s.openAll()
	if err != nil {
		return nil, err
	}
	summary, err := mime.Summarize(r)
	if err != nil {
		return nil, err
	}
	return summary.Structure, nil
}
