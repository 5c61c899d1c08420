package ui_test

import (
	"archive/zip"
	"bytes"
	"encoding/base64"
	"fmt"
	"image/color"
	"image/png"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

func TestScheduledSendAndAttachments(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		friend := newAccount(p.t)
		p.put("inbox", messageWithFiles())
		p.put("inbox", "From: lan@x.test\nSubject: Báo giá: 1/2\nContent-Type: text/plain; charset=utf-8\n\nDòng có khoảng trắng cuối  \n.\nFrom here\n")
		p.openToWrite("", 0)
		p.step("previews", func() { tryPreviews(p) })
		p.step("download all", func() { tryDownloadAll(p) })
		p.step("forward as attachment", func() { tryForwardAsAttachment(p, friend) })
		p.step("delivery status", func() { tryDeliveryStatus(p, friend) })
		p.step("scheduled send", func() { tryScheduledSend(p, friend) })
	})
}

// samplePDF has two pages, and a script that a viewer with scripting would run. Its green bar is a
// CCITT image, as scanners write them.
const samplePDF = `%PDF-1.4
1 0 obj <</Type/Catalog/Pages 2 0 R/OpenAction<</S/JavaScript/JS(app.alert(1))>>>> endobj
2 0 obj <</Type/Pages/Kids[3 0 R 4 0 R]/Count 2/MediaBox[0 0 595 420]/Resources<</XObject<</Scan 6 0 R>>/Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>>>>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/Contents 5 0 R>> endobj
4 0 obj <</Type/Page/Parent 2 0 R/Contents 5 0 R>> endobj
5 0 obj <</Length 85>> stream
q 0 1 0 rg 495 0 0 70 50 300 cm /Scan Do Q BT /F 28 Tf 50 240 Td (Invoice 2026) Tj ET
endstream endobj
6 0 obj <</Subtype/Image/Width 8/Height 8/ImageMask true/Decode[1 0]/Filter[/ASCIIHexDecode/CCITTFaxDecode]
/DecodeParms[null<</K -1/Columns 8/Rows 8>>]/Length 9>> stream
FF001001>
endstream endobj
trailer <</Root 1 0 R>>
%%EOF
`

// lockedPDF has the password 1234.
const lockedPDF = `%PDF-1.4
1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj
2 0 obj <</Type/Pages/Kids[3 0 R]/Count 1>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 595 420]>> endobj
trailer <</Root 1 0 R/ID[<01><01>]/Encrypt<</Filter/Standard/V 1/R 2/P -4
/O<bfbf026c96a99a2346a94121068cad4f835e5d0ecbb620a8b7a316133c8f0291>
/U<bfeeea98d7f0d3cbb551cafa4b919752ac18e2a24fc484fe6815a64793e97c50>>>>>
%%EOF
`

const hostileFile = `<svg xmlns="http://www.w3.org/2000/svg" onload="console.log('ran')"><script>console.log('ran')</script></svg>`

func messageWithFiles() string {
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	message := "From: hung@x.test\nSubject: Hóa đơn\nContent-Type: multipart/mixed; boundary=b\n\n--b\n\nGửi chị.\n"
	for _, file := range [][3]string{
		{"Hóa đơn.pdf", "application/octet-stream", encode(samplePDF)},
		{"ảnh.png", "image/png", encode(string(banner()))},
		{"ẢNH.png", "image/svg+xml", encode(hostileFile)},
		{"../../x.pdf", "application/pdf", encode(hostileFile)},
		{"lương.pdf", "application/pdf", encode(lockedPDF)},
		{"CON.txt", "text/plain", encode("text")},
	} {
		message += fmt.Sprintf("--b\nContent-Type: %s\nContent-Disposition: attachment; filename=\"%s\"\nContent-Transfer-Encoding: base64\n\n%s\n", file[1], file[0], file[2])
	}
	return message + "--b--\n"
}

