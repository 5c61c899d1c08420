package pack

import (
	"crypto/cipher"
	"io"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/store"
)

// Writer builds a pack in a temporary buffer. It must be closed.
type Writer struct {
	object Object
	aead   cipher.AEAD
	buffer *spool.Buffer
	bodies []Body
}

// NewWriter begins a pack. The name must never have been used with this key.
func NewWriter(name string, tierKey []byte, spoolDir string) (*Writer, error) {
	object := Object{Name: name, TierKey: tierKey}
	aead, err := object.cipher()
	if err != nil {
		return nil, err
	}
	return &Writer{object: object, aead: aead, buffer: spool.New(spoolDir, nil)}, nil
}

// Add appends the container of a body. After an error, the pack is unusable.
func (w *Writer) Add(id store.BodyID, container *io.SectionReader) error {
	b := Body{ID: id, Offset: w.buffer.Size(), Length: EncryptedBytes(container.Size())}
	w.bodies = append(w.bodies, b)
	return encrypt(w.aead, b, io.NewSectionReader(container, 0, container.Size()), w.buffer)
}

// Object describes the pack as it is so far.
func (w *Writer) Object() Object {
	w.object.SizeBytes = w.buffer.Size()
	return w.object
}

// Bodies returns the bodies that were added.
func (w *Writer) Bodies() []Body { return w.bodies }

// Content returns the bytes to upload. Nothing may be added afterwards.
func (w *Writer) Content() *io.SectionReader { return w.buffer.NewReader().SectionReader }

// Close frees the buffer.
func (w *Writer) Close() error { return w.buffer.Close() }
