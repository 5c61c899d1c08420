package access

import (
	"context"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/store/storepb"
)

// Event is something that the owner of an account must hear of, in case somebody else did it.
type Event byte

// The events. Their numbers are keys of memos.
const (
	PasswordChanged Event = iota
	ProgramAdded
	FactorAdded
	FactorRemoved
	RecoveryCodeUsed
	CodesGuessed
)

var subjects = [...]struct{ en, vi string }{
	PasswordChanged:  {"Your password was changed", "Mật khẩu của bạn đã được đổi"},
	ProgramAdded:     {"An app password or a token was made", "Đã tạo một mật khẩu ứng dụng hoặc mã truy cập"},
	FactorAdded:      {"A second factor was added", "Đã thêm một cách xác minh hai bước"},
	FactorRemoved:    {"A second factor was removed", "Đã gỡ một cách xác minh hai bước"},
	RecoveryCodeUsed: {"Somebody logged in with a recovery code", "Có người đã đăng nhập bằng mã khôi phục"},
	CodesGuessed:     {"Somebody gave your password and many wrong codes", "Có người nhập đúng mật khẩu của bạn nhưng sai mã xác minh nhiều lần"},
}

const (
	bodyEN = "%s.\nAccount: %s\n\nIf you did this or asked for it, all is well. If not, open Settings > Security on the mail page, change your password, " +
		"remove what you do not know, and tell your administrator.\n"
	bodyVI = "%s.\nTài khoản: %s\n\nNếu chính bạn đã làm hoặc yêu cầu việc này thì bạn không cần làm gì thêm. Nếu không, hãy mở Cài đặt > Bảo mật trên trang thư, " +
		"đổi mật khẩu, gỡ những mục bạn không nhận ra và báo cho quản trị viên.\n"
)

// Letter says it in the language "vi", or else in English.
func (e Event) Letter(language, address string) (subject, body string) {
	subject, body = subjects[e].en, bodyEN
	if language == "vi" {
		subject, body = subjects[e].vi, bodyVI
	}
	return subject, fmt.Sprintf(body, subject, address)
}

// Memo goes with the letter, and refuses a second one of the kind within a minute: no quota bounds these letters.
func (e Event) Memo(l Login) *storepb.MemoChange {
	return &storepb.MemoChange{Account: uint64(l.Account), Kind: "web-told", Key: []byte{byte(e)}, IfRevision: new(uint64), KeepMs: uint64(time.Minute.Milliseconds())}
}

// Telling makes a change and tells the owner. Both go on when the client hangs up, or an intruder could have the one without the other.
func (k *Keeper) Telling(ctx context.Context, l Login, e Event, change func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancel()
	err := change(k.onBehalfOf(ctx, l))
	if err == nil {
		k.cfg.Tell(ctx, l, e)
	}
	return err
}
