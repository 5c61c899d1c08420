package letter

import (
	"fmt"

	"github.com/quorumail/quorumail/queue/dsn"
)

// maxListBytes is the length at which the list of addresses ends. A script can name thousands.
const maxListBytes = 1000

// Forwarding is the text that tells users where their mail may go from now on. It is the first thing that a thief sets up, and outlasts the password.
func Forwarding(addresses []string) func(dsn.Language) (subject, body string) {
	var list []byte
	for len(addresses) > 0 && len(list) < maxListBytes {
		list, addresses = fmt.Appendf(list, "    %.320q\n", addresses[0]), addresses[1:]
	}
	listed := func(more string) string {
		if len(addresses) == 0 {
			return string(list)
		}
		return string(list) + fmt.Sprintf(more, len(addresses))
	}
	return func(l dsn.Language) (string, string) {
		if l == dsn.Vietnamese {
			return "Thư của bạn có thể được chuyển tiếp", "Cài đặt chuyển tiếp hoặc một bộ lọc của bạn vừa được thay đổi. Từ nay thư có thể được gửi đến:\n\n" +
				listed("    và %d địa chỉ khác: hãy kiểm tra tất cả bộ lọc của bạn.\n") + "\nNếu bạn không yêu cầu việc này, hãy đổi mật khẩu, xóa địa chỉ đó khỏi phần chuyển tiếp và bộ lọc, rồi báo cho quản trị viên.\n"
		}
		return "Your mail may be forwarded", "Your forwarding or one of your filters was just changed. From now on, mail may be sent on to:\n\n" +
			listed("    and %d more: check all of your filters.\n") + "\nIf you did not ask for this, change your password, remove the address from your forwarding and filters, and tell your administrator.\n"
	}
}