func tryPreviews(p *page) {
	noPreview := p.say("cannot be previewed", "Không thể xem trước")
	p.click(".thread a", "Hóa đơn")
	p.click(".message-files a", "Hóa đơn.pdf")
	p.see(".pdf-preview[data-state=shown]", "")
	p.wait("rig.find('.pdf-preview iframe').contentDocument === null")
	eventually(p.t, "the scanned bar on the screen", func() bool { return p.showsColor(color.RGBA{G: 255, A: 255}) })
	p.inspect("pdf")
	p.press("Next attachment", "Tệp tiếp theo")
	p.wait("rig.find('.message-picture').naturalWidth == 240")
	p.inspect("image")
	for _, name := range []string{"ẢNH.png", "x.pdf"} {
		p.press("Next attachment", "Tệp tiếp theo")
		p.see("dialog h2", name)
		p.see("dialog [role=alert]", noPreview)
	}
	p.press("Next attachment", "Tệp tiếp theo")
	for _, try := range [][2]string{{"0000", "wrongPassword"}, {"1234", "shown"}} {
		p.fill(p.say("Password for this file", "Mật khẩu của tệp"), try[0])
		p.click("dialog [type=submit]", "")
		p.see(".pdf-preview[data-state="+try[1]+"]", "")
	}
	p.click("dialog button", p.say("Close", "Đóng"))
}

// showsColor looks at the screen, because the page cannot look into a sandboxed frame.
func (p *page) showsColor(want color.RGBA) bool {
	raw, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	must(p.t, err)
	screen, err := png.Decode(bytes.NewReader(raw))
	must(p.t, err)
	for y := range screen.Bounds().Dy() {
		if color.RGBAModel.Convert(screen.At(screen.Bounds().Dx()/2, y)) == want {
			return true
		}
	}
	return false
}

func tryDownloadAll(p *page) {
	// The link's click is replaced, so that the test gets the archive without a download directory.
	p.eval(`{const create = URL.createObjectURL; URL.createObjectURL = blob => create(globalThis.lastBlob = blob)}
		HTMLAnchorElement.prototype.click = function () { globalThis.savedAs = this.download }`)
	p.inspect("attachments")
	p.press("Download all", "Tải tất cả xuống")
	p.wait("globalThis.savedAs == 'Hóa đơn.zip'")
	raw, err := base64.StdEncoding.DecodeString(p.eval("lastBlob.arrayBuffer().then(b => btoa(String.fromCharCode(...new Uint8Array(b))))").(string))
	must(p.t, err)
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	must(p.t, err)
	var names []string
	for i, file := range archive.File {
		r, err := file.Open()
		must(p.t, err)
		content, err := io.ReadAll(r) // checks the CRC
		must(p.t, err)
		if names = append(names, file.Name); file.NonUTF8 || i == 0 && string(content) != samplePDF {
			p.t.Errorf("%s is not marked as UTF-8, or has the wrong content: %q", file.Name, content)
		}
	}
	if want := []string{"Hóa đơn.pdf", "ảnh.png", "ẢNH (2).png", "_.._x.pdf", "lương.pdf", "_CON.txt"}; !slices.Equal(names, want) {
		p.t.Errorf("the archive has %q, want %q", names, want)
	}
}

func tryForwardAsAttachment(p *page, friend *account) {
	var want []string
	for _, original := range p.emails("inbox") {
		want = append(want, p.blobText(original["blobId"].(string)))
	}
	p.goTo("mail/inbox")
	p.click(".pane-head .tick", "")
	p.beforeAnyAnswer(func() {
		p.conversationAction("Forward as attachment", "Chuyển tiếp dưới dạng tệp đính kèm")
		p.keys("an@nowhere.test\r")
	})
	p.see(".composer-files", "Báo giá_ 1_2.eml")
	p.see(".recipient", "an@nowhere.test")
	p.wait("document.activeElement.name == 'to'")
	p.insert(friend.address + ",")
	p.inspect("forward-attached")
	p.sendMessage()
	var got []string
	for _, id := range friend.newest("inbox", 1).Texts("attachments/*/blobId") {
		got = append(got, friend.blobText(id))
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		p.t.Errorf("the attached messages are\n%q\nwant\n%q", got, want)
	}
}

