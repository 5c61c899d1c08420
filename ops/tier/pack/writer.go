package pack

import (
	"errors"
	"io"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/store"
)

// Writer collects the bodies of a pack in a temporary buffer. It must be closed.
type Writer struct {
	containers *spool.Buffer
	encrypted  *spool.Buffer
	bodies     []Body
	sizeBytes  int64
}

// NewWriter begins a pack.
func NewWriter(spoolDir string) *Writer {
	return &Writer{containers: spool.New(spoolDir, nil), encrypted: spool.New(spoolDir, nil)}
}

// Add appends the container of a body. After an error, the pack is unusable.
func (w *Writer) Add(id store.BodyID, container *io.SectionReader) error {
	b := Body{ID: id, Offset: w.sizeBytes, Length: EncryptedBytes(container.Size())}
	w.bodies, w.sizeBytes = append(w.bodies, b), b.end()
	_, err := io.Copy(w.containers, io.NewSectionReader(container, 0, container.Size()))
	return err
}

// Bodies returns the bodies that were added.
func (w *Writer) Bodies() []Body { return w.bodies }

// SizeBytes returns the size that the pack has so far.
func (w *Writer) SizeBytes() int64 { return w.sizeBytes }

// Finish encrypts the pack, once, and returns the bytes to upload. The name must never have been used
// with this key.
func (w *Writer) Finish(name string, tierKey []byte) (Object, *io.SectionReader, error) {
	object := Object{Name: name, SizeBytes: w.sizeBytes, TierKey: tierKey}
	aead, err := object.cipher()
	if err != nil {
		return object, nil, err
	}
	in := w.containers.NewReader()
	for _, b := range w.bodies {
		if err := encrypt(aead, b, in, w.encrypted); err != nil {
			return object, nil, err
		}
	}
	return object, w.encrypted.NewReader().SectionReader, nil
}

// Close frees the buffers.
func (w *Writer) Close() error { return errors.Join(w.containers.Close(), w.encrypted.Close()) }
