package doctext

import "bytes"

const cdataStart, cdataEnd = "<![CDATA[", "]]>"

// splitXML is a bufio.SplitFunc for character data and pieces of markup. It checks nothing and
// allocates nothing, which makes it many times faster than encoding/xml.
func splitXML(data []byte, atEOF bool) (n int, token []byte, err error) {
	switch {
	case len(data) == 0:
	case data[0] != '<':
		if n = bytes.IndexByte(data, '<'); n < 0 && atEOF {
			n = len(data)
		}
	case hasPrefix(data, "<?"):
		n = lengthThrough(data, "?>")
	case hasPrefix(data, "<!--"):
		n = lengthThrough(data, "-->")
	case hasPrefix(data, cdataStart):
		n = lengthThrough(data, cdataEnd)
	default:
		n = tagLength(data)
	}
	if n <= 0 {
		return 0, nil, nil
	}
	return n, data[:n], nil
}

func hasPrefix(b []byte, prefix string) bool {
	return len(b) >= len(prefix) && string(b[:len(prefix)]) == prefix
}

// lengthThrough returns 0 if data lacks the end.
func lengthThrough(data []byte, end string) int {
	if i := bytes.Index(data, []byte(end)); i >= 0 {
		return i + len(end)
	}
	return 0
}

// tagLength returns 0 if the tag is incomplete. The value of an attribute may contain ">".
func tagLength(data []byte) int {
	for i := 0; i < len(data); i++ {
		switch c := data[i]; c {
		case '>':
			return i + 1
		case '"', '\'':
			n := bytes.IndexByte(data[i+1:], c)
			if n < 0 {
				return 0
			}
			i += n + 1
		}
	}
	return 0
}

// cutName returns the local name in a complete tag, and what follows it.
func cutName(tag []byte) (name, attributes []byte) {
	for start, i := 1, 1; ; i++ {
		switch c := tag[i]; {
		case c == ':' || c == '/' && i == 1:
			start = i + 1
		case c <= ' ' || c == '/' || c == '>':
			return tag[start:i], tag[i:]
		}
	}
}

// attribute returns the raw value of the attribute with this name, or nil.
func attribute(attributes []byte, name string) (value []byte) {
	for {
		key, rest, _ := bytes.Cut(attributes, []byte("="))
		if rest = bytes.TrimSpace(rest); len(rest) == 0 {
			return nil
		}
		if value, attributes, _ = bytes.Cut(rest[1:], rest[:1]); string(bytes.TrimSpace(key)) == name {
			return value
		}
	}
}