func tryDeliveryStatus(p *page, friend *account) {
	p.goTo("mail/sent")
	p.click(".thread a", "Fwd:")
	p.see(".delivery li.delivered", friend.address)
	p.see(".delivery li.failed", p.say("an@nowhere.test: Not delivered. No mail server was found", "an@nowhere.test: Không gửi được. Không tìm thấy máy chủ"))
	p.closeToasts()
	p.inspect("delivery")
}

func tryScheduledSend(p *page, friend *account) {
	schedule := func() { p.inComposer("Schedule send", "Lên lịch gửi") }
	p.goTo("mail/inbox")
	p.beginMessage(friend.address+",", "Lịch họp")
	for _, text := range []string{p.say("See the attachment.", "Em gửi kèm báo giá."), p.say("I have attached it.", "Anh xem file DINH KEM nhe.")} {
		p.fill(p.say("Message", "Nội dung thư"), text)
		schedule()
		p.press("Tomorrow morning", "Sáng mai")
		p.see("dialog", p.say("mentions an attachment", "đính kèm"))
		p.click("dialog button", p.say("Cancel", "Hủy"))
	}
	p.fill(p.say("Message", "Nội dung thư"), "Hẹn anh.\n> see attached\n-- \nScan each attachment for viruses.")
	schedule()
	p.pickCustomTime(31)
	p.see("dialog [role=alert]", p.say("Choose a time before", "Hãy chọn một thời điểm trước"))
	sendAt := p.pickCustomTime(2)
	p.gone(".composer", "")
	if date, err := time.Parse(time.RFC3339, p.newest("sent", 2).Text("sentAt")); err != nil || !date.Equal(sendAt) {
		p.t.Errorf("the Date field is %v, want %v; error: %v", date, sendAt, err)
	}

	p.open("scheduled")
	p.see(".scheduled-list .time-mark", "9:30")
	p.inspect("scheduled")
	p.click(".scheduled-list a", "Lịch họp")
	p.see(".message .notice", p.say("Send scheduled for", "Đã lên lịch gửi vào"))
	p.inspect("scheduled-message")
	inTrash := object{"mailboxIds": object{p.mailbox("trash")["id"].(string): true}}
	p.call("Email/set", object{"update": object{p.newest("sent", 2).Text("id"): inTrash}}) // as a mail client would
	cancel := p.say("Cancel send", "Hủy gửi")
	p.see(".toast button", cancel)
	p.beforeAnyAnswer(func() {
		p.click(".toast button", cancel)
		p.keys("Mai:")
	})
	p.see(".composer", "Mai:Hẹn anh.")
	p.seeDraftSaved()
	p.holds("drafts", 1)
	p.holds("trash", 0)

	schedule()
	p.pickCustomTime(2)
	p.gone(".composer", "")
	p.open("scheduled")
	p.click(".scheduled-list a", "Lịch họp")
	p.see(".message .notice", p.say("Send scheduled for", "Đã lên lịch gửi vào"))
	p.click(".action-bar button", p.say("Delete", "Xóa"))
	p.holds("trash", 1)
	p.holds("drafts", 0)
	if pending := p.call("EmailSubmission/query", object{"filter": object{"undoStatus": "pending"}})["ids"].([]any); len(pending) > 0 {
		p.t.Errorf("still scheduled: %v", pending)
	}
	friend.holds("inbox", 1)
}

func TestPDFViewerIsSandboxed(t *testing.T) {
	response := served("/pdf.html", nil)
	policy := response.Header().Get("Content-Security-Policy")
	if response.Code != http.StatusOK || !strings.HasPrefix(policy, "sandbox allow-scripts; default-src 'none';") {
		t.Errorf("status %d, policy %q", response.Code, policy)
	}
	for _, forbidden := range []string{"connect-src", "'unsafe-eval'", "allow-same-origin"} {
		if strings.Contains(policy, forbidden) {
			t.Errorf("the policy has %s", forbidden)
		}
	}
}
