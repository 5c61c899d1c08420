package clamd

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/quorumail/quorumail/queue/filter/reach"
)

// errTooLong: the stream is longer than clamd's StreamMaxLength.
var errTooLong = errors.New("the message exceeds clamd's StreamMaxLength")

// scan has a stream scanned, and answers with the name of what was found.
func (s *Scanner) scan(ctx context.Context, r io.Reader) (found string, err error) {
	counted := &counter{r: r}
	answer, err := s.ask(ctx, "INSTREAM", counted)
	if err != nil {
		return "", err
	}
	text, _ := strings.CutPrefix(answer, "stream: ")
	if name, ok := strings.CutSuffix(text, " FOUND"); ok {
		return name, nil
	}
	switch {
	case text == "OK":
		return "", nil
	case strings.Contains(text, "size limit exceeded"):
		s.refused(counted.n)
		return "", errTooLong
	}
	return "", fmt.Errorf("unexpected response from clamd: %q", answer)
}

// refused learns from a stream that was too long. What was sent of it includes what lay in buffers, which clamd did not count.
func (s *Scanner) refused(sent int64) {
	for {
		known := s.takes.Load()
		next := sent / 2
		if known > 0 {
			next = min(next, known)
		}
		if next = max(next, smallestPiece); next == known || s.takes.CompareAndSwap(known, next) {
			return
		}
	}
}

// maxAnswer bounds an answer.
const maxAnswer = 4 << 10

// ask sends a command, with a stream unless r is nil, and reads the answer. Clamd may answer, and close the connection, before the stream's end: then that
// answer counts, not the write that failed.
func (s *Scanner) ask(ctx context.Context, command string, r io.Reader) (string, error) {
	c, err := s.dialer.Dial(ctx)
	if err != nil {
		return "", err
	}
	defer c.Close()
	defer reach.Bind(ctx, c)()
	type answer struct {
		text string
		err  error
	}
	came := make(chan answer, 1)
	go func() {
		text, err := readAnswer(bufio.NewReader(io.LimitReader(c, maxAnswer)))
		came <- answer{text, err}
	}()
	sendErr := send(c, command, r)
	if errors.Is(sendErr, errSource) {
		return "", sendErr
	}
	a := <-came
	if a.text == "" {
		return "", fmt.Errorf("query clamd at %s: %w", c.RemoteAddr(), cmp.Or(a.err, sendErr, io.ErrUnexpectedEOF))
	}
	return a.text, nil
}

// readAnswer reads up to a NUL, or to the end of a line: who ends an answer so is no clamd, and may wait for more.
func readAnswer(r *bufio.Reader) (string, error) {
	var text []byte
	for {
		switch b, err := r.ReadByte(); {
		case err != nil || b == 0 || b == '\n':
			return strings.TrimSpace(string(text)), err
		default:
			text = append(text, b)
		}
	}
}

// errSource: the message could not be read, for which clamd cannot be blamed.
var errSource = errors.New("read the message")

// send writes a command and its stream: pieces, each behind its length, and an empty one.
func send(c net.Conn, command string, r io.Reader) error {
	if _, err := io.WriteString(c, "z"+command+"\x00"); err != nil || r == nil {
		return err
	}
	buf := make([]byte, 4+64<<10)
	for {
		n, err := io.ReadFull(r, buf[4:])
		if n > 0 {
			binary.BigEndian.PutUint32(buf, uint32(n))
			if _, err := c.Write(buf[:4+n]); err != nil {
				return err
			}
		}
		switch {
		case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
			_, err = c.Write(make([]byte, 4))
			return err
		case err != nil:
			return fmt.Errorf("%w: %w", errSource, err)
		}
	}
}

// counter counts what was read.
type counter struct {
	r io.Reader
	n int64
}

func (c *counter) Read(b []byte) (int, error) {
	n, err := c.r.Read(b)
	c.n += int64(n)
	return n, err
}
