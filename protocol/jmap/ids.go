package jmap

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
	"time"
)

// ValidID tells whether a text can be an id (RFC 8620 §1.2).
func ValidID(id string) bool {
	return id != "" && len(id) <= 255 && strings.Trim(id, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}

// FormatID writes a number as an id: 'A' for accounts, and as IMAP's OBJECTID has them 'M' for mailboxes, 'E' for emails, 'T' for threads.
func FormatID(letter byte, n uint64) string { return string(strconv.AppendUint([]byte{letter}, n, 16)) }

// ParseID reads what FormatID wrote, and no other spelling of the same number.
func ParseID(letter byte, id string) (uint64, bool) {
	n, err := strconv.ParseUint(id[min(1, len(id)):], 16, 64)
	return n, err == nil && FormatID(letter, n) == id
}

// BlobID names a stored message or upload, or the decoded content of one of its parts.
type BlobID struct {
	Email uint64
	// Part is the part's number as in IMAP; empty: the whole. A 0 says that the content so far is read as a message of its own, of which the
	// numbers behind it speak: so a part of an attached message has an id even if that is in base64.
	Part []int
}

// Within is the id of a part of this blob, read as a message.
func (b BlobID) Within(part []int) BlobID {
	if len(b.Part) == 0 {
		return BlobID{b.Email, part}
	}
	return BlobID{b.Email, append(append(b.Part[:len(b.Part):len(b.Part)], 0), part...)}
}

// String is the id as clients see it: "B1f-2-1".
func (b BlobID) String() string {
	id := []byte(FormatID('B', b.Email))
	for _, n := range b.Part {
		id = strconv.AppendInt(append(id, '-'), int64(n), 10)
	}
	return string(id)
}

// ParseBlobID reads what BlobID.String wrote.
func ParseBlobID(id string) (b BlobID, ok bool) {
	if !ValidID(id) {
		return b, false
	}
	words := strings.Split(id, "-")
	b.Email, ok = ParseID('B', words[0])
	for _, word := range words[1:] {
		n, _ := strconv.Atoi(word) // what is no number is written differently below
		b.Part = append(b.Part, n)
	}
	return b, ok && b.String() == id
}

// UTCDate writes a moment (RFC 8620 §1.4).
func UTCDate(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// Digest is a state for values that have no history: another one whenever they are written differently as JSON.
func Digest(values ...any) string {
	raw, err := Marshal(values)
	if err != nil {
		panic(err) // no value that a client can be sent
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:6])
}
