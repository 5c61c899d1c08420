package bench

import (
	"encoding/base64"
	"fmt"
	"math"
	"strings"
	"unicode"
	"unicode/utf8"
)

// language is the vocabulary of generated text. The most frequent words are real. The rare ones
// are built from syllables, so that a search index sees as many different words as in real mail.
type language struct {
	tag               string
	greeting, closing string
	people            []string
	common            []string // the most frequent first
	onsets, rhymes    []string
	joiner            string // between the syllables of a word
	quotedTenths      int    // size of the text in quoted-printable, in tenths of its size in UTF-8
}

var english = &language{
	tag: "en", greeting: "Hello,", closing: "Kind regards,", quotedTenths: 11,
	people: strings.Split("Alice Morgan,Ben Carter,Clara Jensen,David Okafor,Emma Rossi,Frank Weber,Grace Lin,Henry Patel", ","),
	common: strings.Fields(`the to and of a in for you is that we on with this it be are as have will at from
		our by or not if can your an all has was but they would about which been there more when also any so
		were their should after before these other some than into only could each over please meeting report
		project team week time order customer invoice attached review schedule update number delivery date
		contract office question change plan information service month work next new need send know make take
		find check confirm discuss agree receive include provide follow prepare sign approve expect today
		tomorrow morning afternoon Monday Tuesday Wednesday Thursday Friday budget quarter figures draft version
		document comments details address shipment warehouse supplier quantity amount total product sample
		quality manager department training policy request issue result process system support design proposal
		agenda minutes deadline estimate summary current previous final available possible necessary additional
		annual monthly technical financial local several further already still again however because between
		during without within according regarding forward thanks help call visit travel room floor building`),
	onsets: strings.Fields("b c d f g h l m n p r s t v w br cl con de ex gr in pl pre pro re sh st th tr"),
	rhymes: strings.Fields("a e i o al an ar at ed el en er es et ic ing ion is it ive ly ment on or ous um ure y"),
}

var vietnamese = &language{
	tag: "vi", greeting: "Kính gửi anh chị,", closing: "Trân trọng,", quotedTenths: 20, joiner: " ",
	people: strings.Split("Nguyễn Văn An,Trần Thị Bình,Lê Minh Châu,Phạm Quốc Dũng,Hoàng Thu Hà,Vũ Đức Khoa,Đặng Ngọc Lan", ","),
	common: strings.Split("và,của,các,có,là,được,cho,trong,với,không,đã,này,để,anh,chị,em,sẽ,về,theo,một,những,khi,"+
		"từ,đến,tại,như,cần,gửi,ngày,tháng,năm,tuần,sau,trước,nếu,thì,cũng,đang,vào,lại,công ty,chúng tôi,vui lòng,"+
		"báo cáo,hợp đồng,khách hàng,hóa đơn,cuộc họp,dự án,kế hoạch,thông tin,thời gian,đính kèm,xác nhận,kiểm tra,"+
		"cảm ơn,nội dung,yêu cầu,thực hiện,hoàn thành,đơn hàng,giao hàng,sản phẩm,dịch vụ,số lượng,chất lượng,"+
		"nhân viên,giám đốc,phòng ban,kế toán,nhân sự,kinh doanh,tài liệu,hồ sơ,quy định,quyết định,thông báo,"+
		"đề nghị,phê duyệt,bổ sung,điều chỉnh,cập nhật,kết quả,tiến độ,ngân sách,chi phí,doanh thu,đối tác,"+
		"nhà cung cấp,văn phòng,chi nhánh,Hà Nội,Đà Nẵng,hôm nay,ngày mai,buổi sáng,buổi chiều,thứ hai,thứ sáu,"+
		"liên hệ,hỗ trợ,trao đổi,ý kiến,phản hồi,chuẩn bị,tham gia,đào tạo,hệ thống,quản lý,kỹ thuật,tổng hợp", ","),
	onsets: strings.Fields("b c ch d đ h kh l m n ng nh ph r s t th tr v x"),
	rhymes: strings.Fields(`a à á ả ạ ai ài ại an àn án ản ang àng áng anh ành ao ào áo ăm ắc ặt ân ần ấn ập ất âu ầu
		ấy o ò ó ọc ong òng ô ố ộ ôi ồi ối ông ồng ộng ơ ở ới ời ợp u ù ục ung ùng uân uất uyên uyển ư ữ ực ưa ước ương ường ượng`),
}

