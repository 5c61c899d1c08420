// Package headertest generates message headers for tests and benchmarks of sorting.
package headertest

import (
	"fmt"
	"math/rand/v2"
	"mime"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"
)

var (
	words = strings.Fields(`hóa đơn báo giá hợp đồng tháng kế hoạch họp Đức thanh toán dự án khách hàng nhân sự tuyển dụng
		invoice report meeting order Quote budget review schedule Straße école İstanbul Ǆ ﬁnal Привет 会议 😀`)
	families = strings.Fields("Nguyễn Trần Lê Phạm Hoàng Đặng Đỗ Vũ Smith de Müller O'Brien")
	given    = strings.Fields("An Ánh Ân Bình Dũng Đức Hà Hương Linh Minh Ngọc Thảo anna Zoë")
)

func pick(r *rand.Rand, list ...string) string { return list[r.IntN(len(list))] }

// encode writes a text as one of the common mail clients would.
func encode(r *rand.Rand, text string) string {
	switch r.IntN(4) {
	case 0:
		return text
	case 1:
		return strings.ReplaceAll(mime.QEncoding.Encode("utf-8", text), "?= =?", "?=\r\n =?")
	}
	return strings.ReplaceAll(mime.BEncoding.Encode("UTF-8", text), "?= =?", "?=\r\n =?")
}

// person returns the same address for the same number.
func person(n int) string {
	r := rand.New(rand.NewPCG(uint64(n), 1))
	address := fmt.Sprintf("%s%d@example.org", pick(r, "an", "Binh", "info", "sales.team"), n)
	if r.IntN(5) == 0 {
		return address
	}
	return encode(r, pick(r, families...)+" "+pick(r, given...)+" "+pick(r, given...)) + " <" + address + ">"
}

// topic returns the same subject for the same number.
func topic(n int) string {
	r := rand.New(rand.NewPCG(uint64(n), 2))
	s := pick(r, "", "", "[team] ", "Thông báo giao dịch tài khoản ngân hàng: ")
	for range 2 + r.IntN(5) {
		s += pick(r, words...) + " "
	}
	return s + fmt.Sprint(n)
}

// Ordinary returns the header of the nth message of a large folder, without its blank line. Two
// thirds of the messages begin a thread, and there are 3,000 correspondents.
func Ordinary(r *rand.Rand, n int) string {
	thread := n * 2 / 3
	sent := time.Date(2026, 1, 1, 0, n, -r.IntN(100_000), 0, time.FixedZone("", 7*3600))
	return fmt.Sprintf("From: %s\r\nTo: %s,\r\n %s\r\nDate: %s\r\nMessage-ID: <%d@x>\r\nReferences: <t%d@x>\r\nSubject: %s\r\n",
		person(r.IntN(3000)), person(r.IntN(3000)), person(r.IntN(3000)), sent.Format(time.RFC1123Z), n, thread,
		encode(r, pick(r, "", "Re: ", "Fwd: ")+topic(thread)))
}

// Awkward returns a header, without its blank line, that is likely to tie with others or to differ
// from them only late. Its fields may be missing, repeated, malformed, or too large for a summary.
func Awkward(r *rand.Rand) string {
	var b strings.Builder
	field := func(name string, value func() string) {
		for range [...]int{0, 1, 1, 1, 1, 1, 1, 2}[r.IntN(8)] {
			fmt.Fprintf(&b, "%s%s %s\r\n", pick(r, name, name, strings.ToUpper(name)), pick(r, ":", ":", " :"), value())
		}
	}
	address := func() string {
		if r.IntN(60) == 0 {
			return strings.Repeat(person(r.IntN(9))+",\r\n ", 1200) + "last@example.org"
		}
		return pick(r, person(r.IntN(9)), person(r.IntN(9))+", "+person(1), encode(r, awkwardText(r))+" <a@example.org>",
			`"" <b@example.org>`, "c@example.org (Comment)", "team: "+person(r.IntN(9))+";", "undisclosed-recipients:;", "<>", "root", "")
	}
	field("From", address)
	field("To", address)
	field("Cc", address)
	field("Subject", func() string { return encode(r, pick(r, "", "", "Re: ", "[x] FWD: re:")+awkwardText(r)) })
	field("Date", func() string {
		return pick(r, fmt.Sprintf("%d Jan 2026 00:0%d +0%d00", 1+r.IntN(2), r.IntN(3), r.IntN(2)), "1 Jan 1901 00:00 GMT", "31 Dec 9999 23:59", "soon")
	})
	fmt.Fprintf(&b, "References: <t%d@x>\r\n", r.IntN(40))
	return b.String()
}

func awkwardText(r *rand.Rand) string {
	// The long prefixes end near the limits on the length of a sort key.
	s := pick(r, "", "", "", "hoá đơn ", strings.Repeat("a", 195+r.IntN(8)), strings.Repeat("a", 251+r.IntN(8)), strings.Repeat("ệ", 38+r.IntN(40)))
	for range r.IntN(3) {
		s += pick(r, "a", "A", "b", "đ", "Đ", "ệ", "Ê", " ", "_", "\x01", "\xe9", "=?utf-8?q?=00?=", pick(r, words...))
	}
	if r.IntN(4) == 0 {
		return norm.NFD.String(s)
	}
	return s
}
