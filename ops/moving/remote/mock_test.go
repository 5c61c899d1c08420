package remote

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/imap"
)

// hangUp at the end of a reply closes the connection.
const hangUp = "\x00"

// listen answers each line with the result of the function that session returns.
func listen(t *testing.T, session func() (greeting string, reply func(line string) string, end func())) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	t.Cleanup(func() { _ = l.Close(); wg.Wait() })
	wg.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() {
				defer conn.Close()
				text, reply, end := session()
				defer end()
				for lines := bufio.NewScanner(conn); ; text = reply(lines.Text()) {
					text, last := strings.CutSuffix(text, hangUp)
					if _, err := io.WriteString(conn, text); err != nil || last || !lines.Scan() {
						return
					}
				}
			})
		}
	})
	return l.Addr().String()
}

// mock is an IMAP server that can misbehave. UIDs count from 1, and "" is an expunged message.
type mock struct {
	greeting, caps string
	folders        map[string][]string
	attrs          map[string]string
	maxSessions    int
	// fault may change the reply to a command, in which "$ " stands for the tag. It holds mu.
	fault func(folder, command, reply string) string

	mu       sync.Mutex
	commands []string
	sessions int
}

func (m *mock) start(t *testing.T) Config {
	address := listen(t, func() (string, func(string) string, func()) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.sessions++
		excess, folder := m.maxSessions > 0 && m.sessions > m.maxSessions, ""
		reply := func(line string) string {
			m.mu.Lock()
			defer m.mu.Unlock()
			tag, command, _ := strings.Cut(line, " ")
			m.commands = append(m.commands, command)
			text := m.reply(&folder, command)
			if excess && strings.HasPrefix(command, "LOGIN") {
				text = "$ NO [ALERT] Too many simultaneous connections. (Failure)\r\n"
			}
			if m.fault != nil {
				text = m.fault(folder, command, text)
			}
			return strings.ReplaceAll(text, "$ ", tag+" ")
		}
		return "* OK " + m.greeting + "\r\n", reply, func() { m.mu.Lock(); m.sessions--; m.mu.Unlock() }
	})
	return Config{Address: address, Security: None, User: "an", Password: "secret", firstPause: time.Millisecond}
}

func (m *mock) uids(folder string) (uids []int) {
	for i, text := range m.folders[folder] {
		if text != "" {
			uids = append(uids, i+1)
		}
	}
	return uids
}

func (m *mock) reply(folder *string, command string) (text string) {
	verb, rest, _ := strings.Cut(strings.TrimPrefix(command, "UID "), " ")
	name := strings.Trim(strings.TrimSuffix(rest, " (MESSAGES)"), `"`)
	switch verb {
	case "CAPABILITY":
		text = "* CAPABILITY IMAP4rev1 SASL-IR " + m.caps + "\r\n"
	case "LIST":
		for _, name := range slices.Sorted(maps.Keys(m.folders)) {
			text += fmt.Sprintf("* LIST (%s) \"/\" \"%s\"\r\n", m.attrs[name], name)
		}
	case "STATUS":
		text = fmt.Sprintf("* STATUS %q (MESSAGES %d)\r\n", name, len(m.uids(name)))
	case "EXAMINE":
		*folder = name
		text = fmt.Sprintf("* FLAGS (\\Seen a]b)\r\n* OK [PERMANENTFLAGS (a]b \\*)] x\r\n* %d EXISTS\r\n* OK [UIDVALIDITY 7]\r\n", len(m.uids(name)))
	case "SEARCH":
		text = "* SEARCH " + strings.Trim(fmt.Sprint(m.uids(*folder)), "[]") + " \r\n"
	case "FETCH":
		for _, uid := range m.uids(*folder) {
			if asksFor(command, uid) {
				text += fetchResponse(uid, m.folders[*folder][uid-1], rest)
			}
		}
	}
	return text + "$ OK done\r\n"
}

func asksFor(command string, uid int) bool {
	rest, ok := strings.CutPrefix(command, "UID FETCH ")
	if !ok {
		return false
	}
	set, _ := imap.ParseNumSet(strings.Fields(rest)[0])
	return slices.ContainsFunc(set.Ranges, func(r imap.Range) bool { return int(r.First) <= uid && (r.Last == 0 || uid <= int(r.Last)) })
}

