package filter

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter/archive"
)

// Attachments is a Checker that keeps out what offices never want from strangers: programs and scripts, by their names, also within archives, and by
// what they are under another name.
type Attachments struct {
	// Endings are those of such names, without dots and in lower case. With "exe", programs are known under other names, too.
	Endings func() []string
	// Macros tells whether documents with programs in them are unwanted, too.
	Macros func() bool
	// Found is what becomes of such a message.
	Found func() Action
	// Hint, unless empty, tells administrators in the trace of a rejection how to allow such mail.
	Hint string
}

// NeedsContent implements Checker.
func (a *Attachments) NeedsContent(d Direction) bool {
	return d == In && (len(a.Endings()) > 0 || a.Macros())
}

// Check implements Checker.
func (a *Attachments) Check(ctx context.Context, m *Message) (Verdict, error) {
	if m.Account != 0 || !a.NeedsContent(m.Direction) {
		return Verdict{}, nil
	}
	s := &attachmentScan{endings: a.Endings(), macros: a.Macros()}
	switch err := s.message(ctx, &content{m: m}, 0); {
	case err != nil:
		return Verdict{}, err
	case s.found != "":
		v := Verdict{Action: a.Found(), Reply: "Rejected because of an attachment: " + s.found, Notes: []string{attachmentNote(s.found)}}
		if a.Hint != "" && v.Action == Reject && !m.Late { // recipients read the notes of a quarantined message
			v.Notes = append(v.Notes, a.Hint)
		}
		return v, nil
	case s.cut || s.archives.Cut: // or five archives around a program would bring it in
		return Verdict{Action: Quarantine, Notes: []string{attachmentNote(i18n.Stored("scan.attachment-limits", "too many, too large or too deeply nested to scan"))}}, nil
	}
	return Verdict{}, nil
}

// attachmentNote is the note for a finding. The webmail recognises it by its first word.
func attachmentNote(found string) string {
	return i18n.Stored("scan.attachment", "attachment: %s", found)
}

// attachmentScan is the look at one message.
type attachmentScan struct {
	endings  []string
	macros   bool
	archives archive.Lister // its limits are for all attachments together
	found    string
	cut      bool // limits left something out
	effort   int  // spent on encoded messages
}

// message looks at the files of a message, which is encoded within depth others.
func (s *attachmentScan) message(ctx context.Context, c *content, depth int) error {
	defer c.close()
	st, err := c.structure(ctx)
	if err != nil {
		return err
	}
	s.cut = s.cut || c.cut
	if parts := files(st); len(parts) > 0 {
		err = c.bodies(parts, func(p *mime.Part, body io.Reader) error {
			return s.look(ctx, p.FileName(), mime.DecodeTransfer(p.Encoding, body))
		})
	}
	st.Walk(func(p *mime.Part) {
		if err == nil && s.found == "" {
			err = s.container(ctx, c, p, depth)
		}
	})
	return err
}

// An encoded message is read from the start of the one around it, which costs much more if that is encoded, too.
const (
	maxEffort      = 100
	effortPerDepth = 20
)

// container looks at a part that has, or claims to have, others in it. Mail programs save it under its name whatever its type, and decode attached messages.
func (s *attachmentScan) container(ctx context.Context, c *content, p *mime.Part, depth int) error {
	name := p.FileName()
	if hasEnding(name, s.endings) && !hasEnding(name, []string{"com"}) { // a message is named after its subject, which may end in a domain
		s.found = name
		return nil
	}
	unknown := name == "" && p.Subtype == "octet-stream" // as which package mime shows a message in base64
	if p.Message != nil || !unknown && !hasEnding(name, []string{"eml"}) {
		return nil
	}
	if s.effort += 1 + depth*effortPerDepth; s.effort > maxEffort {
		s.cut = true
		return nil
	}
	body, err := mime.OpenBody(p, c.unwrapped)
	if err != nil {
		return err
	}
	open := func() (io.ReadCloser, error) { return openSection{io.NewSectionReader(body, 0, body.Size())}, nil }
	return s.message(ctx, &content{m: &Message{Open: open}}, depth+1)
}

func (s *attachmentScan) find(what string) error {
	s.found = what
	return errEnough
}

// files are the parts that a reader can open as files.
func files(st *mime.Structure) (out []*mime.Part) {
	st.Walk(func(p *mime.Part) {
		if !p.IsMultipart() && p.Message == nil && (p.Type != "text" || p.FileName() != "") {
			out = append(out, p)
		}
	})
	return out
}

