// Package receipt keeps a node's own record of the messages that it has acknowledged.
//
// Data flow: Append writes a receipt to the operating system before the client is answered, so it
// survives a crash of the process. Sync makes it durable; it is never called on the delivery path.
//
// Disk format: segment files named by the Unix time in milliseconds from which they are complete.
// Each line is the CRC-32 of a JSON object in hex, a space, and that object. Every start of the
// process begins a segment, so nothing is appended to a torn line.
//
// Goroutines: none.
package receipt

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"strconv"
)

// Receipt is one acknowledged message.
type Receipt struct {
	UnixMs    int64    `json:"t"`
	Index     uint64   `json:"i"`  // of the command in the Raft log
	ID        uint64   `json:"id"` // see state.LedgerID
	Source    string   `json:"l,omitempty"`
	QueueID   string   `json:"q,omitempty"`
	MessageID string   `json:"m,omitempty"`
	Sender    string   `json:"f,omitempty"`
	Submitter string   `json:"s,omitempty"`
	Accounts  []uint64 `json:"a,omitempty"` // whose mailboxes got it
	Addresses []string `json:"r,omitempty"` // for which it was queued
}

const checksumLen = len("01234567 ")

func encode(r Receipt) ([]byte, error) {
	raw, err := json.Marshal(r)
	return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(raw), raw), err
}

// decode parses a line without its newline.
func decode(line []byte) (r Receipt, ok bool) {
	if len(line) <= checksumLen {
		return r, false
	}
	sum, err := strconv.ParseUint(string(line[:checksumLen-1]), 16, 32)
	raw := line[checksumLen:]
	if err != nil || uint32(sum) != crc32.ChecksumIEEE(raw) {
		return r, false
	}
	err = json.Unmarshal(raw, &r)
	return r, err == nil
}
