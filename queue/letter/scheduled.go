package letter

import (
	"context"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// AnnounceScheduledHold tells the recipients that a scheduled message did not leave, because its
// sender has lost the right to send it.
func (s *Sender) AnnounceScheduledHold(ctx context.Context, view func() *state.View, to []state.Recipient, m *storepb.QueueMessage) error {
	due := time.UnixMilli(m.ReleaseUnixMs).In(s.Now().Location()).Format("2006-01-02 15:04 -0700")
	text := func(l dsn.Language) (string, string) {
		if l == dsn.Vietnamese {
			return "Thư hẹn giờ chưa được gửi", fmt.Sprintf("Thư từ %q, hẹn gửi lúc %s, chưa được gửi. Vào lúc đó tài khoản gửi thư hoặc tên miền của nó "+
				"đang bị tạm khóa, tài khoản đã bị xóa, hoặc không còn quyền gửi bằng địa chỉ này.\n\n"+
				"Thư đang được giữ lại trong hàng đợi với mã %s. Quản trị viên có thể xem lý do, rồi cho gửi hoặc xóa thư.\n", m.EnvelopeFrom, due, m.QueueId)
		}
		return "A scheduled message was not sent", fmt.Sprintf("A message from %q that was scheduled for %s was not sent. At that time the sending account "+
			"or its domain was suspended, or the account was removed or no longer allowed to send as this address.\n\n"+
			"The message is held in the queue with the ID %s. An administrator can see the reason, and release or delete it.\n", m.EnvelopeFrom, due, m.QueueId)
	}
	return s.sendLimited(ctx, view, topic{kind: "scheduled-held", account: m.Account, subject: m.QueueId}, Letter{To: to, Text: text})
}
