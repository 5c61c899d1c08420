package imapd

import (
	"errors"
	"io"
)

// inflater decompresses what a client sends (RFC 1951). It gives each block as soon as that has ended, and takes no bit more for it than it needs: clients such as
// mbsync end a command by a partial flush, the last bits of which come with the next command only. The packages that there are wait for these.
type inflater struct {
	from io.ByteReader

	bits  byte // of the last byte, the next one lowest
	left  uint // how many of them
	final bool // this block is the last one
	next  func(*inflater) error

	stored          int // bytes of a block that is not compressed
	literals, steps huffman

	history [32 << 10]byte
	at      int    // where the next byte goes
	known   int    // bytes that there are in history
	out     []byte // decompressed, and not given yet
	given   int
	err     error // for ever
}

// inflatedAtOnce is how much is decompressed before it is given, about.
const inflatedAtOnce = 4 << 10

var errDeflate = errors.New("corrupt compressed data from client")

func newInflater(from io.ByteReader) *inflater { return &inflater{from: from, next: (*inflater).begin} }

// Read implements io.Reader.
func (f *inflater) Read(p []byte) (int, error) {
	for f.given == len(f.out) {
		f.out, f.given = f.out[:0], 0
		if f.err != nil {
			return 0, f.err
		}
		if f.err = f.next(f); f.err == io.EOF && !f.final {
			f.err = io.ErrUnexpectedEOF
		}
	}
	n := copy(p, f.out[f.given:])
	f.given += n
	return n, nil
}

// take reads n bits, the lowest first.
func (f *inflater) take(n uint) (v int, err error) {
	for i := range n {
		if f.left == 0 {
			if f.bits, err = f.from.ReadByte(); err != nil {
				return 0, err
			}
			f.left = 8
		}
		v |= int(f.bits&1) << i
		f.bits >>= 1
		f.left--
	}
	return v, nil
}

func (f *inflater) put(b byte) {
	f.history[f.at] = b
	f.at = (f.at + 1) % len(f.history)
	f.known = min(f.known+1, len(f.history))
	f.out = append(f.out, b)
}

// begin reads the header of a block (§3.2.3).
func (f *inflater) begin() error {
	if f.final {
		return io.EOF
	}
	header, err := f.take(3)
	if err != nil {
		return err
	}
	f.final = header&1 == 1
	switch header >> 1 {
	case 0:
		return f.beginStored()
	case 1:
		f.literals, f.steps = fixedLiterals, fixedSteps
	case 2:
		if err := f.readCodes(); err != nil {
			return err
		}
	default:
		return errDeflate
	}
	f.next = (*inflater).compressed
	return nil
}

// beginStored: §3.2.4.
func (f *inflater) beginStored() error {
	f.left = 0 // the rest of the byte has no meaning
	n, err := f.take(16)
	if err != nil {
		return err
	}
	check, err := f.take(16)
	if err != nil {
		return err
	}
	if n^check != 0xffff {
		return errDeflate
	}
	f.stored, f.next = n, (*inflater).copyStored
	return nil
}

func (f *inflater) copyStored() error {
	for ; f.stored > 0 && len(f.out) < inflatedAtOnce; f.stored-- {
		b, err := f.from.ReadByte()
		if err != nil {
			return err
		}
		f.put(b)
	}
	if f.stored == 0 {
		f.next = (*inflater).begin
	}
	return nil
}

// What the codes of lengths and distances stand for (§3.2.5): a number, and how many bits are added to it.
var (
	lengthBase   = [...]int{3, 4, 5, 6, 7, 8, 9, 10, 11, 13, 15, 17, 19, 23, 27, 31, 35, 43, 51, 59, 67, 83, 99, 115, 131, 163, 195, 227, 258}
	lengthBits   = [...]uint{0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 5, 0}
	distanceBase = [...]int{1, 2, 3, 4, 5, 7, 9, 13, 17, 25, 33, 49, 65, 97, 129, 193, 257, 385, 513, 769, 1025, 1537, 2049, 3073, 4097, 6145, 8193, 12289, 16385, 24577}
	distanceBits = [...]uint{0, 0, 0, 0, 1, 1, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6, 7, 7, 8, 8, 9, 9, 10, 10, 11, 11, 12, 12, 13, 13}
)

const endOfBlock = 256

// compressed goes on with a block until that ends, or there is enough to give.
func (f *inflater) compressed() error {
	for len(f.out) < inflatedAtOnce {
		symbol, err := f.symbol(&f.literals)
		switch {
		case err != nil:
			return err
		case symbol < endOfBlock:
			f.put(byte(symbol))
		case symbol == endOfBlock:
			f.next = (*inflater).begin
			return nil
		default:
			if err := f.repeat(symbol - endOfBlock - 1); err != nil {
				return err
			}
		}
	}
	return nil
}

// repeat copies what came before.
func (f *inflater) repeat(code int) error {
	if code >= len(lengthBase) {
		return errDeflate
	}
	more, err := f.take(lengthBits[code])
	if err != nil {
		return err
	}
	length := lengthBase[code] + more
	if code, err = f.symbol(&f.steps); err != nil {
		return err
	}
	if code >= len(distanceBase) {
		return errDeflate
	}
	if more, err = f.take(distanceBits[code]); err != nil {
		return err
	}
	distance := distanceBase[code] + more
	if distance > f.known {
		return errDeflate
	}
	for range length {
		f.put(f.history[(f.at-distance+len(f.history))%len(f.history)])
	}
	return nil
}
