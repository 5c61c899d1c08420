package textfile

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/lazy"
)

// Vietnamese has few possible syllables, so a word that was decoded with the wrong character set is
// rarely one of them. These are the grades of a decoded word.
const (
	notSyllable = iota
	anySyllable
	commonSyllable
)

// syllableForm matches a lower-case syllable without its tone: an onset, and then an open rhyme or
// a vowel with a final consonant.
var syllableForm = lazy.Regexp(`^(?:ngh?|[cgknpt]h|tr|gi|qu|[bcdđghklmnprstvx])?` +
	`(?:a[iouy]?|â[uy]|eo?|êu?|i[au]?|iêu|oa[ioy]?|oeo?|[oôơ]i?|u[aêiơ]?|uây|uôi|uy[au]?|ư[aiu]?|ươ[iu]|y|yêu|` +
	`(?:[aăâeêioôơuưy]|[iy]ê|o[aăeo]|u[âêôy]|uyê|ươ)(?:ch|ng|nh|[cmnpt]))$`)

// commonSyllables are those of frequent names and column headings. They decide between two
// readings of a short text that are both possible, such as "Lê" and "Lờ".
var commonSyllables = strings.Fields(`
	nguyễn trần lê phạm hoàng huỳnh vũ võ đặng bùi đỗ hồ ngô dương lý đinh đào đoàn trịnh trương
	lâm lương lưu tạ hà tô vương phùng tăng châu đàm triệu quách thái kiều lại chử mạc tôn văn thị
	ánh ân bách bảo bắc bằng bích bình cẩm cảnh chí chiến chính công cúc cương cường diễm diệp diệu
	dũng duyên đại đăng đạt điệp đình định đông đồng đức hải hạnh hảo hằng hậu hiền hiển hiệp hiếu
	hòa hoà hoài hoàn hồng huấn huệ hùng huyền hưng hương hường hữu khải khánh khiêm khôi khuê kiên
	kiệt kỳ lệ liên liễu lĩnh lộc lợi luân luận lực mạnh mỹ ngân nghĩa nghị ngọc nguyên nguyệt nhàn
	nhân nhật như ninh phát phú phúc phụng phước phương phượng quân quốc quý quyên quyết quỳnh sáng
	sơn sỹ sương tài tâm tân tấn thạch thành thảo thắm thắng thế thiện thịnh thọ thông thơ thuận
	thúy thuý thùy thuỳ thủy thuỷ thụy thư thương tiên tiến tín tình toàn trà trâm trí trọng trúc
	trường tú tuấn tuệ tùng tuyên tuyến tuyền tuyết tường uyên vân việt viết vĩnh vượng xuân yến
	họ và tên mật khẩu địa chỉ khoản lượng phòng kế toán trạng`)

// grade rates a decoded word.
func grade(word string) int {
	if !hasRegularCase(word) {
		return notSyllable
	}
	word = norm.NFC.String(strings.ToLower(word))
	if slices.Contains(commonSyllables, word) {
		return commonSyllable
	}
	var tones []rune
	bare := norm.NFC.String(strings.Map(func(r rune) rune {
		if strings.ContainsRune("\u0300\u0301\u0303\u0309\u0323", r) {
			tones = append(tones, r)
			return -1
		}
		return r
	}, norm.NFD.String(word)))
	if len(tones) > 1 || !syllableForm().MatchString(bare) || strings.ContainsFunc(word, unicode.IsMark) {
		return notSyllable
	}
	// A syllable that ends in a stop has the acute or the dot below.
	if strings.ContainsAny(bare[len(bare)-1:], "cpt") || strings.HasSuffix(bare, "ch") {
		if len(tones) == 0 || tones[0] != '\u0301' && tones[0] != '\u0323' {
			return notSyllable
		}
	}
	return anySyllable
}

// hasRegularCase reports whether a word is in lower case, in upper case, or capitalized.
func hasRegularCase(word string) bool {
	for i, r := range word {
		if i > 0 && unicode.IsUpper(r) {
			return word == strings.ToUpper(word)
		}
	}
	return true
}
