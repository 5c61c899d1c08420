package takeout

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/store"
)

func TestSplit(t *testing.T) {
	for value, want := range map[string][]string{
		`Inbox, Opened,,`:                                  {"Inbox", "Opened"},
		`"Smith, John",Inbox`:                              {"Smith, John", "Inbox"},
		`"The ""big"", old one","a \"b\", c",Sent`:         {`The "big", old one`, `a "b", c`, "Sent"},
		`24" monitors,"Best" of,Sent`:                      {`24" monitors`, `"Best" of`, "Sent"},
		`"C:\",Sent`:                                       {`C:\`, "Sent"},
		`=?UTF-8?Q?Ouvert,"a,_=C3=A9"?= =?UTF-8?Q?,Spam?=`: {"Ouvert", "a, é", "Spam"},
		`Inbox,=?UTF-8?Q?H=C3=A0,_Hu=E1=BA=BF?=`:           {"Inbox", "Hà, Huế"},
	} {
		if diff := cmp.Diff(want, Split(value)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", value, diff)
		}
	}
}

func interpret(given map[string]Kind, values ...string) (*Labels, []string) {
	var messages [][]string
	for _, v := range values {
		messages = append(messages, Split(v))
	}
	l := New(messages, given)
	var out []string
	for _, labels := range messages {
		m := l.Of(labels)
		var words []string
		for _, f := range m.Folders {
			words = append(words, f.Name)
		}
		if !m.Flags.Has(store.FlagSeen) {
			words = append(words, "unread")
		}
		if m.Flags.Has(store.FlagFlagged) {
			words = append(words, "flagged")
		}
		out = append(out, strings.Join(append(words, m.Keywords...), "|"))
	}
	return l, out
}

func TestLabels(t *testing.T) {
	for name, file := range map[string][][2]string{
		"English": {
			{"Inbox,Unread,Starred,Important,Category Purchases", "INBOX|unread|flagged"},
			{"Opened,Wichtig,Papierkorb,Deleted Items", "Wichtig|Papierkorb|Deleted Items"},
			{"Opened,Category Managers,Category: A", "Category Managers|Category: A"},
			{"Posteingang", "Posteingang"},
			{"Archived,Opened,IMAP_$Forwarded", "Archive|$Forwarded"},
			{"Opened,IMAP_ migration,[Imap]/Sent,Sent", "IMAP_ migration|Sent"},
		},
		"German":      {{`Posteingang,Ungelesen,"Kategorie ""Werbung"""`, "INBOX|unread"}, {"Geöffnet,Kategorien", "Kategorien"}, {"Gesendet,Papierkorb,Arbeit", "Trash"}},
		"French":      {{"Messages archivés,Ouvert,Catégorie\u00a0: E-mails personnels", "Archive"}, {"Envoyé", "Sent"}},
		"Vietnamese":  {{"Hộp thư đến,Chưa đọc,Danh mục Cập nhật", "INBOX|unread"}, {"Đã mở,Danh mục vật tư", "Danh mục vật tư"}},
		"Japanese":    {{"受信トレイ,未読,スター付き", "INBOX|unread|flagged"}, {"迷惑メール", "Junk"}},
		"two exports": {{"Inbox,Opened", "INBOX"}, {"Sent,Opened", "Sent"}, {"Odebrane,Nieprzeczytane", "INBOX|unread"}},
	} {
		var values, want []string
		for _, m := range file {
			values, want = append(values, m[0]), append(want, m[1])
		}
		l, got := interpret(nil, values...)
		if diff := cmp.Diff(want, got); diff != "" || len(l.Problems()) > 0 {
			t.Errorf("%s has problems %v (-want +got):\n%s", name, l.Problems(), diff)
		}
	}
}

func TestUnknownLanguageIsDoubtful(t *testing.T) {
	const labels = "Kikasha,Haijasomwa"
	if l, _ := interpret(nil, labels); len(l.Problems()) != 1 || !l.Problems()[0].Doubtful {
		t.Errorf("problems are %v", l.Problems())
	}
	if l, got := interpret(map[string]Kind{"kikasha": Inbox, "Haijasomwa": Unread}, labels); len(l.Problems()) > 0 || got[0] != "INBOX|unread" {
		t.Errorf("with the names given: %v, problems %v", got, l.Problems())
	}
	if l, _ := interpret(nil, slices.Repeat([]string{"Odebrane,Przeczytane"}, 10)...); len(l.Problems()) != 1 {
		t.Errorf("with an unknown word for Opened, problems are %v", l.Problems())
	}
}

func TestUnknownWordForUnreadIsNoted(t *testing.T) {
	l, _ := interpret(nil, "Recibidos,Abierto,Clientes", "Recibidos,Sin abrir,Clientes")
	if p := l.Problems(); len(p) != 1 || !strings.Contains(p[0].Reason, `["Sin abrir"]`) {
		t.Errorf("problems are %v", p)
	}
}

func FuzzLabels(f *testing.F) {
	f.Add(`Inbox,"a,""b""",=?UTF-8?Q?c,d?=`)
	f.Fuzz(func(t *testing.T, value string) {
		labels := Split(value)
		folders := New([][]string{labels}, nil).Of(labels).Folders
		if len(folders) == 0 || slices.ContainsFunc(folders, func(f Folder) bool { return f.Name == "" }) {
			t.Fatalf("folders are %v", folders)
		}
	})
}
