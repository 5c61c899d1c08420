package takeout

import (
	"slices"
	"strings"
	"sync"
)

// language holds the folded names of Gmail's system labels in one interface language.
type language struct {
	labels     map[string]Kind
	prefixes   []string // the word for "Category"
	categories []string
}

// newLanguage reads the names for the kinds from Inbox to Category, separated by ";", and the
// names of the categories. "|" separates alternatives.
func newLanguage(labels, categories string) language {
	l := language{labels: map[string]Kind{}, categories: strings.Split(fold(categories), "|")}
	for i, names := range strings.Split(fold(labels), ";") {
		for name := range strings.SplitSeq(names, "|") {
			if k := Inbox + Kind(i); k == Category {
				l.prefixes = append(l.prefixes, name)
			} else {
				l.labels[name] = k
			}
		}
	}
	return l
}

// categoryPunctuation sets off the name of a category, as in `Kategorie "Werbung"`.
const categoryPunctuation = `:："„“”«»「」`

// category reports whether a folded label is one of Gmail's categories. That is certain if the
// category's name is known. Other labels need Gmail's punctuation, which English does not have.
func (l *language) category(label string) (is, certain bool) {
	for _, prefix := range l.prefixes {
		rest, ok := strings.CutPrefix(label, prefix)
		if !ok {
			rest, ok = strings.CutSuffix(label, prefix)
		}
		if !ok {
			continue
		}
		if slices.Contains(l.categories, strings.Trim(rest, " _"+categoryPunctuation)) {
			return true, true
		}
		rest = strings.TrimSpace(rest)
		is = is || prefix != "category" && strings.HasPrefix(label, prefix) && strings.IndexAny(rest, categoryPunctuation) == 0
	}
	return is, false
}

// evidence counts the system labels among folded labels, and reports whether one is a state.
func (l *language) evidence(labels []string) (matches int, state bool) {
	for _, label := range labels {
		if k := l.labels[label]; k != User {
			matches, state = matches+1, state || k.isState()
		}
	}
	return matches, state
}

// english is the index of English, which wins a tie.
const english = 0

