package rtf

import (
	"bufio"
	"io"
)

// initialDictionary is the text with which the dictionary starts (MS-OXRTFCP §2.1.2.1).
const initialDictionary = `{\rtf1\ansi\mac\deff0\deftab720{\fonttbl;}{\f0\fnil \froman \fswiss \fmodern ` +
	`\fscript \fdecor MS Sans SerifSymbolArialTimes New RomanCourier{\colortbl\red0\green0\blue0` +
	"\r\n" + `\par \pard\plain\f0\fs20\b\i\u\tab\tx`

const dictionaryBytes = 4096

// Decompress returns the document in a compressed RTF property, or nil if its format is unknown.
// The sizes and the CRC in the header are ignored. The format expands at most eightfold.
func Decompress(r io.Reader) io.ByteReader {
	in := bufio.NewReader(r)
	var header [16]byte
	if _, err := io.ReadFull(in, header[:]); err != nil {
		return nil
	}
	switch string(header[8:12]) {
	case "MELA":
		return in
	case "LZFu":
		d := &decompressor{in: in}
		d.write = copy(d.dictionary[:], initialDictionary)
		return d
	}
	return nil
}

type decompressor struct {
	in          io.ByteReader
	dictionary  [dictionaryBytes]byte
	write, read int
	run         int    // bytes that are left to copy from read
	flags       uint16 // a bit for each token of the group, below a marker bit
}

func (d *decompressor) ReadByte() (byte, error) {
	if d.run == 0 {
		isReference, err := d.nextFlag()
		if err != nil {
			return 0, err
		}
		c, err := d.in.ReadByte()
		if err != nil {
			return 0, err
		}
		if !isReference {
			return d.emit(c), nil
		}
		if err := d.startRun(c); err != nil {
			return 0, err
		}
	}
	c := d.dictionary[d.read]
	d.read, d.run = (d.read+1)%dictionaryBytes, d.run-1
	return d.emit(c), nil
}

func (d *decompressor) nextFlag() (bool, error) {
	if d.flags <= 1 {
		c, err := d.in.ReadByte()
		if err != nil {
			return false, err
		}
		d.flags = 1<<8 | uint16(c)
	}
	set := d.flags&1 != 0
	d.flags >>= 1
	return set, nil
}

// startRun reads a reference: 12 bits of offset and 4 of length. One to the write position is the end.
func (d *decompressor) startRun(high byte) error {
	low, err := d.in.ReadByte()
	if err != nil {
		return err
	}
	if d.read = int(high)<<4 | int(low>>4); d.read == d.write {
		return io.EOF
	}
	d.run = int(low&0xf) + 2
	return nil
}

func (d *decompressor) emit(c byte) byte {
	d.dictionary[d.write] = c
	d.write = (d.write + 1) % dictionaryBytes
	return c
}
