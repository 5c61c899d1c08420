package remote

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/moving"
)

const (
	exchangeGreeting = "The Microsoft Exchange IMAP4 service is ready."
	stub             = "From: Microsoft Exchange Server 2010\r\nSubject: Retrieval using the IMAP4 protocol failed for the following message:\r\n 81\r\n\r\nSubject: \"Budget\"\r\n"
)

func TestExchangeFoldersWithoutMail(t *testing.T) {
	for name, tc := range map[string]struct {
		greeting string
		folders  map[string][]string
		read     string
		leftOut  []string
	}{
		"English": {exchangeGreeting, map[string][]string{"Calendar": mail("x"), "Calendar/Birthdays": {stub}, "Contacts": nil, "Tasks": {stub}, "Journal": nil,
			"Notes": {"Subject: milk\r\n\r\nx\r\n"}, "Agenda": mail("a"), "Work/Calendar": mail("b"), "Contacts/Customers": mail("c")},
			"Agenda:a Work/Calendar:b Contacts/Customers:c", []string{"Calendar", "Calendar/Birthdays", "Contacts", "Tasks", "Journal", "Notes"}},
		"Vietnamese":        {exchangeGreeting, map[string][]string{"L&Hss-ch": {stub}, "Ghi ch&APo-": nil}, "", []string{"Lịch", "Ghi chú"}},
		"mail in Partnerek": {exchangeGreeting, map[string][]string{"Napt&AOE-r": {stub}, "Partnerek": mail("a")}, "Partnerek:a", []string{"Naptár"}},
		"a single name":     {exchangeGreeting, map[string][]string{"Agenda": mail("a")}, "Agenda:a", nil},
		"mail in Tasks":     {exchangeGreeting, map[string][]string{"Calendar": nil, "Tasks": mail("a")}, "Tasks:a", []string{"Calendar"}},
		"unknown language":  {exchangeGreeting, map[string][]string{"Dagatal": {"Content-Class: urn:content-classes:appointment\r\n\r\nx\r\n"}}, "", []string{"Dagatal"}},
		"behind a proxy":    {"ready", map[string][]string{"Kalender": {stub, stub}}, "", []string{"Kalender"}},
		"another server":    {"Dovecot ready.", map[string][]string{"Calendar": mail("a"), "Contacts": mail("b"), "Notes": {"Subject: x\r\n\r\nc\r\n"}}, "Calendar:a Contacts:b Notes:c", nil},
	} {
		t.Run(name, func(t *testing.T) {
			o := readAll(t, (&mock{greeting: tc.greeting, folders: tc.folders}).start(t))
			o.want(t, tc.read)
			for _, folder := range tc.leftOut {
				if !o.noted(folder, "not mail") {
					t.Errorf("%s is not named in %+v", folder, o.problems)
				}
			}
		})
	}
}

func TestExchangeStubsAreReported(t *testing.T) {
	translated := "From: Microsoft Exchange Server\r\nSubject: =?utf-8?Q?Fehler_beim_Abrufen_mit_IMAP4?=\r\n\r\nx\r\n"
	question := "Received: by x\r\nFrom: an@x\r\nSubject: Retrieval using the IMAP4 protocol failed?\r\n\r\nwhy\r\n"
	cfg := (&mock{greeting: exchangeGreeting, folders: map[string][]string{"INBOX": {stub, question, translated}, "Damaged": {stub}}}).start(t)
	failed := []string{"Damaged, UID 1", "INBOX, UID 1", "INBOX, UID 3"}
	readAll(t, cfg).want(t, "INBOX:why", failed...)
	cfg.DryRun = true
	readAll(t, cfg).want(t, "", failed...)
}

func TestGmailViews(t *testing.T) {
	m := &mock{caps: "X-GM-EXT-1",
		folders: map[string][]string{"INBOX": mail("a"), "Private": mail("p"), "[Google Mail]/Alle": mail("a b p"), "[Google Mail]/Markiert": mail("a b"), "[Google Mail]/Wichtig": mail("b")},
		attrs:   map[string]string{"[Google Mail]/Alle": `\All`, "[Google Mail]/Markiert": `\Flagged`, "[Google Mail]/Wichtig": `\Important`}}
	m.fault = func(_, command, reply string) string {
		if strings.Contains(command, "X-GM-LABELS") {
			return strings.Replace(reply, "UID 3)", `X-GM-LABELS ("\\Important" Private) UID 3)`, 1)
		}
		return reply
	}
	cfg := m.start(t)
	o := readAll(t, cfg, "Private")
	if o.want(t, "INBOX:a Alle:b"); !o.noted("[Google Mail]/Markiert", "view") || m.count("Private") > 0 {
		t.Errorf("problems %+v, %d commands for the excluded folder", o.problems, m.count("Private"))
	}

	m.mu.Lock()
	delete(m.folders, "[Google Mail]/Alle")
	m.mu.Unlock()
	o = readAll(t, cfg)
	if o.want(t, "INBOX:a Private:p Markiert:b"); !o.noted("All Mail", "Show in IMAP") {
		t.Errorf("problems %+v", o.problems)
	}
}

