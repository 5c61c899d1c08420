package folders

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/store"
)

// MDaemon keeps each message in a .msg file, and each folder in a directory NAME.IMAP. The user's
// own directory is the inbox.
func isMDaemonUser(dir *entry, files listing) bool {
	return extension(dir.name) != ".imap" && slices.ContainsFunc(files, func(e *entry) bool { return e.dir && extension(e.name) == ".imap" })
}

// isWorldClient recognizes the directory with the settings and indexes of MDaemon's webmail.
func isWorldClient(dir *entry, files, siblings listing) bool {
	return strings.EqualFold(dir.name, "WC") && (files.findFold("User.ini") != nil || isMDaemonUser(dir, siblings)) &&
		!slices.ContainsFunc(files, func(e *entry) bool { return hasExtension(e.name, ".msg .eml") })
}

// readMDaemonIndex gives messages their flags and dates. One that the index lacks is unread.
func (w *walker) readMDaemonIndex(siblings listing, messages []messageFile) {
	index := cmp.Or(siblings.findFold("IMAP.MRK"), siblings.findFold("message.mrk"))
	if index == nil {
		return
	}
	raw, err := readIndex(index)
	var records map[string]*record
	if err == nil {
		records, err = parseMDaemonIndex(raw)
	}
	if err != nil {
		w.flagsLost(index, err)
		return
	}
	for i, m := range messages {
		messages[i].record = cmp.Or(records[strings.ToLower(m.name)], &record{})
	}
}

var mdaemonFlags = map[byte]store.Flags{32: store.FlagSeen, 16: store.FlagAnswered, 8: store.FlagFlagged, 4: store.FlagDeleted, 2: store.FlagDraft}

// parseMDaemonIndex reads a header of 36 bytes, and then 36 bytes for each message: the file name
// in 23 bytes, the flags, and the UID, size and date as little-endian 32-bit numbers.
func parseMDaemonIndex(raw []byte) (map[string]*record, error) {
	const recordBytes, nameBytes, dateAt = 36, 23, 32
	errFormat := errors.New("unknown file format")
	if len(raw)%recordBytes != 0 {
		return nil, errFormat
	}
	records := map[string]*record{}
	for fields := range slices.Chunk(raw[min(len(raw), recordBytes):], recordBytes) {
		name, _, _ := bytes.Cut(fields[:nameBytes], []byte{0})
		if len(name) > 0 && extension(string(name)) != ".msg" {
			return nil, errFormat
		}
		r := &record{date: time.Unix(int64(binary.LittleEndian.Uint32(fields[dateAt:])), 0)}
		for bit, flag := range mdaemonFlags {
			if fields[nameBytes]&bit != 0 {
				r.flags |= flag
			}
		}
		records[strings.ToLower(string(name))] = r
	}
	return records, nil
}
