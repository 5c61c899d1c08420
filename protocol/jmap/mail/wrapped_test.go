package mail_test

import (
	"testing"

	mt "github.com/quorumail/quorumail/internal/mimetest"
)

func (u *user) expectBlob(t *testing.T, id, want string) {
	t.Helper()
	if got, status := u.Download(id); got != want {
		t.Errorf("blob %s: got %q with status %d, want %q", id, got, status, want)
	}
}

func (u *user) importMessage(message string) string {
	return u.Call("Email/import", `{"emails": {"a": {"blobId": $1, "mailboxIds": {"M1": true}}}}`, u.Upload("message/rfc822", message)).Text("created/a/id")
}

func TestWinmailIsOpened(t *testing.T) {
	u := newUser(t)
	stream := mt.TNEF(mt.File("BAOGIA~1.PDF", "%PDF", mt.Unicode(0x3707, "Báo giá.pdf")),
		mt.Embedded("Fwd", mt.TNEF(mt.Properties(mt.Unicode(0x37, "Thư cũ")), mt.File("old.bin", "\x00\x01"))))
	message := mt.Winmail("hello", stream)
	id := u.importMessage(message)
	got := u.Call("Email/get", `{"ids": [$1]}`, id).At("list/0").Is("hasAttachment", `true`).
		Is("attachments/0/name", `"Báo giá.pdf"`).Is("attachments/0/type", `"application/pdf"`).Is("attachments/0/size", `4`)
	u.expectBlob(t, got.Text("attachments/0/blobId"), "%PDF")
	u.expectBlob(t, got.Text("blobId"), message)
	u.expectBlob(t, got.Text("blobId")+"-2", stream)
	u.Call("Email/query", `{"filter": {"text": "bao gia"}}`).Is("ids", `[$1]`, id)

	attached := got.Text("attachments/1/blobId")
	parsed := u.Call("Email/parse", `{"blobIds": [$1]}`, attached).At("parsed/"+attached).Is("subject", `"Thư cũ"`)
	u.expectBlob(t, parsed.Text("attachments/0/blobId"), "\x00\x01")

	forward := u.Call("Email/set", `{"create": {"a": {"mailboxIds": {"M1": true}, "attachments": [{"blobId": $1, "type": "application/pdf"}]}}}`,
		got.At("attachments/0/blobId")).Text("created/a/id")
	u.expectBlob(t, u.get(forward, "attachments").Text("0/blobId"), "%PDF")
}

func TestOpaqueSignedTextIsShown(t *testing.T) {
	u := newUser(t)
	signed := mt.Signed("Content-Type: text/plain; charset=utf-8\r\n\r\nHợp đồng", 7)
	id := u.importMessage("Subject: signed\r\n" + mt.Part("application/pkcs7-mime; name=smime.p7m", signed))
	u.get(id, "preview").Is("", `"Hợp đồng"`)
	got := u.Call("Email/get", `{"ids": [$1], "fetchTextBodyValues": true}`, id).At("list/0").Is("hasAttachment", `false`).Is("attachments", `[]`)
	got.Is("bodyValues/"+got.Text("textBody/0/partId")+"/value", `"Hợp đồng"`)
	u.expectBlob(t, got.Text("textBody/0/blobId"), "Hợp đồng")
	u.expectBlob(t, got.Text("blobId")+"-1", signed)
	u.Call("Email/query", `{"filter": {"body": "hop dong", "hasAttachment": false}}`).Is("ids", `[$1]`, id)
}