func TestFolderExcludedByItsDestinationIsNotOpened(t *testing.T) {
	m := &mock{greeting: exchangeGreeting, folders: map[string][]string{"Junk Email": mail("a")}}
	s, err := Open(t.Context(), m.start(t))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.SetExcluded(func(f moving.Folder) bool { return f.Name == "Junk" })
	if _, _, err := s.Folders(t.Context()); err != nil || m.count("Junk") > 0 {
		t.Errorf("%v, %d commands for the excluded folder", err, m.count("Junk"))
	}
}

func TestCourierPrefixWithoutNamespace(t *testing.T) {
	m := &mock{folders: map[string][]string{"INBOX": mail("a"), "INBOX.Lists.R&D": mail("b")},
		fault: func(_, _, reply string) string { return strings.ReplaceAll(reply, `"/"`, `"."`) }}
	readAll(t, m.start(t)).want(t, "INBOX:a Lists/R&D:b")
}

// servePOP3 serves messages whose unique-ids are "id-" and their bodies. The first login fails.
func servePOP3(t *testing.T, messages []string) *POP3 {
	locked := make(chan bool, 1)
	locked <- true
	reply := func(line string) string {
		text, n := "+OK\r\n", 0
		switch verb, _, _ := strings.Cut(line, " "); verb {
		case "USER":
			return text
		case "PASS":
			select {
			case <-locked:
				return "-ERR [IN-USE] locked\r\n"
			default:
				return text
			}
		case "CAPA":
			text += "PIPELINING\r\n"
		case "LIST", "UIDL":
			for i, m := range messages {
				text += fmt.Sprintf("%d %v\r\n", i+1, map[string]any{"LIST": len(m), "UIDL": "id-" + strings.TrimSpace(m[strings.Index(m, "\r\n\r\n"):])}[verb])
			}
		case "TOP":
			_, _ = fmt.Sscanf(line, "TOP %d 0", &n)
			text += "Status: RO\r\n" + messages[n-1][:strings.Index(messages[n-1], "\r\n\r\n")+4]
		default:
			t.Errorf("%q could change the maildrop", line)
		}
		return text + ".\r\n"
	}
	return &POP3{Security: None, Address: listen(t, func() (string, func(string) string, func()) { return "+OK\r\n", reply, func() {} })}
}

func TestPOP3UIDLsAreMatched(t *testing.T) {
	// b and c have the same size and are swapped, and POP3 does not have the message "new".
	cfg := (&mock{folders: map[string][]string{"INBOX": mail("first b c new second"), "Old": mail("b")}}).start(t)
	const read = "INBOX:first INBOX:b INBOX:c INBOX:new INBOX:second Old:b"
	if o := readAll(t, cfg); !o.noted("INBOX", "leave on server") {
		t.Errorf("no warning without POP3: %+v", o.problems)
	}

	cfg.POP3 = servePOP3(t, mail("first c b second"))
	o := readAll(t, cfg)
	if o.want(t, read); !o.noted("INBOX", "1 messages were not found") {
		t.Errorf("problems: %+v", o.problems)
	}
	for name, want := range map[string]string{"INBOX:first": "id-first", "INBOX:b": "id-b", "INBOX:c": "id-c", "INBOX:second": "id-second", "INBOX:new": "", "Old:b": ""} {
		if got := o.items[name].UIDL; got != want {
			t.Errorf("%s has the UIDL %q, want %q", name, got, want)
		}
	}

	cfg.POP3.Address = listen(t, func() (string, func(string) string, func()) { return "-ERR disabled\r\n" + hangUp, nil, func() {} })
	o = readAll(t, cfg)
	if o.want(t, read); !o.noted("INBOX", "disabled") {
		t.Errorf("problems: %+v", o.problems)
	}
	cfg.POP3.Required = true
	readAll(t, cfg).want(t, "Old:b", "INBOX")
}
