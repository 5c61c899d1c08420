package filter

import (
	"errors"
	"fmt"
	"strings"
)

// ErrField is wrapped by errors of Field.
var ErrField = errors.New("invalid header field")

// Field makes a whole header field, with its line end, of a name and a value that another program made. Its lines may end in any way; one that does not
// begin with a blank would be a field of its own, or end the header, and is an error.
func Field(name, value string) (string, error) {
	if name == "" || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r == ':' || r >= 0x7f }) {
		return "", fmt.Errorf("%w: name %.100q", ErrField, name)
	}
	value = strings.TrimRight(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(value), "\n ")
	for i, line := range strings.Split(value, "\n") {
		if i > 0 && (strings.TrimSpace(line) == "" || line[0] != ' ' && line[0] != '\t') || strings.ContainsRune(line, 0) {
			return "", fmt.Errorf("%w: value %.200q", ErrField, value)
		}
	}
	return name + ": " + strings.TrimLeft(strings.ReplaceAll(value, "\n", "\r\n"), " ") + "\r\n", nil
}
