package email

import "encoding/json"

const (
	// propertyBytes is the memory of one entry in an object, without its value's content.
	propertyBytes = 80
	// encodingFactor is the memory for each byte of JSON: the value, the encoder's buffer and
	// the result.
	encodingFactor = 3
)

// charge adds to the lease. If that fails, the rest of the message reads as empty.
func (r *reader) charge(bytes int64) {
	if r.err == nil {
		r.err = r.Memory.Grow(bytes)
	}
}

// charged returns a value after charging for it.
func (r *reader) charged(value any) any {
	if r.Memory != nil {
		r.charge(encodingFactor * jsonBytes(value))
	}
	return value
}

// jsonBytes estimates the length of a value as JSON, with the punctuation around it.
func jsonBytes(value any) int64 {
	const punctuation = 8
	switch v := value.(type) {
	case nil, int64:
		return punctuation
	case string:
		return punctuation + escapedBytes(v)
	}
	raw, _ := json.Marshal(value) // the values of header fields can always be encoded
	return punctuation + int64(len(raw))
}

func escapedBytes(s string) int64 {
	n := int64(len(s))
	for i := range len(s) {
		if c := s[i]; c == '\n' || c == '\t' || c == '"' || c == '\\' {
			n++
		} else if c < ' ' {
			n += int64(len(`\u0000`)) - 1
		}
	}
	return n
}

// DraftMemory estimates the most memory that ParseDraft takes besides its input.
func DraftMemory(properties map[string]json.RawMessage) int64 {
	return int64(maxDepth*min(len(properties["bodyStructure"]), maxJSONBytes) + len(properties["bodyValues"]))
}
