package submission

import (
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap"
)

func TestClientThatNamesOnlyMailCanSend(t *testing.T) {
	s := newSite(t)
	s.an.Using = []string{jmap.Mail}
	s.an.Call("Identity/set", `{"create":{"k":{"email":"an@x.vn","mayDelete":false}}}`).
		Is("created/k/mayDelete", "true").Is("created/k/email", `"an@x.vn"`).Is("created/k/name", `""`)
	s.submit(s.draft(letter), `{"mailFrom":{"email":"an@x.vn","name":"An"},"rcptTo":[{"email":"binh@x.vn","name":null}]}`).Is("notCreated", "null")
	s.has(1, 0)
	s.an.Using = []string{jmap.Core}
	s.an.Fails("unknownMethod", "Identity/get", `{}`)
}

// RFC 8620 §5.3.
func TestErrorsListAllInvalidProperties(t *testing.T) {
	s := newSite(t)
	s.an.Call("Identity/set", `{"create":{"k":{"id":"x","textSignature":1,"name":"a\nb","replyTo":1,"bcc":[{"email":"b"}]}},
		"update":{$1:{"email":"b@x.vn","mayDelete":true,"name":1}}}`, s.identity).
		Is("notCreated/k/properties", `["id","textSignature","name","replyTo","bcc","email"]`).
		Is("notUpdated/"+s.identity+"/properties", `["email","mayDelete","name"]`)
	id := s.submit(s.draft(letter), heldEnvelope).Text("created/k/id")
	s.an.Call("EmailSubmission/set", `{"create":{"empty":{},"k":{"colour":1,"sendAt":"now","envelope":{}}},
		"update":{$1:{"colour/red":1,"emailId":"E9","undoStatus":"final"}}}`, id).
		Is("notCreated/empty/properties", `["emailId","identityId"]`).
		Is("notCreated/k/properties", `["colour","sendAt","emailId","identityId","envelope"]`).
		Is("notUpdated/"+id+"/properties", `["colour","emailId","undoStatus"]`)
}
