package ui_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"mime"
	"strings"
)

// officeMail writes a message. A body that begins with "<" is HTML.
func officeMail(sender, subject, body string, fields ...string) string {
	if !strings.Contains(strings.Join(fields, ""), "Content-Type") {
		subtype := "plain"
		if strings.HasPrefix(body, "<") {
			subtype = "html"
		}
		fields = append(fields, "Content-Type: text/"+subtype+"; charset=utf-8")
	}
	return fmt.Sprintf("From: %s\nTo: Trần Thị Mai <mai@example.test>\nSubject: %s\nDate: Mon, 21 Dec 2026 09:30:00 +0700\nMIME-Version: 1.0\n%s\n\n%s\n",
		sender, mime.BEncoding.Encode("utf-8", subject), strings.Join(fields, "\n"), body)
}

const hung = "Đặng Quốc Hùng <hung@songhong.test>"

// banner is a picture of 240 by 60 pixels.
func banner() []byte {
	picture := image.NewRGBA(image.Rect(0, 0, 240, 60))
	for i := range 240 * 60 {
		picture.Set(i%240, i/240, color.RGBA{240, uint8(90 + i%240/2), 60, 255})
	}
	var b bytes.Buffer
	png.Encode(&b, picture)
	return b.Bytes()
}

const contractParts = `--m
Content-Type: multipart/related; boundary=r

--r
Content-Type: text/html; charset=utf-8

<p>Chào chị Mai,</p><p>Bên em đồng ý mức chiết khấu 5%%. Em gửi <b>hợp đồng</b> đã ký, chị xem giúp em trước thứ Sáu nhé.</p><img src="cid:logo%%40x" alt="Sông Hồng">
<blockquote type="cite">Anh giảm thêm được không?</blockquote>
--r
Content-Type: image/png
Content-ID: <logo@x>
Content-Transfer-Encoding: base64

%s
--r--
--m
Content-Type: application/pdf
Content-Disposition: attachment; filename*=utf-8''H%%E1%%BB%%A3p%%20%%C4%%91%%E1%%BB%%93ng.pdf

signed
--m
Content-Type: message/rfc822

From: kho@songhong.test
Subject: Stock

Forty desks are ready.
--m--`

// fillOffice gives the inbox four conversations. The newest, "Báo giá", began in the archive and has the user's answer in Sent.
func (a *account) fillOffice() {
	a.put("inbox", officeMail("Sarah Miller <sarah@harbour.test>", "Shipping schedule", "The container leaves on the 12th.\nSee https://harbour.test/track."), "$seen")
	a.put("inbox", officeMail("Phòng Kế toán <ketoan@congty.test>", "Hóa đơn tháng 12", "Đề nghị các phòng nộp chứng từ trước ngày 28."), "$seen", "$flagged")
	a.put("inbox", officeMail("Lê Thu Hà <ha@congty.test>", "Lịch nghỉ Tết", "Năm nay công ty nghỉ chín ngày, sau đó cả phòng mình đi Đà Nẵng <b>nhé</b>."))
	a.put("archive", officeMail(hung, "Báo giá bàn ghế văn phòng", "Em gửi chị giá của 40 bộ.", "Message-ID: <1@songhong.test>"), "$seen")
	a.put("sent", officeMail("Trần Thị Mai <"+a.address+">", "Re: Báo giá bàn ghế văn phòng", "Anh giảm thêm được không?",
		"Message-ID: <2@example.test>", "References: <1@songhong.test>"), "$seen")
	a.put("inbox", officeMail(hung, "Re: Báo giá bàn ghế văn phòng", fmt.Sprintf(contractParts, base64.StdEncoding.EncodeToString(banner())),
		"Message-ID: <3@songhong.test>", "References: <1@songhong.test> <2@example.test>", "Content-Type: multipart/mixed; boundary=m"))
}

// lists waits until the list has just these rows, each named by a part of its text.
func (p *page) lists(rows ...string) {
	p.t.Helper()
	p.wait(fmt.Sprintf("!rig.find('.threads .pending') && document.querySelectorAll('.thread').length == %d", len(rows)))
	for _, row := range rows {
		p.see(".thread", row)
	}
}

// showFolders opens the drawer on a phone.
func (p *page) showFolders() {
	if p.phone {
		p.click(".top-bar button", p.say("Folders", "Thư mục"))
	}
}

func (a *account) unreadIn(mailbox string, n int) {
	a.t.Helper()
	eventually(a.t, fmt.Sprint(n, " unread in ", mailbox), func() bool { return a.mailbox(mailbox)["unreadEmails"] == float64(n) })
}
