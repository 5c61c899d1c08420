package i18n

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestArgumentsAreFormattedByTheirVerbs(t *testing.T) {
	m := New("x.y", "%[2]q is 100%% of %.3[1]s", "abcdef", "name")
	raw, _ := json.Marshal(m)
	if want := `{"code":"x.y","args":[{"text":"abc"},{"text":"\"name\""}],"text":"\"name\" is 100% of abc"}`; string(raw) != want {
		t.Errorf("got %s, want %s", raw, want)
	}
	if m.In("vi") != m.Text || m.In("fr") != m.Text {
		t.Error("a message without a translation is not shown in English")
	}
}

func TestTranslationDoesNotDependOnTheEnglish(t *testing.T) {
	m := New("state.domain-exists", "any wording of %s", "{1}.example")
	if got := m.In("vi"); got != "Tên miền {1}.example đã tồn tại" {
		t.Errorf("got %q", got)
	}
}

func TestErrorKeepsItsClassOutOfItsText(t *testing.T) {
	class, cause := errors.New("conflict"), errors.New("connection refused")
	err := fmt.Errorf("add: %w", Errorf(class, "state.domain-exists", "domain %w exists", cause))
	if !errors.Is(err, class) || !errors.Is(err, cause) || err.Error() != "add: domain connection refused exists" {
		t.Errorf("got %v", err)
	}
	if m := FromError(err); m.Text != err.Error() || m.In("vi") != "Tên miền kết nối bị từ chối đã tồn tại" {
		t.Errorf("got %q, %q", m.Text, m.In("vi"))
	}
}

func TestGeneralMessageKeepsItsContext(t *testing.T) {
	if got := FromError(errors.New("open /backup: permission denied")).In("vi"); got != "open /backup: không có quyền truy cập" {
		t.Errorf("got %q", got)
	}
}

func TestRecognize(t *testing.T) {
	for _, c := range []struct{ stored, english, vietnamese string }{
		{"domain a.example already exists", "domain a.example already exists", "Tên miền a.example đã tồn tại"},
		{"the domain a.example exists", "the domain a.example exists", "Tên miền a.example đã tồn tại"},
		{"its sender took it back", "cancelled by the sender", "Người gửi đã hủy gửi thư"},
		{"dial tcp 192.0.2.1:25: connection refused", "dial tcp 192.0.2.1:25: connection refused", "dial tcp 192.0.2.1:25: kết nối bị từ chối"},
		{"550 User unknown", "550 User unknown", "550 User unknown"},
		{"450 4.7.1 Try later: connection refused", "450 4.7.1 Try later: connection refused", "450 4.7.1 Try later: connection refused"},
		{"mx: 550 No: its sender took it back", "mx: 550 No: its sender took it back", "mx: 550 No: its sender took it back"},
		{"held by rule r1", "held by rule r1", "đã giữ lại theo quy tắc r1"},
		{"", "", ""},
	} {
		if m := Recognize(c.stored); m.In(English) != c.english || m.In("vi") != c.vietnamese {
			t.Errorf("%q: got %q and %q", c.stored, m.In(English), m.In("vi"))
		}
	}
}

func TestRecognizeBoundsItsWork(t *testing.T) {
	raw, _ := json.Marshal(Recognize(strings.Repeat("the domain ", 100) + "x" + strings.Repeat(" exists", 100)))
	if n := strings.Count(string(raw), `"code"`); n == 0 || n > maxAttempts {
		t.Errorf("%d nested messages, want 1 to %d", n, maxAttempts)
	}
}

func TestPluralAndJoin(t *testing.T) {
	days := func(n int) Message { return Plural("x.days", n, "%d day", "%d days") }
	if got := Join(", ", days(1), Message{}, days(2)).In("vi"); got != "1 day, 2 days" {
		t.Errorf("got %q", got)
	}
}

func TestMatch(t *testing.T) {
	for tag, want := range map[string]string{"vi-VN": "vi true", " EN": "en true", "fr": "en false", "": "en false"} {
		if language, ok := Match(tag); fmt.Sprintf("%s %v", language, ok) != want {
			t.Errorf("Match(%q) = %s, %v", tag, language, ok)
		}
	}
}