// look ends with errEnough when something is wrong with a file.
func (s *attachmentScan) look(ctx context.Context, name string, r io.Reader) error {
	if hasEnding(name, s.endings) {
		return s.find(name)
	}
	start := bufio.NewReaderSize(r, headBytes)
	head, err := start.Peek(headBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read an attachment: %w", err)
	}
	if kind := program(head); kind != "" && slices.Contains(s.endings, "exe") {
		return s.find(describeProgram(cmp.Or(name, i18n.Stored("scan.unnamed", "an unnamed file")), kind))
	}
	s.archives.Found = func(inside string) error {
		if hasEnding(inside, s.endings) || s.macros && hasEnding(inside, macroEndings) {
			return s.find(inside + " in " + name)
		}
		return ctx.Err()
	}
	s.archives.Head = func(inside string, head []byte) error {
		if kind := program(head); kind != "" && slices.Contains(s.endings, "exe") {
			return s.find(describeProgram(inside+" in "+name, kind))
		}
		return s.archives.Found(inside) // gzip need not know the name, and that in a header of zip need not be the directory's
	}
	if !s.macros || !mayHaveMacros(head) {
		return s.archives.List(name, start)
	}
	macros := &macroFinder{}
	if err := s.archives.List(name, io.TeeReader(start, macros)); err != nil {
		return err
	}
	if _, err := io.Copy(macros, start); err != nil || !macros.found {
		return err
	}
	return s.find(i18n.Stored("scan.macros", "%s has macros", name))
}

// headBytes is how much of a file tells what it is.
const headBytes = archive.HeadBytes

// macroEndings are those of documents with macros: within archives, only names are seen.
var macroEndings = []string{"docm", "dotm", "xlsm", "xltm", "xlam", "pptm", "potm", "ppsm", "ppam"}

// hasEnding tells whether a name has one of the endings. Windows takes no notice of dots and blanks behind it.
func hasEnding(name string, endings []string) bool {
	name = strings.ToLower(strings.TrimRight(name, ". "))
	i := strings.LastIndexByte(name, '.')
	return i >= 0 && slices.Contains(endings, name[i+1:])
}

const shortcut = "shortcut"

// describeProgram says what a file is. kind comes from program.
func describeProgram(name, kind string) string {
	if kind == shortcut {
		return i18n.Stored("scan.shortcut", "%s is a Windows shortcut", name)
	}
	return i18n.Stored("scan.executable", "%s is a %s executable", name, kind)
}

// program returns the operating system of the executable that begins with head, shortcut, or "".
func program(head []byte) string {
	switch {
	case bytes.HasPrefix(head, []byte("\x7fELF")):
		return "Linux"
	case bytes.HasPrefix(head, []byte("\xcf\xfa\xed\xfe")):
		return "macOS"
	case bytes.HasPrefix(head, []byte("L\x00\x00\x00\x01\x14\x02\x00")):
		return shortcut
	case bytes.HasPrefix(head, []byte("MZ")) && len(head) > 0x40:
		at := int64(binary.LittleEndian.Uint32(head[0x3c:]))
		far := len(head) == headBytes && at+4 > headBytes && at < 1<<24 // no text has a NUL there
		if far || at+4 <= int64(len(head)) && string(head[at:at+4]) == "PE\x00\x00" {
			return "Windows"
		}
	}
	return ""
}

// mayHaveMacros tells whether a file begins as documents of office programs do.
func mayHaveMacros(head []byte) bool {
	return bytes.HasPrefix(head, []byte("PK\x03\x04")) || bytes.HasPrefix(head, []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"))
}

// macroNames are the names under which documents keep their macros, in the new format and in the old one.
var macroNames = [][]byte{[]byte("vbaProject.bin"), []byte("_\x00V\x00B\x00A\x00_\x00P\x00R\x00O\x00J\x00E\x00C\x00T\x00")}

// macroFinder looks for them in what is written.
type macroFinder struct {
	found bool
	tail  []byte // of what was written before: a name may be cut in two
}

// Write implements io.Writer.
func (f *macroFinder) Write(b []byte) (int, error) {
	all := append(f.tail, b...)
	for _, name := range macroNames {
		f.found = f.found || bytes.Contains(all, name)
	}
	f.tail = bytes.Clone(all[max(0, len(all)-32):])
	return len(b), nil
}
