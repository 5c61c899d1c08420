package submission

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
)

const (
	asksForReceipt = "Return-Path: <binh@x.vn>\r\nFrom: binh@x.vn\r\nDisposition-Notification-To: Binh <binh@x.vn>\r\nSubject: Gia\r\nMessage-ID: <7@x.vn>\r\n\r\nChào\r\n"
	manually       = `"disposition":{"actionMode":"manual-action","sendingMode":"mdn-sent-manually","type":"displayed"}`
	automatically  = `"disposition":{"actionMode":"automatic-action","sendingMode":"mdn-sent-automatically","type":"displayed"}`
)

func (s *site) sendReceipt(emailID, properties string) jmaptest.Value {
	s.t.Helper()
	return s.an.Call("MDN/send", `{"identityId":$1,"send":{"k":{"forEmailId":$2,`+properties+`}},"onSuccessUpdateEmail":{"#k":{$3:true}}}`,
		s.identity, emailID, "keywords/"+mdnSentKeyword)
}

func TestReceiptIsSentOnce(t *testing.T) {
	s := newSite(t)
	id := s.draft(asksForReceipt)
	s.sendReceipt(id, manually).Is("sent/k/finalRecipient", `"rfc822; an@x.vn"`).Is("sent/k/originalMessageId", `"<7@x.vn>"`)
	s.sendReceipt(id, manually).Is("notSent/k/type", `"mdnAlreadySent"`)
	// This is the state after a crash between the sending and the keyword.
	s.an.Call("Email/set", `{"update":{$1:{"keywords":{}}}}`, id)
	s.sendReceipt(id, manually).Is("notSent", "null")
	s.sendReceipt(id, manually).Is("notSent/k/type", `"mdnAlreadySent"`)
	s.has(1, 0)

	got := s.binh.Call("Email/get", `{"ids":$1,"properties":["blobId","inReplyTo","header:Return-Path"]}`, s.binh.Call("Email/query", `{}`).Texts("ids")).
		At("list/0").Is("inReplyTo", `["7@x.vn"]`).Is("header:Return-Path", `" <>"`)
	blob, other := got.Text("blobId"), s.binh.Upload("text/plain", "hello")
	s.binh.Call("MDN/parse", `{"blobIds":[$1,$2,"Bffff"]}`, blob, other).Is("notParsable", `[$1]`, other).Is("notFound", `["Bffff"]`).
		At("parsed/"+blob).Is("disposition/type", `"displayed"`).Is("subject", `"Read receipt: Gia"`).Is("originalMessageId", `"<7@x.vn>"`)
}

func TestConcurrentReceiptsSendOne(t *testing.T) {
	s := newSite(t)
	id := s.draft(asksForReceipt)
	s.meanwhile = func() { s.sendReceipt(id, manually).Is("notSent", "null") }
	s.sendReceipt(id, manually).Is("notSent", "null")
	s.has(1, 0)
}

func TestReceiptRefusals(t *testing.T) {
	s := newSite(t)
	id, elsewhere := s.draft(asksForReceipt), s.draft(strings.Replace(asksForReceipt, "Binh <binh@x.vn>", "far@y.org", 1))
	refused := func(kind, emailID, properties string) {
		t.Helper()
		s.sendReceipt(emailID, properties).Is("notSent/k/type", "$1", kind)
	}
	refused("notFound", s.draft(letter), manually)
	refused("forbidden", elsewhere, automatically)
	refused("forbiddenFrom", id, manually+`,"finalRecipient":"rfc822; boss@x.vn"`)
	refused("invalidProperties", id, strings.Replace(manually, "displayed", "eaten", 1))
	s.an.Call("MDN/send", `{"identityId":$1,"send":{"k":{"forEmailId":$2,`+manually+`}}}`, s.identity, id).Is("notSent/k/type", `"invalidProperties"`)
	s.an.Fails("invalidArguments", "MDN/send", `{"identityId":"none","send":{}}`)
	s.rate.spent = true
	refused("rateLimit", id, manually)
	s.rate.spent = false

	junk := s.an.Call("Mailbox/query", `{"filter":{"role":"junk"}}`).Text("ids/0")
	s.an.Call("Email/set", `{"update":{$1:{"mailboxIds":{$2:true}}}}`, id, junk)
	refused("forbidden", id, manually)
	s.has(0, 0)

	s.sendReceipt(elsewhere, manually).Is("notSent", "null")
	s.has(0, 1)
	refused("notFound", store.EmailID(s.Deliver("binh@x.vn", asksForReceipt+"more").Email).String(), manually)
}
