package specialuse

import (
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Of returns the special use, such as `\Sent`, that a folder's name implies, or "" if it implies none.
func Of(name string) string { return useByName[strings.ToLower(norm.NFC.String(name))] }

// useNames lists the names that mail clients and servers give the standard folders, in lower case.
var useNames = map[string][]string{
	`\Archive`: {"archive", "archives", "archiv", "lưu trữ", "archivo", "archivio", "archief", "archiwum", "архив"},
	`\Drafts`: {"drafts", "draft", "entwürfe", "thư nháp", "bản nháp", "brouillons", "borradores", "bozze", "concepten", "rascunhos", "kopie robocze", "wersje robocze",
		"черновики", "草稿", "草稿箱", "下書き"},
	`\Junk`: {"junk", "junk email", "junk e-mail", "junk mail", "spam", "bulk mail", "spamverdacht", "thư rác", "courrier indésirable", "indésirables", "pourriel", "correo no deseado",
		"posta indesiderata", "ongewenste e-mail", "lixo eletrônico", "wiadomości-śmieci", "спам", "нежелательная почта", "垃圾邮件", "迷惑メール"},
	`\Sent`: {"sent", "sent items", "sent messages", "sent mail", "sent-mail", "gesendet", "gesendete elemente", "gesendete objekte", "gesendete nachrichten", "thư đã gửi", "đã gửi",
		"mục đã gửi", "éléments envoyés", "messages envoyés", "envoyés", "enviados", "elementos enviados", "posta inviata", "inviata", "verzonden", "verzonden items", "itens enviados",
		"wysłane", "elementy wysłane", "отправленные", "已发送", "已发送邮件", "送信済み", "送信済みアイテム"},
	`\Trash`: {"trash", "deleted items", "deleted messages", "deleted", "papierkorb", "gelöschte elemente", "gelöschte objekte", "thùng rác", "mục đã xóa", "thư đã xóa", "corbeille",
		"éléments supprimés", "papelera", "elementos eliminados", "cestino", "posta eliminata", "prullenbak", "verwijderde items", "lixeira", "itens excluídos", "kosz", "elementy usunięte",
		"удаленные", "корзина", "已删除", "已删除邮件", "ゴミ箱"},
}

var useByName = func() map[string]string {
	m := map[string]string{}
	for use, names := range useNames {
		for _, n := range names {
			m[norm.NFC.String(n)] = use
		}
	}
	return m
}()
