package folders

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/ops/moving/internal/takeout"
)

// GmailLabels gives the meaning of labels in a Google Takeout that are not recognized correctly.
type GmailLabels struct {
	kinds map[string]takeout.Kind
}

// ParseGmailLabels reads rules of the form NAME=MEANING. The meaning is the English name of a
// system label, or "Folder" for a user's own label.
func ParseGmailLabels(rules []string) (*GmailLabels, error) {
	g := &GmailLabels{kinds: map[string]takeout.Kind{}}
	for _, rule := range rules {
		name, meaning, _ := lastCut(rule, "=")
		kind, ok := takeout.KindOf(meaning)
		if strings.TrimSpace(name) == "" || !ok && !strings.EqualFold(strings.TrimSpace(meaning), "Folder") {
			return nil, fmt.Errorf("%q: use NAME=MEANING, where MEANING is Inbox, Sent, Drafts, Spam, Trash, "+
				"Archived, Opened, Unread, Starred, Important, Chat, Category or Folder", rule)
		}
		g.kinds[name] = kind
	}
	return g, nil
}

func (g *GmailLabels) given() map[string]takeout.Kind {
	if g == nil {
		return nil
	}
	return g.kinds
}

// allMailNames are the names of Gmail's All Mail folder, in lower case.
var allMailNames = []string{
	"all mail", "tất cả thư", "alle nachrichten", "tous les messages", "todos", "todo el correo", "todos os e-mails",
	"todo o correio", "tutti i messaggi", "alle e-mail", "alle berichten", "all e-post", "alla mail", "alle mails",
	"kaikki viestit", "wszystkie", "všechny zprávy", "összes levél", "toate mesajele", "tüm postalar", "вся почта",
	"уся пошта", "すべてのメール", "전체보관함", "所有邮件", "全部郵件", "จดหมายทั้งหมด", "semua email",
}

// isGmailView reports whether a folder below "[Gmail]" only repeats messages of other folders.
func isGmailView(name string) bool {
	return slices.Contains(allMailNames, strings.ToLower(norm.NFC.String(name))) || takeout.IsView(name)
}
