package queue

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Reasons stay in the queue and in traces across an upgrade, so both wordings must be translated.
func TestStoredReasonsAreTranslated(t *testing.T) {
	late := moment{tickMs: uint64((5 * 24 * time.Hour).Milliseconds())}
	expired := decide(Policy{}.filled(), late, "an@here.test", &storepb.QueueEntry{},
		Outcome{Result: store.AttemptDeferred, Reason: "greeting: timed out waiting for a reply"})
	for _, tc := range []struct{ current, former, want string }{
		{expired.Reason, "given up after 5 days; the last attempt: greeting: no answer in time",
			"Đã ngừng thử sau 5 ngày. Lỗi gần nhất: greeting: hết thời gian chờ phản hồi"},
		{"the mailbox is full (still failing after 3 hours)", "the mailbox is full, for 3 hours by now",
			"Hộp thư đã đầy (vẫn lỗi sau 3 giờ)"},
		{"DNS lookup failed for the MX hosts of far.test", "The DNS does not answer for the mail exchangers of far.test",
			"Không tra cứu được DNS cho các máy chủ MX của far.test"},
		{"attachment: a.jpg is a Windows executable", "attachment: a.jpg is a program for Windows",
			"tệp đính kèm: a.jpg là chương trình chạy trên Windows"},
		{"own, line 2: no auto-reply: the message is spam", "own, line 2: no vacation notice: it is spam",
			"own, dòng 2: không gửi trả lời tự động vì đây là thư rác"},
		{"not forwarded to x@far.test: blocked by policy rule r1", "not forwarded to x@far.test: blocked by the site's policy, rule r1",
			"không chuyển tiếp đến x@far.test: bị chặn theo quy tắc r1"},
	} {
		for _, text := range []string{tc.current, tc.former} {
			if got := i18n.Recognize(text).In("vi"); got != tc.want {
				t.Errorf("%q is translated as %q, want %q", text, got, tc.want)
			}
		}
	}
}
