package remote

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/emersion/go-imap/v2"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/imapclient"
	"github.com/quorumail/quorumail/protocol/mime"
)

var exchangeHost = lazy.Regexp(`(?i)(^|\.)(office365\.(com|us)|outlook\.(com|cn)|outlook\.office\.com)\.?:\d+$`)

// isExchange reports whether the server is Microsoft Exchange, whose greeting can be customised.
func isExchange(conn *connection, address string) bool {
	return strings.Contains(strings.ToLower(conn.Greeting), "microsoft exchange") || exchangeHost().MatchString(address) ||
		slices.ContainsFunc([]string{"CLIENTACCESSRULES", "BACKENDAUTHENTICATE", "XPROXY3"}, conn.Has)
}

// exchangeKinds names the columns of exchangeFolders.
var exchangeKinds = [...]string{"calendar", "contacts", "tasks", "notes", "journal"}

// exchangeFolders lists the names of Exchange's default folders that hold no mail, one row for each
// language. IMAP has no attribute for them. Alternatives are separated by "|".
var exchangeFolders = [][len(exchangeKinds)]string{
	{"calendar", "contacts|suggested contacts", "tasks", "notes", "journal"},
	{"lịch", "liên hệ|danh bạ|liên lạc", "nhiệm vụ|tác vụ", "ghi chú", "nhật ký|nhật kí"},
	{"kalender", "kontakte|vorgeschlagene kontakte", "aufgaben", "notizen", "journal"},
	{"calendrier", "contacts|contacts suggérés", "tâches", "notes", "journal"},
	{"calendario", "contactos|contactos sugeridos", "tareas", "notas", "diario"},
	{"calendario", "contatti|contatti suggeriti", "attività", "note", "diario"},
	{"calendário", "contatos|contactos", "tarefas", "anotações|notas", "diário"},
	{"calendari", "contactes", "tasques", "notes", "diari"},
	{"agenda", "contactpersonen", "taken", "notities", "logboek"},
	{"kalender", "kontakter", "uppgifter", "anteckningar", "journal"},
	{"kalender", "kontakter|kontaktpersoner", "opgaver", "noter", "journal"},
	{"kalender", "kontakter", "oppgaver", "notater", "logg"},
	{"kalenteri", "yhteystiedot", "tehtävät", "muistiinpanot|muistilaput", "päivyri"},
	{"kalender", "kontaktid", "tööülesanded|ülesanded", "märkmed", "päevik"},
	{"kalendārs", "kontaktpersonas", "uzdevumi", "piezīmes", "žurnāls"},
	{"kalendorius", "kontaktai", "užduotys", "pastabos", "žurnalas"},
	{"kalendarz", "kontakty", "zadania", "notatki", "dziennik"},
	{"kalendář", "kontakty", "úkoly", "poznámky", "deník"},
	{"kalendár", "kontakty", "úlohy", "poznámky", "denník"},
	{"koledar", "stiki", "opravila", "zapiski|opombe", "dnevnik"},
	{"kalendar", "kontakti", "zadaci", "bilješke|beleške", "dnevnik"},
	{"naptár", "névjegyalbum|névjegyek|partnerek", "feladatok", "feljegyzések|jegyzetek", "napló"},
	{"calendar", "persoane de contact", "activități|activităţi", "note", "jurnal"},
	{"takvim", "kişiler", "görevler", "notlar", "günlük"},
	{"ημερολόγιο", "επαφές", "εργασίες", "σημειώσεις", "χρονικό"},
	{"календарь", "контакты", "задачи", "заметки", "дневник|журнал"},
	{"календар", "контакти", "завдання", "нотатки", "журнал|щоденник"},
	{"календар", "контакти", "задачи", "бележки", "дневник"},
	{"לוח שנה", "אנשי קשר", "משימות", "פתקים", "יומן"},
	{"التقويم", "جهات الاتصال", "المهام", "الملاحظات|ملاحظات", "دفتر اليومية"},
	{"ปฏิทิน", "ที่ติดต่อ", "งาน", "บันทึกย่อ", "บันทึกประจำวัน"},
	{"kalender", "kontak", "tugas", "catatan", "jurnal"},
	{"kalendar", "kenalan", "tugas", "nota", "jurnal"},
	{"日历", "联系人", "任务", "便笺|便签", "日记"},
	{"行事曆", "連絡人", "工作", "記事", "日誌"},
	{"予定表", "連絡先", "タスク|仕事", "メモ", "ジャーナル|履歴"},
	{"일정", "연락처", "작업", "메모", "업무 일지|저널"},
}

// certainNames are the calendar and contact folders whose names exchangelib also lists. Any other
// name in exchangeFolders could be a user's mail folder, so its messages are sampled first.
var certainNames = []string{
	"calendar", "kalender", "calendario", "calendrier", "agenda", "календарь", "日历",
	"contacts", "kontaktpersoner", "kontakte", "contactos", "contactpersonen", "контакты", "kontakter", "联系人",
}

func foldName(name string) string { return strings.ToLower(norm.NFC.String(name)) }