// Google does not publish these names, and has changed them over time. Labels.Problems reports the
// signs of a missing name.
var languages = sync.OnceValue(func() []language {
	return []language{
		// English
		newLanguage("inbox;sent|sent mail;drafts|draft;spam;trash|bin;archived;opened;unread;starred;important;chat|chats;category",
			"personal|social|promotions|updates|forums|purchases|travel|bills|finance|reservations|primary"),
		// Vietnamese
		newLanguage("hộp thư đến;đã gửi|thư đã gửi;thư nháp|bản nháp;thư rác|spam;thùng rác;đã lưu trữ|được lưu trữ;đã mở;chưa đọc|thư chưa đọc;có gắn dấu sao|gắn dấu sao|được gắn dấu sao|đã gắn dấu sao|thư gắn dấu sao;quan trọng;trò chuyện;danh mục",
			"cá nhân|xã hội|mạng xã hội|quảng cáo|khuyến mãi|khuyến mại|cập nhật|nội dung cập nhật|thông tin cập nhật|diễn đàn|mua hàng|giao dịch mua|mua sắm|du lịch|hóa đơn|hoá đơn|tài chính|chính"),
		// German
		newLanguage("posteingang;gesendet;entwürfe|entwurf;spam;papierkorb;archiviert;geöffnet;ungelesen;markiert;wichtig;chat;kategorie",
			"persönlich|privat|allgemein|soziale netzwerke|sozial|werbung|benachrichtigungen|neuigkeiten|updates|foren|käufe|einkäufe|reisen|rechnungen|finanzen"),
		// French
		newLanguage("boîte de réception;envoyé|envoyés|messages envoyés|mails envoyés;brouillons|brouillon;spam|pourriel;corbeille;archivés|archivé|messages archivés;ouvert|ouverts;non lus|non lu;suivis|suivi|messages suivis|favoris;important|importants;chat|tchat|clavardage;catégorie",
			"e-mails personnels|personnel|personnels|réseaux sociaux|promotions|notifications|mises à jour|forums|achats|voyages|voyage|factures"),
		// Spanish
		newLanguage("recibidos|bandeja de entrada;enviados|enviado;borradores|borrador;spam;papelera;archivados|archivado;abierto|abiertos;no leídos|no leído|sin leer;destacados|destacado;importante|importantes;chat;categoría",
			"personal|social|promociones|notificaciones|actualizaciones|foros|compras|viajes|facturas"),
		// Portuguese
		newLanguage("caixa de entrada;enviado|enviados|enviadas|e-mails enviados|correio enviado;rascunhos|rascunho;spam;lixeira|lixo|caixote do lixo;arquivada|arquivadas|arquivado|arquivados;aberto|abertos|aberta|abertas;não lidas|não lida|não lidos|não lido;com estrela|marcado com estrela|marcadas com estrela;importante|importantes;chat|bate-papo;categoria",
			"pessoal|social|redes sociais|promoções|atualizações|fóruns|compras|viagens|contas|faturas"),
		// Italian
		newLanguage("posta in arrivo;inviati|inviato|inviata|posta inviata;bozze|bozza;spam;cestino;archiviati|archiviato;aperti|aperto;da leggere|non letti|non letto;speciali;importanti|importante;chat;categoria",
			"personale|personali|social|promozioni|aggiornamenti|forum|acquisti|viaggi|fatture"),
		// Catalan
		newLanguage("safata d'entrada;enviats;esborranys;correu brossa;paperera;arxivats;oberts|obert;no llegits;destacats;importants;xat;categoria",
			"personal|social|promocions|actualitzacions|fòrums|compres|viatges"),
		// Dutch
		newLanguage("inbox|postvak in;verzonden|verzonden berichten;concepten|concept;spam;prullenbak;gearchiveerd;geopend;ongelezen;met ster;belangrijk;chat;categorie",
			"persoonlijk|sociaal|reclame|promoties|updates|forums|aankopen|reizen|facturen"),
		// Swedish
		newLanguage("inkorgen|inkorg;skickat|skickade;utkast;skräppost;papperskorgen|papperskorg;arkiverat|arkiverade|arkiverad;öppnat|öppnade|öppnad;oläst|olästa;stjärnmärkt|stjärnmärkta;viktigt|viktiga;chatt;kategori",
			"personligt|socialt|kampanjer|uppdateringar|forum|köp|resor"),
		// Norwegian
		newLanguage("innboks;sendt;utkast;søppelpost|nettsøppel;papirkurv;arkivert;åpnet;ulest|uleste;stjernemerket;viktig;nettprat;kategori",
			"personlig|sosialt|reklame|oppdateringer|forumer|kjøp|reiser"),
		// Danish
		newLanguage("indbakke;sendt|sendte;kladder;spam;papirkurv;arkiveret;åbnet;ulæst|ulæste;stjernemarkeret|stjernemarkerede;vigtig|vigtigt|vigtige;chat;kategori",
			"personlig|sociale netværk|promoveringer|opdateringer|fora|køb|rejser"),
		// Finnish
		newLanguage("postilaatikko|saapuneet;lähetetyt|lähetetty;luonnokset;roskaposti;roskakori;arkistoitu|arkistoidut;avattu|avatut;lukemattomat|lukematon;tähdellä merkityt;tärkeät|tärkeä;chat;luokka|kategoria",
			"henkilökohtainen|sosiaalinen|tarjoukset|päivitykset|foorumit|ostokset"),
		// Polish
		newLanguage("odebrane;wysłane;wersje robocze;spam;kosz;zarchiwizowane;otwarte;nieprzeczytane;oznaczone gwiazdką;ważne;czat;kategoria",
			"osobiste|społeczności|oferty|powiadomienia|fora|zakupy|podróże"),
		// Czech
		newLanguage("doručená pošta|doručené;odesláno|odeslané|odeslaná pošta;koncepty;spam;koš;archivováno|archivované;otevřeno|otevřené;nepřečteno|nepřečtené;s hvězdičkou;důležité;chat;kategorie",
			"osobní|sociální sítě|promo akce|aktualizace|fóra|nákupy|cestování"),
		// Slovak
		newLanguage("doručené|doručená pošta;odoslané;koncepty;spam;kôš;archivované;otvorené;neprečítané;s hviezdičkou;dôležité;čet;kategória",
			"osobné|siete|reklamy|aktualizácie|fóra|nákupy"),
		// Hungarian
		newLanguage("beérkező levelek;elküldött|elküldve|elküldött levelek;piszkozatok;spam;kuka;archivált|archiválva;megnyitott|megnyitva;olvasatlan;csillagozott;fontos;csevegés;kategória",
			"személyes|közösségi|promóciók|frissítések|fórumok|vásárlások"),
		// Romanian
		newLanguage("mesaje primite;trimise|mesaje trimise;mesaje nefinalizate|ciorne;spam;coș de gunoi;arhivate;deschise|deschis;necitite;cu stea;importante;chat;categoria|categorie",
			"personale|rețele sociale|promoții|actualizări|forumuri|achiziții"),
		// Croatian
		newLanguage("pristigla pošta;poslano;skice;neželjena pošta;otpad;arhivirano;otvoreno;nepročitano;sa zvjezdicom;važno;chat;kategorija",
			"osobno|društvene mreže|promocije|ažuriranja|forumi"),
		// Slovenian
		newLanguage("prejeto;poslano;osnutki;vsiljena pošta;smetnjak;arhivirano;odprto;neprebrano;z zvezdico;pomembno;klepet;kategorija",
			"osebno|družabno|promocije|posodobitve|forumi"),
		// Greek
		newLanguage("εισερχόμενα;απεσταλμένα;πρόχειρα;ανεπιθύμητα;κάδος απορριμμάτων;αρχειοθετημένα;ανοιγμένα;μη αναγνωσμένα;με αστέρι;σημαντικά;συζήτηση;κατηγορία",
			"προσωπικά|κοινωνικά|προσφορές|ενημερώσεις|φόρουμ"),
		// Turkish
		newLanguage("gelen kutusu;gönderildi|gönderilenler|gönderilmiş postalar;taslaklar;spam;çöp kutusu;arşivlendi|arşivlenmiş|arşivlenenler;açıldı|açılmış|açılanlar;okunmadı|okunmamış|okunmayanlar;yıldızlı;önemli;sohbet;kategori",
			"kişisel|sosyal|tanıtımlar|güncellemeler|forumlar"),
		// Russian
		newLanguage("входящие;отправленные;черновики;спам;корзина;в архиве|архивированные|заархивированные;открытые|открыто|прочитанные;непрочитанные|непрочитанное;помеченные;важные|важное;чат;категория",
			"личные|личное|соцсети|промоакции|оповещения|обновления|форумы|покупки|поездки|путешествия"),
		// Ukrainian
		newLanguage("вхідні;надіслані;чернетки;спам;кошик;заархівовані|в архіві;відкриті|відкрито;непрочитані;із зірочкою;важливі|важливо;чат;категорія",
			"особисті|соцмережі|реклама|оновлення|форуми|покупки"),
		// Bulgarian
		newLanguage("входяща поща;изпратени;чернови;спам;кошче;архивирани;отворени;непрочетени;със звезда;важни;чат;категория",
			"лични|социални|промоции|актуализации|форуми"),
		// Japanese
		newLanguage("受信トレイ;送信済み|送信済みメール;下書き;迷惑メール;ゴミ箱;アーカイブ済み;開封済み|既読;未読;スター付き;重要;チャット;カテゴリ",
			"個人|メイン|ソーシャル|プロモーション|新着|フォーラム|購入|旅行|トラベル|請求書"),
		// Korean
		newLanguage("받은편지함;보낸편지함;임시보관함;스팸|스팸함;휴지통;보관됨|보관처리됨;열림|열어봄|열어본 메일;읽지않음|읽지 않음|읽지 않은 메일;별표편지함|별표;중요|중요편지함;채팅;카테고리",
			"개인|소셜|프로모션|업데이트|포럼|구매|여행"),
		// Simplified Chinese
		newLanguage("收件箱;已发送|已发邮件|已发送邮件;草稿;垃圾邮件;已删除邮件|回收站;已归档;已打开;未读;已加星标;重要|重要邮件;聊天;类别",
			"个人|社交|推广|动态|最新动态|论坛|购物|旅行"),
		// Traditional Chinese
		newLanguage("收件匣|收件箱;寄件備份|已傳送|已寄出;草稿;垃圾郵件;垃圾桶;已封存;已開啟;未讀|未讀取;已加星號;重要|重要郵件;即時通訊;類別",
			"個人|社交網路|促銷內容|最新快訊|論壇|購物|旅遊"),
		// Thai
		newLanguage("กล่องจดหมาย;ส่งแล้ว;ร่างจดหมาย;จดหมายขยะ|สแปม;ถังขยะ;เก็บถาวรแล้ว|เก็บถาวร;เปิดแล้ว;ยังไม่อ่าน|ยังไม่ได้อ่าน;ติดดาว|ที่ติดดาว;สำคัญ;แชท;หมวดหมู่",
			"ส่วนตัว|โซเชียล|โปรโมชัน|อัปเดต|ฟอรัม"),
		// Indonesian and Malay
		newLanguage("kotak masuk|peti masuk;terkirim|dihantar;draf;spam;sampah|tong sampah;diarsipkan|diarkibkan;dibuka;belum dibaca;berbintang|dibintangi;penting;chat;kategori",
			"pribadi|peribadi|sosial|promosi|pembaruan|info terbaru|forum|pembelian"),
		// Hindi
		newLanguage("इनबॉक्स;भेजे गए;ड्राफ़्ट;स्पैम;ट्रैश;संग्रहित;खोला गया|खोले गए;नहीं पढ़े गए|अपठित;तारांकित;ज़रूरी|महत्वपूर्ण;चैट;श्रेणी|कैटगरी",
			"निजी|सामाजिक|प्रचार|अपडेट|फ़ोरम"),
		// Arabic
		newLanguage("البريد الوارد;المرسلة|البريد المرسل;المسودات;الرسائل غير المرغوب فيها;المهملات;مؤرشفة|تمت الأرشفة;مفتوحة|تم الفتح;غير مقروءة|غير المقروءة;المميزة بنجمة;مهم|مهمة;دردشة;الفئة|فئة",
			"شخصية|اجتماعية|العروض الترويجية|التحديثات|المنتديات"),
		// Hebrew
		newLanguage("דואר נכנס;נשלח|דואר יוצא;טיוטות;ספאם;אשפה;בארכיון|הועבר לארכיון;נפתח|נפתחו;לא נקרא|לא נקראו;מסומן בכוכב;חשוב;צ'אט;קטגוריה",
			"אישי|רשתות חברתיות|קידומי מכירות|עדכונים|פורומים"),
	}
})