// vocabularySize is the number of words in each language.
const vocabularySize = 30000

func (c *composer) pick(from []string) string { return from[c.IntN(len(from))] }

// word returns a word with a frequency that falls with its rank, as in Zipf's law.
func (c *composer) word() string {
	l := c.lang
	rank := int(math.Pow(vocabularySize, math.Pow(c.Float64(), 1.3))) - 1
	if rank < len(l.common) {
		return l.common[rank]
	}
	h := uint64(rank) * 0x9e3779b97f4a7c15 >> 8
	syllables := make([]string, 2+h%4/3)
	for i := range syllables {
		syllables[i] = l.onsets[h>>2&0xff%uint64(len(l.onsets))] + l.rhymes[h>>10&0xff%uint64(len(l.rhymes))]
		h >>= 16
	}
	return strings.Join(syllables, l.joiner)
}

// sentence returns so many words, capitalized and without a full stop.
func (c *composer) sentence(words int) string {
	var b strings.Builder
	first := c.word()
	r, n := utf8.DecodeRuneInString(first)
	b.WriteString(string(unicode.ToUpper(r)) + first[n:])
	for range words - 1 {
		switch c.IntN(50) {
		case 0:
			fmt.Fprintf(&b, " %d", c.IntN(100000))
		case 1, 2, 3:
			b.WriteString(", " + c.word())
		default:
			b.WriteString(" " + c.word())
		}
	}
	return b.String()
}

// paragraphs returns text of about size bytes.
func (c *composer) paragraphs(size int) (all []string) {
	for size > 0 {
		var sentences []string
		for n := 1 + c.IntN(4); n > 0 && size > 0; n-- {
			s := c.sentence(5+c.IntN(16)) + "."
			sentences, size = append(sentences, s), size-len(s)-1
		}
		all = append(all, strings.Join(sentences, " "))
	}
	return all
}

func (c *composer) plainText(paragraphs []string) string {
	return fmt.Sprintf("%s\n\n%s\n\n%s\n%s\n", c.lang.greeting, strings.Join(paragraphs, "\n\n"), c.lang.closing, c.author)
}

// html returns the paragraphs in a table, with enough layout and links for about size bytes.
func (c *composer) html(paragraphs []string, size int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "<!DOCTYPE html>\n<html lang=%q><head><meta charset=\"UTF-8\"></head>\n<body><p>%s</p>\n<table width=\"600\">\n",
		c.lang.tag, c.lang.greeting)
	for i, p := range paragraphs {
		fmt.Fprintf(&b, "<tr><td><p style=\"margin:0 0 %dpx\">%s</p></td></tr>\n", 8+c.IntN(8), p)
		for b.Len()+300 < size*(i+1)/len(paragraphs) {
			c.writeLayoutRow(&b)
		}
	}
	fmt.Fprintf(&b, "</table>\n<p>%s<br>%s</p></body></html>\n", c.lang.closing, c.author)
	return b.String()
}

func (c *composer) writeLayoutRow(b *strings.Builder) {
	fmt.Fprintf(b, `<tr><td class="col-%d" align="left" valign="top" style="padding:%dpx %dpx;border-top:1px solid #%06x;`+
		`font-family:Helvetica,Arial,sans-serif;font-size:%dpx;line-height:1.5;color:#333333;mso-line-height-rule:exactly">`,
		c.IntN(12), 4*c.IntN(6), 4*c.IntN(8), 0xcccccc+0x111111*c.IntN(3), 12+c.IntN(6))
	if c.percent(30) {
		fmt.Fprintf(b, `<a href="https://www.%s/news/%s?utm_source=email" target="_blank" style="text-decoration:none">%s</a>`,
			c.domain, base64.RawURLEncoding.EncodeToString(c.randomBytes(48)), c.word())
	} else {
		b.WriteString("&nbsp;")
	}
	b.WriteString("</td></tr>\n")
}
