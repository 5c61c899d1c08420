package folders

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"io"
	stdmime "mime"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// readpstBoundary is part of the MIME boundary of every message that readpst writes.
const readpstBoundary = "LibPST-iamunique"

// isReadpstName reports whether a file is named as by readpst -e, -M or -S.
func isReadpstName(name string) bool { return isNumber(strings.TrimSuffix(name, ".eml")) }

// isReadpstExtra recognizes what readpst -m writes besides the .eml files.
func isReadpstExtra(e *entry, siblings listing) bool {
	number, isMsg := strings.CutSuffix(e.name, ".msg")
	if isMsg && isNumber(number) && siblings.find(number+".eml") != nil {
		start, _, _ := readStart(e) // an error is reported when the file is classified
		return bytes.HasPrefix(start, []byte(oleMagic))
	}
	return e.name == "temp_file_attachment"
}

// findReadpstStatus looks at the whole tree, because readpst marks only the messages that were
// read. A folder of unread messages has no marks at all.
func (t *Tree) findReadpstStatus() bool {
	for _, b := range t.boxes {
		for _, file := range b.files {
			if !isReadpstName(file.name) {
				continue
			}
			if start, _, err := readStart(file.entry); err == nil {
				if marks, _, _ := takeMarks(bufio.NewReader(bytes.NewReader(asText(start)))); marks.hasStatus() {
					return true
				}
			}
		}
	}
	return false
}

// readMHSequences reads which numbered files of an MH folder are unread, flagged or answered.
func (w *walker) readMHSequences(siblings listing, messages []messageFile) {
	index := siblings.find(".mh_sequences")
	raw, err := readIndex(index)
	if err != nil {
		w.flagsLost(index, err)
	}
	if raw == nil {
		return
	}
	sequences := mime.ParseHeader(raw)
	for i, m := range messages {
		number, err := strconv.Atoi(m.name)
		if err != nil {
			continue
		}
		r := &record{flags: store.FlagSeen}
		for name, flag := range map[string]store.Flags{"unseen": store.FlagSeen, "flagged": store.FlagFlagged, "replied": store.FlagAnswered} {
			if inSequence(sequences.Get(name), number) {
				r.flags ^= flag
			}
		}
		messages[i].record = r
	}
}

// inSequence reports whether a list such as "1 4-7" includes n.
func inSequence(list string, n int) bool {
	for item := range strings.FieldsSeq(list) {
		from, to, _ := strings.Cut(item, "-")
		first, _ := strconv.Atoi(from) // 0 for nonsense
		last, _ := strconv.Atoi(cmp.Or(to, from))
		if first <= n && n <= last {
			return true
		}
	}
	return false
}

// maxReattachedBytes bounds a message that is rebuilt in memory.
const maxReattachedBytes = 256 << 20

// reattach puts back the attachments that readpst -S wrote to files such as "7-report.pdf".
func (m *found) reattach(start []byte, attachments []*entry) {
	match := boundaryParameter().FindStringSubmatch(mime.ParseHeader(headerOf(start)).Get("Content-Type"))
	size := m.Size
	var names []string
	for _, a := range attachments {
		size, names = size+a.size, append(names, a.name)
	}
	if match == nil || size > maxReattachedBytes {
		m.Doubt = "imported without the attachments " + strings.Join(names, ", ") + "; run readpst with -e instead of -S"
		return
	}
	text, delimiter := m.open, "--"+match[1]+match[2]
	m.open = func() (io.ReadCloser, error) {
		whole, err := withAttachments(text, delimiter, attachments)
		return io.NopCloser(bytes.NewReader(whole)), err
	}
	if _, err := m.scan(); err != nil {
		m.Problem = err.Error()
	}
}

func withAttachments(text opener, delimiter string, attachments []*entry) ([]byte, error) {
	r, err := text()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	message, err := io.ReadAll(io.LimitReader(r, maxReattachedBytes))
	if err != nil {
		return nil, err
	}
	if end := bytes.LastIndex(message, []byte("\r\n"+delimiter+"--")); end >= 0 {
		message = message[:end]
	}
	for _, a := range attachments {
		data, err := readIndex(a)
		if err != nil {
			return nil, fmt.Errorf("read attachment %s: %w", a.name, err)
		}
		_, name, _ := strings.Cut(strings.ToValidUTF8(a.name, "_"), "-")
		message = appendAttachment(message, delimiter, name, data)
	}
	return append(message, "\r\n"+delimiter+"--\r\n"...), nil
}

// attachmentTypes does not use the system's table: the bytes must be the same on every machine.
var attachmentTypes = map[string]string{
	".pdf": "application/pdf", ".png": "image/png", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".gif": "image/gif",
}

func appendAttachment(message []byte, delimiter, name string, data []byte) []byte {
	message = fmt.Appendf(message, "\r\n%s\r\nContent-Type: %s\r\nContent-Disposition: %s\r\nContent-Transfer-Encoding: base64\r\n",
		delimiter, cmp.Or(attachmentTypes[extension(name)], "application/octet-stream"),
		stdmime.FormatMediaType("attachment", map[string]string{"filename": name}))
	const bytesPerLine = 57 // 76 characters (RFC 2045 §6.8)
	for line := range slices.Chunk(data, bytesPerLine) {
		message = base64.StdEncoding.AppendEncode(append(message, "\r\n"...), line)
	}
	return append(message, "\r\n"...)
}
