package managesieved

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/membudget"
)

const (
	maxLineBytes = 8 << 10
	maxWords     = 8
	// skipFactor says by how much a literal may be too large and still be read to its end, so that its sender hears why and can go on.
	skipFactor = 128
)

// word is an atom, a number or a string of a request (RFC 5804 §4).
type word struct {
	text     string
	isString bool
}

var (
	// A client's literal has a "+", but some leave it out, and do not wait either.
	literalAtEnd = lazy.Regexp(`\{(\d+)\+?\}$`)
	nextWord     = lazy.Regexp(`^(?:"((?:[^"\\\x00\r]|\\["\\])*)"|([^ "]+))(?: +|$)`)
	unescape     = strings.NewReplacer(`\\`, `\`, `\"`, `"`)
)

// readRequest reads a line with its literals. After an error that is a NO, all of the request has been read, so that no line of a script is ever taken
// for a command. After any other the session cannot go on.
func readRequest(r *bufio.Reader, maxLiteralBytes int, lease *membudget.Lease) (words []word, fault error) {
	for range maxWords {
		raw, err := r.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			return nil, bye("", "Line too long")
		} else if err != nil {
			return nil, err
		}
		line := strings.Trim(string(raw), " \r\n")
		literal := literalAtEnd().FindStringSubmatch(line)
		if literal != nil {
			line = strings.TrimSuffix(line, literal[0])
		}
		words, err = appendWords(words, line)
		if fault = cmp.Or(fault, err); literal == nil {
			return words, fault
		}
		var text strings.Builder // grows with what comes, not with what is announced
		into := io.Writer(&text)
		size, err := strconv.Atoi(literal[1])
		switch {
		case err != nil || size > skipFactor*maxLiteralBytes:
			return nil, bye(tooLarge, "Literal too large")
		case size > maxLiteralBytes:
			into, fault = io.Discard, no(tooLarge, "Literal exceeds "+strconv.Itoa(maxLiteralBytes>>10)+" KiB")
		case len(words) > 2: // no command takes that many
			into = io.Discard
		case lease.Grow(2*int64(size)) != nil: // the builder doubles
			into, fault = io.Discard, no(tryLater, "The server is busy, nothing was done")
		}
		if _, err := io.CopyN(into, r, int64(size)); err != nil {
			return nil, err
		}
		words = append(words, word{text.String(), true})
	}
	return nil, bye("", "Too many arguments")
}

func appendWords(words []word, line string) ([]word, error) {
	for line != "" {
		found := nextWord().FindStringSubmatch(line)
		switch {
		case found == nil:
			return words, misuse("A string is not quoted properly")
		case len(words) >= maxWords:
			return words, misuse("Too many arguments")
		}
		words, line = append(words, word{unescape.Replace(found[1]) + found[2], found[2] == ""}), line[len(found[0]):]
	}
	return words, nil
}
