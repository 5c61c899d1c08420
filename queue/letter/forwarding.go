package letter

import (
	"fmt"

	"github.com/quorumail/quorumail/queue/dsn"
)

// Forwarding is the text that tells users where their mail may go from now on. It is the first thing that a thief sets up, and outlasts the password.
func Forwarding(addresses []string) func(dsn.Language) (subject, body string) {
	var list []byte
	for _, a := range addresses {
		list = fmt.Appendf(list, "    %.320q\n", a)
	}
	return func(l dsn.Language) (string, string) {
		if l == dsn.Vietnamese {
			return "Thư của bạn có thể được chuyển tiếp", "Cài đặt chuyển tiếp hoặc một bộ lọc của bạn vừa được thay đổi. Từ nay thư có thể được gửi đến:\n\n" +
				string(list) + "\nNếu bạn không yêu cầu việc này, hãy đổi mật khẩu, xóa địa chỉ đó khỏi phần chuyển tiếp và bộ lọc, rồi báo cho quản trị viên.\n"
		}
		return "Your mail may be forwarded", "Your forwarding or one of your filters was just changed. From now on, mail may be sent on to:\n\n" +
			string(list) + "\nIf you did not ask for this, change your password, remove the address from your forwarding and filters, and tell your administrator.\n"
	}
}
