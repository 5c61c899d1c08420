package filter

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/protocol/mime"
)

func TestAccentsInKeywords(t *testing.T) {
	for _, tt := range []struct {
		pattern, finds, not string // texts are divided by "|"
	}{
		{"hoa don", "Hóa đơn|HOÁ ĐƠN|hoa don|Hỏa đồn", "hoadon|hoa donna|xhoa don|Hòa đồng"},
		{"bán", "Bán nhà|BÁN|ban|cần bán", "bạn|bàn|bản|bánh|băn"},
		{"hóa đơn", "Hóa đơn|hoá đơn|HOA DON|hoa đơn|hóa don|gửi hóa  đơn.", "hòa đơn|Hòa đồng|hóa đồn|hóa, đơn"},
		{"hoá đơn", "hóa đơn|hoá đơn", "hoà đơn"},
		{"thuỷ", "thủy|Thuỷ|thuy", "thúy|thùy"},
		{"đen", "đen|ĐEN", "den|đèn|đến"},
		{"màu đen", "màu đen|mau den|mau đen", "màu den|màu đến"},
		{`"hóa đơn"`, "Hóa đơn|HOÁ ĐƠN", "hoa don|hoa đơn|hóa don|hóa đơna"},
		{`"ban giám đốc"`, "Ban Giám đốc", "bàn giám đốc|ban giam doc"},
		{`"hoa don"`, "hóa đơn|hoa don", "hoa donna"},
		{"trúng*", "trúng|trúngx|TRUNGX", "xtrúng|trứng"},
		{"*thưởng", "xthưởng|thưởng", "thưởngx"},
		{"*hưởn*", "thưởng|thuong", "thướng"},
		{"hoá*đơn", "hóa nhiều đơn|hoa một đơn", "hòa nhiều đơn"},
		{"invoice", "invoice2026.pdf|my_invoice", "invoices"},
		{"100", "100k|a100", "1000"},
		{".exe", "report.exe|a.EXE.zip", "x.exercise"},
		{"東京", "東京都", "京東"},
		{"й", "й|и", "ё"},
	} {
		k, err := parseKeyword(tt.pattern, false)
		if err != nil {
			t.Fatal(err)
		}
		for want, texts := range map[bool]string{true: tt.finds, false: tt.not} {
			for text := range strings.SplitSeq(texts, "|") {
				for _, form := range []norm.Form{norm.NFC, norm.NFD} {
					if text := form.String(text); scanned([]keyword{k}, "ban", text, rand.New(rand.NewPCG(1, 1)))[0] != want {
						t.Errorf("%s in %q: %v", tt.pattern, text, !want)
					}
				}
			}
		}
		decomposed, err := parseKeyword(norm.NFD.String(tt.pattern), false)
		if err != nil || !reflect.DeepEqual(decomposed, k) {
			t.Errorf("%s decomposed is %+v, %v", tt.pattern, decomposed, err)
		}
	}
}

// The walk goes letter by letter, and relies on each being one without its accents.
func TestLettersWithoutAccentsAreOne(t *testing.T) {
	last := clustertest.Sized(0x1FFFF, unicode.MaxRune, unicode.MaxRune) // no letter beyond the first two planes has a case
	for r := range last + 1 {
		for _, folded := range mime.FoldCase(string(r)) {
			if plain := mime.PlainLetter(folded); utf8.RuneCountInString(plain) > 1 {
				t.Errorf("%U becomes %U and %q", r, folded, plain)
			}
		}
	}
}

func TestGapsOfAStar(t *testing.T) {
	k, err := parseKeyword("đầu*cuối", false)
	if err != nil {
		t.Fatal(err)
	}
	for n, want := range map[int]bool{0: true, 1: true, MaxGap: true, MaxGap + 1: false} {
		text := "dau" + strings.Repeat("é", n) + "CUỐI"
		if got := scanned([]keyword{k}, "", text, rand.New(rand.NewPCG(1, 1)))[0]; got != want {
			t.Errorf("%d characters between: %v", n, got)
		}
	}
}

// Wherever a text is cut into pieces, what stands across the cut is found.
func TestKeywordsAcrossPieces(t *testing.T) {
	k, err := parseKeyword(`"tiền thưởng"`, false)
	if err != nil {
		t.Fatal(err)
	}
	for _, filler := range []string{"x ", "\u1ea1", "漢字 ", "e\u0301"} {
		for shift := range 40 {
			before := strings.Repeat(filler, (2*foldChunk-20)/len(filler))
			text := before + strings.Repeat(" ", 1+shift) + "Tiê\u0300n\r\n\tthưởng."
			if !scanned([]keyword{k}, "", text, rand.New(rand.NewPCG(uint64(shift), 1)))[0] {
				t.Errorf("not found behind %q and %d blanks", filler, shift)
			}
		}
	}
}

// The property of FuzzKeyword for texts in which matches, and what is nearly one, are frequent.
func TestKeywordsAgreeWithANaiveSearch(t *testing.T) {
	seed := rand.Uint64()
	r := rand.New(rand.NewPCG(seed, 0))
	random := func(n int, alphabet ...string) string {
		var b strings.Builder
		for range 1 + r.IntN(n) {
			b.WriteString(alphabet[r.IntN(len(alphabet))])
		}
		return b.String()
	}
	found, rounds := 0, clustertest.Sized(200, 800, 800)
	for range rounds {
		var keywords []keyword
		for range 10 {
			p := random(5, "a", "á", "b", "đ", "a", "b", "*", " ", ".", "1")
			if r.IntN(2) == 0 {
				p = `"` + p + `"`
			}
			if k, err := parseKeyword(p, false); err == nil {
				keywords = append(keywords, k)
			}
		}
		text := random(150, "a", "A\u0301", "ạ", "B", "d", "Đ", " ", "\r\n", ".", "1", strings.Repeat("-", 30))
		got := scanned(keywords, "ab", text, r)
		for i, k := range keywords {
			want := naively(t, k, text)
			if got[i] != want {
				t.Fatalf("seed %d: %+v in %q: %v, naively %v", seed, k, text, got[i], want)
			}
			if want {
				found++
			}
		}
	}
	if found < rounds/2 {
		t.Errorf("seed %d: only %d matches, which tells little", seed, found)
	}
}
