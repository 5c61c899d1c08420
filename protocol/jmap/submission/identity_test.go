package submission

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store/storepb"
)

func TestIdentitiesFollowTheDirectory(t *testing.T) {
	s := newSite(t)
	alias := func(address, target string, group bool) {
		s.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true,
			Alias: &storepb.Alias{Address: address, Targets: []string{target}, Group: group}}}})
	}
	allow := func(addresses ...string) {
		s.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{
			Account: &storepb.Account{Id: uint64(s.Account("an@x.vn")), Address: "an@x.vn", DisplayName: "Văn An", MaySendAs: addresses}}}})
	}
	alias("sales@x.vn", "an@x.vn", false)
	alias("shop@x.vn", "sales@x.vn", false)
	alias("all@x.vn", "an@x.vn", true)
	alias("boss@x.vn", "binh@x.vn", false)
	allow("@z.vn", "sales@x.vn")
	wild := s.an.Call("Identity/get", `{}`).Text("list/3/id")
	s.an.Call("Identity/set", `{"update":{$1:{"textSignature":"Trân trọng"},$2:{"name":"Z"}},"destroy":[$1]}`, s.identity, wild).
		Is("notUpdated", "null").Is("notDestroyed/"+s.identity+"/type", `"forbidden"`)
	s.an.Call("Identity/get", `{}`).Is("list/*/email", `["an@x.vn","sales@x.vn","shop@x.vn","*@z.vn"]`).Is("list/0",
		`{"id":$1,"name":"Văn An","email":"an@x.vn","replyTo":null,"bcc":null,"textSignature":"Trân trọng","htmlSignature":"","mayDelete":false}`, s.identity)

	s.identity = wild
	s.get(s.submit(s.draft(strings.Replace(letter, "an@x", "an@z", 1)), "null").Text("created/k/id")).Is("envelope/mailFrom/email", `"an@z.vn"`)
	allow()
	s.an.Call("Identity/get", `{"ids":[$1]}`, wild).Is("list/0/mayDelete", "true")
	s.an.Call("Identity/set", `{"destroy":[$1]}`, wild).Is("destroyed", `[$1]`, wild)
}

// RFC 8621 §6.3.
func TestIdentitySet(t *testing.T) {
	s := newSite(t)
	res := s.an.Call("Identity/set", `{"create":{"k":{"email":"sales@x.vn","replyTo":[{"email":"a@y.org"}]},"boss":{"email":"boss@x.vn"},"email":{},
		"name":{"email":"an@x.vn","name":"a\nb"},"bcc":{"email":"an@x.vn","bcc":[{"email":"b"}]},"htmlSignature":{"email":"an@x.vn","htmlSignature":1}},
		"update":{$1:{"email":"sales@x.vn"}}}`, s.identity)
	res.Is("created/k/mayDelete", "true").Is("notCreated/boss/type", `"forbiddenFrom"`).Is("notUpdated/"+s.identity+"/properties", `["email"]`)
	for _, name := range []string{"email", "name", "bcc", "htmlSignature"} {
		res.Is("notCreated/"+name+"/properties", `[$1]`, name)
	}
	s.an.Call("Identity/changes", `{"sinceState":$1}`, res.Text("oldState")).Is("created", `[$1]`, res.Text("created/k/id"))
}
