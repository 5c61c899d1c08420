package mime

import (
	"strings"
	"testing"
)

func TestAnchoredPatterns(t *testing.T) {
	for _, c := range []struct {
		pattern, text string
		start, whole  bool
	}{
		{"hoa", "Tài khoản", false, false},
		{"hoa", "khoản Hóa đơn", true, true},
		{"don", "đồng", true, false},
		{"hoá", "khóa", false, false},
		{"hoá", "(hóa)", true, true},
		{"đồ", "đồng", true, false},
		{"báo gia", "thông báo giá", true, true},
		{"báo gia", "báo giảm", true, false},
		{"mai", "an@gmail.com", false, false},
		{"mai", "tran.mai@x.test", true, true},
		{"@gmail.com", "an@gmail.com", true, true},
		{"gia", "bao_gia.pdf", true, true},
		{"2026", "HD2026", true, true},
		{"026", "HD2026", false, false},
		{"会議", "明日の会議室", true, true},
		{"ประชุม", "การประชุมใหญ่", true, true},
	} {
		for anchor, want := range map[Anchor]bool{Anywhere: true, WordStart: c.start, WholeWords: c.whole} {
			p := NewAnchoredPattern(c.pattern, anchor)
			if p.In(c.text) != want || p.InFolded(FoldCase(c.text)) != want {
				t.Errorf("%q with anchor %d in %q: want %v", c.pattern, anchor, c.text, want)
			}
			// The matcher's pieces end at every place of the text once.
			for padding := 2*foldChunk - 30; padding <= 2*foldChunk+10; padding++ {
				m := NewMatcher(p)
				m.Write([]byte(strings.Repeat(" ", padding) + c.text + strings.Repeat(" ", padding%2*foldChunk)))
				if m.Matched() != want {
					t.Fatalf("%q with anchor %d in %q after %d bytes: want %v", c.pattern, anchor, c.text, padding, want)
				}
			}
		}
	}
}
