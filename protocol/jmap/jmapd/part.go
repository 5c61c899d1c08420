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

// source is a part of a message. Nothing of it is kept in memory.
type source struct {
	message io.ReaderAt
	part    mime.Part // without its children, which would keep the whole structure alive
}

func (s source) encoded() bool {
	return s.part.Encoding == "base64" || s.part.Encoding == "quoted-printable"
}

func (s source) raw() *io.SectionReader {
	return io.NewSectionReader(s.message, s.part.BodyStart, s.part.Size())
}

// open reads the part's decoded body.
func (s source) open() io.Reader { return mime.DecodeTransfer(s.part.Encoding, s.raw()) }

// findPart follows the path of a blob id, in which a 0 enters an attached message. The stored
// summary spares parsing the outermost message. kept gets the memory that the result holds.
func findPart(lease *membudget.Lease, kept *membudget.Scratch, message *io.SectionReader, summary []byte, path []int) (source, error) {
	scratch := lease.Scratch()
	defer scratch.Release()
	keptBytes := int64(0)
	reserve := func() error {
		keptBytes += mime.UnwrapMemory(message.Size())
		return kept.Need(keptBytes)
	}
	for range maxNesting {
		end := slices.Index(path, 0)
		if end < 0 {
			end = len(path)
		}
		if end == 0 {
			break
		}
		structure, err := structureOf(&scratch, message, summary)
		if err != nil {
			return source{}, err
		}
		s, err := locate(structure, message, path[:end], reserve)
		if err != nil || end == len(path) {
			return s, err
		}
		if message, err = mime.OpenBody(&s.part, s.message); err != nil {
			return source{}, err
		}
		summary, path = nil, path[end+1:]
	}
	return source{}, store.ErrNotFound
}

// locate finds a part of the stored bytes, or else one inside a wrapper such as winmail.dat.
func locate(structure *mime.Structure, message io.ReaderAt, path []int, reserve func() error) (_ source, err error) {
	p := structure.Find(path)
	if p == nil {
		if structure, message, err = mime.Unwrap(structure, message, mime.UnwrapOptions{Reserve: reserve}); err != nil {
			return source{}, err
		}
		if p = structure.Find(path); p == nil {
			return source{}, store.ErrNotFound
		}
	}
	return source{message, mime.Part{Encoding: p.Encoding, BodyStart: p.BodyStart, End: p.End}}, nil
}

func structureOf(scratch *membudget.Scratch, message *io.SectionReader, stored []byte) (*mime.Structure, error) {
	if summary, err := mime.UnmarshalSummary(stored); err == nil && summary.Structure != nil {
		return summary.Structure, nil
	}
	if err := scratch.Need(mime.SummarizeMemory(message.Size())); err != nil {
		return nil, err
	}
	summary, err := mime.Summarize(io.NewSectionReader(message, 0, message.Size()))
	if err != nil {
		return nil, err
	}
	return summary.Structure, nil
}
