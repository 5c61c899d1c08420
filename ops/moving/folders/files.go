package folders

import (
	"bufio"
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// isMessageFile: files that are one message each.
func isMessageFile(path string) bool {
	switch strings.ToLower(filepath.Ext(path)) {
	case ".eml", ".emlx", ".email", ".rfc822":
		return true
	}
	return false
}

// appleFolder looks at a folder of Apple Mail, NAME.mbox: an export has one file "mbox" in it, the program's own folder .emlx files somewhere below, and the
// folders below it stand there, too.
func (t *Tree) appleFolder(dir, name string, entries []os.DirEntry) error {
	if i := slices.IndexFunc(entries, func(e os.DirEntry) bool { return e.Name() == "mbox" && !e.IsDir() }); i >= 0 {
		t.add(&box{name: name, subscribed: true, path: filepath.Join(dir, "mbox"), bytes: sizeOf(entries[i]), list: listMbox})
	}
	messages := &box{name: name, subscribed: true, path: dir, list: listFiles}
	var below []string
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			t.problems = append(t.problems, moving.Problem{Where: t.relative(path), Reason: err.Error()})
			return nil
		}
		if e.IsDir() && path != dir && strings.EqualFold(filepath.Ext(path), ".mbox") {
			below = append(below, path)
			return fs.SkipDir
		}
		if !e.IsDir() && isMessageFile(path) {
			rel, err := filepath.Rel(dir, path)
			if err != nil {
				return err
			}
			messages.files = append(messages.files, rel)
			messages.bytes += sizeOf(e)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if len(messages.files) > 0 {
		t.add(messages)
	}
	for _, path := range below {
		if err := t.folder(path, belowFolder(name, path)); err != nil {
			return err
		}
	}
	return nil
}

func belowFolder(name, path string) string { return below(name, folderName(filepath.Base(path))) }

// listFiles lists messages that are a file each, in the order in which they arrived. Their files say nothing of flags, but for Apple's; who moves old mail has
// read it.
func listFiles(ctx context.Context, b *box) ([]*found, error) {
	keys := newKeeper(b.name)
	var out []*found
	for _, name := range b.files {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		path := filepath.Join(b.path, name)
		var m *found
		if strings.EqualFold(filepath.Ext(name), ".emlx") {
			m = appleMessage(path, keys)
		} else {
			m = plainMessage(path, keys)
		}
		if m != nil {
			out = append(out, m)
		}
	}
	slices.SortStableFunc(out, func(x, y *found) int { return x.Date.Compare(y.Date) })
	return out, nil
}

// plainMessage is an .eml file, which an editor may have saved.
func plainMessage(path string, keys *keeper) *found {
	m := &found{Item: moving.Item{Where: path, Flags: store.FlagSeen}}
	m.open = func() (io.ReadCloser, error) {
		r, closeFile, err := openFile(path)
		if err != nil {
			return nil, err
		}
		return contentOf{textfile.WireLines(textfile.Message(r)), closeFile}, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		m.Problem = err.Error()
		return m
	}
	m.Work = info.Size()
	header, err := keys.scan(m)
	if err != nil {
		m.Problem = err.Error()
		return m
	}
	if !looksLikeMail(header) {
		m.Problem = "not an email message: the file does not begin with header fields such as From and Subject"
	}
	if m.Date = arrival(header); m.Date.IsZero() {
		m.Date = info.ModTime()
	}
	if strings.Contains("\n"+string(header), "\nX-Unsent: 1") {
		m.Flags |= store.FlagDraft
	}
	return m
}

// looksLikeMail tells whether the first line is a header field, or the line of an mbox that some programs write above.
func looksLikeMail(header []byte) bool {
	return headerLine.Match(header) || bytes.HasPrefix(header, fromLine)
}

// Bits of the flags in an .emlx file.
var appleFlags = map[int]store.Flags{0: store.FlagSeen, 2: store.FlagAnswered, 4: store.FlagFlagged, 6: store.FlagDraft}

const appleDeleted = 1

// appleMessage is an .emlx file: the length of the message, the message, and a property list.
func appleMessage(path string, keys *keeper) *found {
	m := &found{Item: moving.Item{Where: path}}
	if strings.HasSuffix(path, ".partial.emlx") {
		m.Problem = "Apple Mail stores this message's attachments in separate files. In Mail, choose Mailbox > Export Mailbox, and import the exported mailbox"
		return m
	}
	m.open = func() (io.ReadCloser, error) {
		f, err := openMail(path)
		if err != nil {
			return nil, err
		}
		r, length, err := appleStart(f)
		if err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return contentOf{textfile.WireLines(io.LimitReader(r, length)), f.Close}, nil
	}
	header, err := keys.scan(m)
	if err != nil {
		m.Problem = err.Error()
		return m
	}
	bits, received, err := appleProperties(path)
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
	if info, err := os.Stat(path); err == nil {
		m.Work, m.Date = info.Size(), info.ModTime()
	}
	if t := arrival(header); !t.IsZero() {
		m.Date = t
	}
	if received > 0 {
		m.Date = time.Unix(received, 0)
	}
	return m
}

func appleStart(f io.Reader) (*bufio.Reader, int64, error) {
	r := bufio.NewReader(f)
	line, err := r.ReadSlice('\n')
	if err != nil {
		return nil, 0, fmt.Errorf("not an .emlx file: %w", err)
	}
	length, err := strconv.ParseInt(strings.TrimSpace(string(line)), 10, 64)
	if err != nil || length <= 0 {
		return nil, 0, errors.New("not an .emlx file: it does not begin with a length")
	}
	return r, length, nil
}

// maxProperties bounds the property list behind a message.
const maxProperties = 1 << 20

// appleProperties reads the flags and the date of arrival behind a message; 0 for what is not there.
func appleProperties(path string) (flags uint64, received int64, err error) {
	f, err := openMail(path)
	if err != nil {
		return 0, 0, err
	}
	defer f.Close()
	r, length, err := appleStart(f)
	if err != nil {
		return 0, 0, err
	}
	if _, err := io.CopyN(io.Discard, r, length); err != nil {
		return 0, 0, fmt.Errorf("the file is truncated: %w", err)
	}
	key, text := "", ""
	for d := xml.NewDecoder(io.LimitReader(r, maxProperties)); ; {
		token, err := d.Token()
		if err != nil {
			return flags, received, nil // the end, or a list that is no use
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
