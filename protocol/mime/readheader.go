package mime

import (
	"bufio"
	"io"
)

// ReadHeader reads the header of a message, up to its empty line or the end of r, which the caller bounds. It may read beyond the header.
func ReadHeader(r io.Reader) (Header, error) {
	var raw []byte
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil && err != io.EOF {
			return nil, err
		}
		if len(line) == 0 || isBlankLine(line) {
			return ParseHeader(raw), nil
		}
		raw = append(raw, line...)
	}
}