// fetchResponse sends the UID last, as Exchange does.
func fetchResponse(uid int, message, items string) string {
	text := fmt.Sprintf("* %d FETCH (", uid)
	header, _, _ := strings.Cut(message, "\r\n\r\n")
	for item, data := range map[string]string{
		"FLAGS":        `FLAGS (\Seen [Gmail]x)`,
		"INTERNALDATE": `INTERNALDATE " 1-Feb-2020 10:00:00 +0700"`,
		"RFC822.SIZE":  "RFC822.SIZE " + strconv.Itoa(len(message)),
		"PEEK[]":       fmt.Sprintf("BODY[] {%d}\r\n%s", len(message), message),
		"PEEK[HEADER":  fmt.Sprintf("BODY[HEADER.FIELDS (Message-ID)] {%d}\r\n%s\r\n\r\n", len(header)+4, header),
	} {
		if strings.Contains(items, item) {
			text += data + " "
		}
	}
	return text + fmt.Sprintf("UID %d)\r\n", uid)
}

// count returns how many commands matched a pattern.
func (m *mock) count(pattern string) (n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, command := range m.commands {
		if regexp.MustCompile(pattern).MatchString(command) {
			n++
		}
	}
	return n
}

// mail returns a delivered message for each name.
func mail(names string) (messages []string) {
	for name := range strings.FieldsSeq(names) {
		messages = append(messages, fmt.Sprintf("Received: by x\r\nMessage-ID: <%s@x>\r\n\r\n%s\r\n", name, name))
	}
	return messages
}

// outcome is what a source has delivered.
type outcome struct {
	mu       sync.Mutex
	items    map[string]*moving.Item // by "folder:body"
	read     []string
	problems []moving.Problem
}

// readAll reads the folders concurrently, as an import does, and leaves out the excluded ones.
func readAll(t *testing.T, cfg Config, excluded ...string) *outcome {
	t.Helper()
	s, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.SetExcluded(func(f moving.Folder) bool { return slices.Contains(excluded, f.Name) })
	folders, problems, err := s.Folders(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	o := &outcome{items: map[string]*moving.Item{}, problems: problems}
	var wg sync.WaitGroup
	for _, f := range slices.DeleteFunc(folders, s.excluded) {
		wg.Go(func() {
			err := s.Items(t.Context(), f, func(items []*moving.Item) error {
				for _, it := range items {
					if it.Problem != "" {
						o.add(f, it, nil)
					}
				}
				if cfg.DryRun {
					return nil
				}
				return s.Contents(t.Context(), f, items, func(it *moving.Item, r io.Reader) error { o.add(f, it, r); return nil })
			})
			if _, ok := err.(*moving.FolderError); ok {
				o.add(f, &moving.Item{Where: f.Name, Problem: err.Error()}, nil)
			} else if err != nil {
				t.Errorf("%s ends the import: %v", f.Name, err)
			}
		})
	}
	wg.Wait()
	o.problems = append(o.problems, s.Review()...)
	return o
}

func (o *outcome) add(f moving.Folder, it *moving.Item, r io.Reader) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if it.Problem+it.Doubt != "" {
		o.problems = append(o.problems, moving.Problem{Where: it.Where, Reason: it.Problem + it.Doubt, Note: it.Note})
	}
	if r != nil {
		text, _ := io.ReadAll(r)
		_, body, _ := strings.Cut(string(text), "\r\n\r\n")
		name := f.Name + ":" + strings.TrimSpace(body)
		o.read, o.items[name] = append(o.read, name), it
	}
}

// want compares the messages that were read, and the places of the problems other than notes.
func (o *outcome) want(t *testing.T, read string, failed ...string) {
	t.Helper()
	var got []string
	for _, p := range o.problems {
		if !p.Note {
			got = append(got, p.Where)
		}
	}
	slices.Sort(got)
	if slices.Sort(o.read); !slices.Equal(o.read, slices.Sorted(strings.FieldsSeq(read))) || !slices.Equal(got, failed) {
		t.Errorf("read %.80q with the problems %+v; want %q and problems at %q", o.read, o.problems, read, failed)
	}
}

// noted reports whether there is a note about a place that contains text.
func (o *outcome) noted(where, text string) bool {
	return slices.ContainsFunc(o.problems, func(p moving.Problem) bool { return p.Note && p.Where == where && strings.Contains(p.Reason, text) })
}
