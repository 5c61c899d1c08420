package mime

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
)

// DecodeTransfer undoes a Content-Transfer-Encoding (RFC 2045 §6). It is tolerant: characters outside of base64's alphabet are passed
// over, broken escapes of quoted-printable stay as they are. Its only errors are those of r.
func DecodeTransfer(encoding string, r io.Reader) io.Reader {
	switch encoding {
	case "base64":
		return &base64Reader{br: newBuffer(r)}
	case "quoted-printable":
		return &qpReader{br: newBuffer(r)}
	}
	return r
}

// newBuffer is bufio.NewReader, with a smaller buffer for a short part.
func newBuffer(r io.Reader) *bufio.Reader {
	size := int64(4096)
	if sized, ok := r.(interface{ Size() int64 }); ok {
		size = min(size, sized.Size())
	}
	return bufio.NewReaderSize(r, int(size))
}

// base64Reader decodes quanta of four characters; "=" ends one early, and decoding goes on after it, since some senders
// join encodings.
type base64Reader struct {
	br   *bufio.Reader
	acc  uint32
	bits uint
	err  error
}

func (d *base64Reader) Read(p []byte) (int, error) {
	n := 0
	for n < len(p) && d.err == nil {
		if d.bits == 0 {
			if n += d.readQuanta(p[n:]); n == len(p) {
				break
			}
		}
		c, err := d.br.ReadByte()
		if err != nil {
			d.err = err
			break
		}
		v := base64Value[c]
		if v < 0 {
			if c == '=' {
				d.acc, d.bits = 0, 0
			}
			continue
		}
		d.acc = d.acc<<6 | uint32(v)
		if d.bits += 6; d.bits >= 8 {
			d.bits -= 8
			p[n] = byte(d.acc >> d.bits)
			n++
		}
	}
	if n > 0 {
		return n, nil
	}
	return 0, d.err
}

// readQuanta decodes the complete quanta that are buffered, and skips the line ends between them.
// It stops at anything else, and returns the number of bytes that it wrote to p.
func (d *base64Reader) readQuanta(p []byte) int {
	all := buffered(d.br)
	read, n := 0, 0
	for read+4 <= len(all) && n+4 <= len(p) { // the fourth byte is scratch space
		q := all[read : read+4 : read+4]
		v := base64Bits[0][q[0]] | base64Bits[1][q[1]] | base64Bits[2][q[2]] | base64Bits[3][q[3]]
		if v&1 != 0 {
			if q[0] != '\r' || q[1] != '\n' {
				break
			}
			read += 2
			continue
		}
		binary.BigEndian.PutUint32(p[n:n+4:n+4], v)
		read, n = read+4, n+3
	}
	discard(d.br, read)
	return n
}

// base64Bits has a character's bits for each position in a quantum, or 1 if it is not base64.
var base64Bits = func() (t [4][256]uint32) {
	for i := range t {
		for c, v := range base64Value {
			if t[i][c] = 1; v >= 0 {
				t[i][c] = uint32(v) << (26 - 6*i)
			}
		}
	}
	return t
}()

// buffered returns the bytes that br has buffered. They are valid until br reads again.
func buffered(br *bufio.Reader) []byte {
	b, _ := br.Peek(br.Buffered()) // cannot fail
	return b
}

// discard skips n bytes that br has buffered.
func discard(br *bufio.Reader, n int) { _, _ = br.Discard(n) }

var base64Value = func() (t [256]int8) {
	const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
	for i := range t {
		t[i] = -1
	}
	for i := range len(alphabet) {
		t[alphabet[i]] = int8(i)
	}
	return t
}()

// maxQPLine bounds the line that is decoded at once; a longer one is decoded in pieces.
const maxQPLine = 4096

type qpReader struct {
	br   *bufio.Reader
	out  []byte // decoded, not yet handed out
	buf  []byte // what out is cut from
	line []byte
	err  error
}

func (d *qpReader) Read(p []byte) (int, error) {
	for len(d.out) == 0 {
		if d.err != nil {
			return 0, d.err
		}
		if !d.readBufferedLines(len(p)) {
			d.readLine()
		}
	}
	n := copy(p, d.out)
	d.out = d.out[n:]
	return n, nil
}

// readBufferedLines decodes complete lines in the buffer until it has want bytes. It reports
// whether there was such a line.
func (d *qpReader) readBufferedLines(want int) bool {
	src := buffered(d.br)
	src = src[:min(len(src), maxQPLine)]
	if room := min(len(src), want+128); cap(d.buf) < room {
		d.buf = make([]byte, 0, room)
	}
	out, used := d.buf[:0], 0
	for used == 0 || len(out) < want {
		n := bytes.IndexByte(src[used:], '\n') + 1
		if n == 0 {
			break
		}
		line, end := trimQPLine(cutLineEnd(src[used : used+n]))
		out = append(appendQP(out, line), end...)
		used += n
	}
	discard(d.br, used)
	d.buf, d.out = out, out
	return used > 0
}

// trimQPLine removes the blanks at the end of a line, and a soft line break (RFC 2045 §6.7).
func trimQPLine(line, end []byte) (text, textEnd []byte) {
	for len(line) > 0 && (line[len(line)-1] == ' ' || line[len(line)-1] == '\t') {
		line = line[:len(line)-1]
	}
	if len(line) > 0 && line[len(line)-1] == '=' {
		return line[:len(line)-1], nil
	}
	return line, end
}

// readLine decodes one line, or a piece of a long line, and fills the buffer as needed.
func (d *qpReader) readLine() {
	d.line = d.line[:0]
	for len(d.line) < maxQPLine || d.line[len(d.line)-1] == '=' {
		c, err := d.br.ReadByte()
		if err != nil {
			d.err = err
			break
		}
		d.line = append(d.line, c)
		if c == '\n' || len(d.line) >= 2*maxQPLine {
			break
		}
	}
	line, end := cutLineEnd(d.line)
	if len(end) > 0 || d.err != nil {
		line, end = trimQPLine(line, end)
	} else if k := len(line); k >= 2 && line[k-2] == '=' && k < 2*maxQPLine {
		// A long line was cut between the two digits of an escape.
		if c, err := d.br.ReadByte(); err == nil {
			d.line = append(d.line, c)
			line = d.line
		}
	}
	d.buf = appendQP(d.buf[:0], line)
	d.buf = append(d.buf, end...)
	d.out = d.buf
}

func cutLineEnd(b []byte) (line, end []byte) {
	n := len(b)
	if n > 0 && b[n-1] == '\n' {
		n--
		if n > 0 && b[n-1] == '\r' {
			n--
		}
	}
	return b[:n], b[n:]
}

func appendQP(out, line []byte) []byte {
	for {
		i := bytes.IndexByte(line, '=')
		if i < 0 {
			return append(out, line...)
		}
		out, line = append(out, line[:i]...), line[i:]
		for len(line) > 0 && line[0] == '=' {
			if len(line) > 2 {
				if v := int(hexValues[line[1]])<<4 | int(hexValues[line[2]]); v >= 0 {
					out, line = append(out, byte(v)), line[3:]
					continue
				}
			}
			out, line = append(out, '='), line[1:]
		}
	}
}

var hexValues = func() (t [256]int8) {
	for c := range t {
		t[c] = int8(hexValue(byte(c)))
	}
	return t
}()

func hexValue(c byte) int {
	switch {
	case '0' <= c && c <= '9':
		return int(c - '0')
	case 'a' <= c|0x20 && c|0x20 <= 'f':
		return int(c|0x20-'a') + 10
	}
	return -1
}