// exchangeNamesIn returns the kinds of the default folders, by folded name, in the language that
// matches most folders. In an English mailbox, "Agenda" is an ordinary folder.
func exchangeNamesIn(folders []*imap.ListData) map[string]string {
	listed := map[string]bool{}
	for _, x := range folders {
		listed[foldName(x.Mailbox)] = true
	}
	var best map[string]string
	for _, language := range exchangeFolders {
		found := map[string]string{}
		for column, alternatives := range language {
			names := strings.Split(alternatives, "|")
			if i := slices.IndexFunc(names, func(name string) bool { return listed[foldName(name)] }); i >= 0 {
				found[foldName(names[i])] = exchangeKinds[column]
			}
		}
		if len(found) > len(best) {
			best = found
		}
	}
	return best
}

// exchangeKind returns the kind of default folder that has this folded name in any language, or "".
func exchangeKind(name string) string {
	for _, language := range exchangeFolders {
		for column, alternatives := range language {
			if slices.Contains(strings.Split(alternatives, "|"), name) {
				return exchangeKinds[column]
			}
		}
	}
	return ""
}

// contentClasses maps the Content-Class field of Exchange's items to their kind.
var contentClasses = map[string]string{"appointment": "calendar", "person": "contacts", "group": "contacts", "task": "tasks", "note": "notes", "activity": "journal"}

func contentKind(h mime.Header) string {
	return contentClasses[strings.TrimPrefix(strings.ToLower(strings.TrimSpace(h.Get("Content-Class"))), "urn:content-classes:")]
}

// sampleSize is the number of headers that are read to decide whether a folder holds mail.
const sampleSize = 20

// nonMailKind returns the kind of an Exchange folder that holds no mail, or "" for a mail folder.
// names is the result of exchangeNamesIn.
func (s *Source) nonMailKind(ctx context.Context, r *reader, f moving.Folder, names map[string]string) (string, error) {
	top, _, nested := strings.Cut(foldName(f.Name), "/")
	kind := exchangeKind(top)
	byName := s.exchange && names[top] != ""
	switch {
	case kind == "" && (!s.exchange || f.Use != "" || top == "inbox"):
		return "", nil
	case byName && !nested && slices.Contains(certainNames, top) && (len(names) > 1 || top == kind):
		// No sample is taken, because accepted invitations look like mail. One translated name
		// alone does not prove the mailbox's language.
		return kind, nil
	}
	sample, err := r.sample(ctx, kind != "")
	if isFatal(err) {
		return "", err
	}
	class, uniform := "", err == nil && len(sample) > 0
	for _, h := range sample {
		if own := contentKind(h); own != "" {
			class = own
		} else if !isStub(h) {
			uniform = false
			byName = byName && h.Get("Received") == "" // a user can move mail into any folder
		}
	}
	switch {
	case byName && err == nil || uniform && kind != "":
		return kind, nil
	case uniform:
		return class, nil // "" if there are only stubs, which may stand for damaged mail
	}
	return "", nil
}

// sample returns the headers of messages from all parts of the folder. Unless the folder is
// suspect, it stops at once if the first message has no Content-Class of interest.
func (r *reader) sample(ctx context.Context, suspect bool) (headers []mime.Header, err error) {
	uids, _, err := r.uids(ctx)
	if err != nil || len(uids) == 0 {
		return nil, err
	}
	var chosen []uint32
	for i, n := 0, min(sampleSize, len(uids)); i < n; i++ {
		chosen = append(chosen, uids[i*(len(uids)-1)/max(1, n-1)])
	}
	collect := func(_ uint32, h mime.Header) { headers = append(headers, h) }
	if err := r.headers(ctx, chosen[:1], collect); err != nil || !suspect && (len(headers) == 0 || contentKind(headers[0]) == "") {
		return nil, err
	}
	err = r.headers(ctx, chosen[1:], collect)
	return headers, err
}

const stubProblem = `Exchange cannot convert this item, and returned its "Retrieval using the IMAP4 protocol failed" notice instead`

// isStub reports whether a header is that of the notice that Exchange returns in place of an item
// that it cannot convert to MIME. The notice is translated, but its sender is not.
func isStub(h mime.Header) bool {
	from, subject := strings.ToLower(mime.DecodeHeader(h.Get("From"))), strings.ToLower(mime.DecodeHeader(h.Get("Subject")))
	english := strings.HasPrefix(strings.Join(strings.Fields(subject), " "), "retrieval using the imap4 protocol failed")
	fromExchange, delivered := strings.Contains(from, "microsoft exchange"), h.Get("Received") != ""
	return english && (fromExchange || !delivered && h.Get("Message-ID") == "") || fromExchange && !delivered && strings.Contains(subject, "imap4")
}

// stubDetails returns the line of a stub that names the original subject, to help find the item.
func stubDetails(m imapclient.Message) string {
	text, _ := io.ReadAll(io.NewSectionReader(m.Body, 0, 8<<10)) // the details are optional
	_, body, _ := strings.Cut(string(text), "\r\n\r\n")
	for line := range strings.Lines(body) {
		if strings.HasPrefix(line, "Subject:") {
			return " (" + plaintext.Truncate(strings.TrimSpace(line), 200) + ")"
		}
	}
	return ""
}
