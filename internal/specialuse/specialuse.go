package specialuse

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Of returns the special use, such as `\Sent`, that a folder's name implies, or "" if it implies none.
func Of(name string) string { return useByName[strings.ToLower(norm.NFC.String(name))] }

// useNames lists the names that mail clients and servers give the standard folders, in lower case.
var useNames = map[string][]string{
	`\Archive`: {
		"archive", "archives", "archiv", "lưu trữ", "archivo", "archivio", "archief", "archiwum",
		"архив", "kho lưu trữ", "arquivo morto", "arkiv", "arkisto", "アーカイブ", "存档", "封存",
	},
	`\Drafts`: {
		"drafts", "draft", "entwürfe", "thư nháp", "bản nháp", "brouillons", "borradores",
		"bozze", "concepten", "rascunhos", "kopie robocze", "wersje robocze", "черновики", "草稿",
		"草稿箱", "下書き", "bản thảo", "esborranys", "utkast", "kladder", "luonnokset", "koncepty",
		"piszkozatok", "ciorne", "taslaklar", "чернетки", "πρόχειρα", "임시 보관함", "임시보관함",
		"ร่างจดหมาย", "แบบร่าง", "draf", "المسودات", "טיוטות",
	},
	`\Junk`: {
		"junk", "junk email", "junk e-mail", "junk-e-mail", "junk mail", "spam", "bulk mail",
		"spamverdacht", "thư rác", "email rác", "courrier indésirable", "indésirables",
		"pourriel", "correo no deseado", "posta indesiderata", "ongewenste e-mail",
		"lixo eletrônico", "wiadomości-śmieci", "спам", "нежелательная почта", "垃圾邮件", "迷惑メール",
		"correu brossa", "skräppost", "søppelpost", "uønsket mail", "roskaposti",
		"nevyžádaná pošta", "levélszemét", "gereksiz e-posta", "垃圾郵件", "정크 메일", "스팸함",
		"จดหมายขยะ", "อีเมลขยะ", "email sampah",
	},
	`\Sent`: {
		"sent", "sent items", "sent messages", "sent mail", "sent-mail", "gesendet",
		"gesendete elemente", "gesendete objekte", "gesendete nachrichten", "thư đã gửi",
		"đã gửi", "mục đã gửi", "các mục đã gửi", "éléments envoyés", "messages envoyés",
		"envoyés", "enviados", "elementos enviados", "posta inviata", "inviata", "verzonden",
		"verzonden items", "verzonden berichten", "itens enviados", "e-mails enviados", "wysłane",
		"elementy wysłane", "отправленные", "已发送", "已发送邮件", "已发邮件", "送信済み", "送信済みアイテム", "送信済みメール",
		"送信済みトレイ", "enviats", "skickat", "skickade", "sendt", "sendte elementer", "sendt post",
		"lähetetyt", "odeslaná pošta", "odoslané", "elküldött elemek", "elküldött levelek",
		"mesaje trimise", "gönderilmiş öğeler", "gönderilmiş postalar", "надіслані",
		"απεσταλμένα", "寄件備份", "보낸 편지함", "보낸편지함", "ส่งแล้ว", "รายการที่ถูกส่ง", "item terkirim",
		"surat terkirim", "البريد المرسل", "العناصر المرسلة", "פריטים שנשלחו",
	},
	`\Trash`: {
		"trash", "deleted items", "deleted messages", "deleted", "papierkorb",
		"gelöschte elemente", "gelöschte objekte", "thùng rác", "mục đã xóa", "các mục đã xóa",
		"mục đã xoá", "thư đã xóa", "thư đã xoá", "corbeille", "éléments supprimés", "papelera",
		"elementos eliminados", "cestino", "posta eliminata", "prullenbak", "verwijderde items",
		"lixeira", "itens excluídos", "itens eliminados", "kosz", "elementy usunięte",
		"удаленные", "удалённые", "корзина", "已删除", "已删除邮件", "ゴミ箱", "ごみ箱", "削除済みアイテム", "paperera",
		"papperskorgen", "borttaget", "papirkurv", "slettede elementer", "slettet post",
		"roskakori", "poistetut", "koš", "odstraněná pošta", "kuka", "törölt elemek",
		"coș de gunoi", "çöp kutusu", "silinmiş öğeler", "кошик", "刪除的郵件", "垃圾桶", "지운 편지함", "휴지통",
		"ถังขยะ", "item terhapus", "المهملات", "العناصر المحذوفة", "פריטים שנמחקו",
	},
}

// IsInbox reports whether a mail client uses the name for the inbox.
func IsInbox(name string) bool {
	return slices.Contains(inboxNames, strings.ToLower(norm.NFC.String(name)))
}

var inboxNames = []string{
	"inbox", "posteingang", "hộp thư đến", "boîte de réception", "courrier entrant",
	"bandeja de entrada", "posta in arrivo", "postvak in", "caixa de entrada",
	"skrzynka odbiorcza", "входящие", "收件箱", "受信トレイ", "recibidos", "a receber",
	"safata d'entrada", "inkorg", "inkorgen", "innboks", "indbakke", "saapuneet", "odebrane",
	"doručená pošta", "beérkezett üzenetek", "beérkező levelek", "mesaje primite",
	"gelen kutusu", "вхідні", "εισερχόμενα", "收件匣", "받은 편지함", "받은편지함", "กล่องจดหมายเข้า",
	"กล่องขาเข้า", "kotak masuk", "البريد الوارد", "علبة الوارد", "דואר נכנס",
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
