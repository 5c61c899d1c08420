package folders

import (
	"bufio"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// appleFolder walks a directory NAME.mbox of Apple Mail. An export has one file "mbox" in it. The
// program's own store has .emlx files at some depth. Subfolders are again NAME.mbox.
func (w *walker) appleFolder(ctx context.Context, dir *entry, files listing, in folder) error {
	var messages []messageFile
	var subfolders []*entry
	var collect func(files listing, top bool)
	collect = func(files listing, top bool) {
		for _, e := range files {
			switch {
			case e.dir && extension(e.name) == ".mbox":
				subfolders = append(subfolders, e)
			case e.dir && e.name == "Attachments": // of partial messages, which are reported
			case e.dir:
				inner, err := e.list()
				if err != nil {
					w.refuse(e, err.Error())
				}
				collect(inner, false)
			case top && e.name == "mbox" && e.size > 0:
				w.addMbox(ctx, e, class{}, in)
			case extension(e.name) != ".emlxpart" && w.file(ctx, e, nil, in):
				messages = append(messages, messageFile{entry: e})
			}
		}
	}
	if collect(files, true); len(messages) > 0 {
		w.addMessages(dir, nil, messages, in)
	}
	for _, e := range subfolders {
		if err := w.directory(ctx, e, in.child(e.name)); err != nil {
			return err
		}
	}
	return nil
}

// Bits of the flags in an .emlx file.
var appleFlags = map[int]store.Flags{0: store.FlagSeen, 2: store.FlagAnswered, 4: store.FlagFlagged, 6: store.FlagDraft}

const appleDeleted = 1

// appleMessage reads an .emlx file: the length of the message, the message, and a property list.
// It returns nil for a deleted message.
func appleMessage(e *entry) *found {
	m := &found{Item: moving.Item{Where: e.path, Work: e.size, Date: e.modified}}
	if strings.HasSuffix(e.name, ".partial.emlx") {
		m.Problem = "Apple Mail stores this message's attachments in separate files. In Mail, choose Mailbox > Export Mailbox, and import the exported mailbox"
		return m
	}
	m.open = decoded(e, func(r *bufio.Reader) (io.Reader, error) {
		length, err := appleLength(r)
		return textfile.WireLines(io.LimitReader(r, length)), err
	})
	start, err := m.scan()
	if err == nil && !looksLikeMail(start, 1) {
		err = errNotMessage
	}
	var bits uint64
	var received int64
	if err == nil {
		bits, received, err = appleProperties(e)
	}
	if err != nil {
		m.Problem = err.Error()
		return m
	}
	if bits&(1<<appleDeleted) != 0 {
		return nil
	}
	for bit, f := range appleFlags {
		if bits&(1<<bit) != 0 {
			m.Flags |= f
		}
	}
	if t := arrival(start); !t.IsZero() {
		m.Date = t
	}
	if received > 0 {
		m.Date = time.Unix(received, 0)
	}
	return m
}

func appleLength(r *bufio.Reader) (int64, error) {
	line, err := r.ReadSlice('\n')
	if err != nil {
		return 0, fmt.Errorf("not an .emlx file: %w", err)
	}
	length, err := strconv.ParseInt(strings.TrimSpace(string(line)), 10, 64)
	if err != nil || length <= 0 {
		return 0, errors.New("not an .emlx file: it does not begin with a length")
	}
	return length, nil
}

// maxProperties bounds the property list after a message.
const maxProperties = 1 << 20

// appleProperties reads the flags and the date of arrival. Missing values are 0.
func appleProperties(e *entry) (flags uint64, received int64, err error) {
	r, err := decoded(e, func(r *bufio.Reader) (io.Reader, error) {
		length, err := appleLength(r)
		if err != nil {
			return nil, err
		}
		if _, err := io.CopyN(io.Discard, r, length); err != nil {
			return nil, fmt.Errorf("the file is truncated: %w", err)
		}
		return io.LimitReader(r, maxProperties), nil
	})()
	if err != nil {
		return 0, 0, err
	}
	defer r.Close()
	key, text := "", ""
	for d := xml.NewDecoder(r); ; {
		token, err := d.Token()
		if err != nil {
			return flags, received, nil // the end, or an unusable list
		}
		switch x := token.(type) {
		case xml.StartElement:
			text = ""
		case xml.CharData:
			text += string(x)
		case xml.EndElement:
			switch {
			case x.Name.Local == "key":
				key = text
			case key == "flags":
				flags, _ = strconv.ParseUint(text, 10, 64) // 0 for nonsense
				key = ""
			case key == "date-received":
				received, _ = strconv.ParseInt(text, 10, 64)
				key = ""
			}
		}
	}
}
