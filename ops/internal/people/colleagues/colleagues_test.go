package colleagues

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store/storepb"
)

func addAccount(r *jmaptest.Rig, a *storepb.Account) {
	r.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: a, Create: true}}})
}

// newSite hosts two domains and an alias domain. Only printer@songhong.vn sees both.
func newSite(t *testing.T) *jmaptest.Rig {
	r := jmaptest.New(t)
	r.Account("mai@songhong.vn")
	r.Account("lan@songhong.com")
	addAccount(r, &storepb.Account{Address: "anh@songhong.vn", DisplayName: "Đỗ Ánh"})
	addAccount(r, &storepb.Account{Address: "nva@songhong.vn", DisplayName: "Nguyễn Văn An"})
	addAccount(r, &storepb.Account{Address: "left@songhong.vn", DisplayName: "Lê An", Suspended: true})
	addAccount(r, &storepb.Account{Address: "pta@songhong.com", DisplayName: "Phạm Thu An"})
	alias := &storepb.Domain{Name: "songhong.net", AliasOf: "songhong.vn"}
	r.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: alias, Create: true}}})
	group := &storepb.Alias{Address: "kt@songhong.vn", Description: "Phòng Kế toán", Group: true, Targets: []string{"mai@songhong.vn"}}
	r.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Alias: group, Create: true}}})
	return r.Serve(NewBook(r.Store, func(address string) bool { return address == "printer@songhong.vn" }).Module())
}

func TestQueryFindsWhatTheUserMaySee(t *testing.T) {
	r := newSite(t)
	finds := func(user, text, want string) {
		t.Helper()
		got := r.Client(user).Call("Colleague/query", `{"text":$1}`, text).Texts("list/*/email")
		if strings.Join(got, " ") != want {
			t.Errorf("%s searches for %q and finds %v, want %s", user, text, got, want)
		}
	}
	finds("mai@songhong.vn", "an", "nva@songhong.vn anh@songhong.vn")
	finds("mai@songhong.vn", "DO anh", "anh@songhong.vn")
	finds("mai@songhong.vn", "an nguyễn", "nva@songhong.vn")
	finds("mai@songhong.vn", "ke toan", "kt@songhong.vn")
	finds("mai@songhong.vn", "nva@song", "nva@songhong.vn")
	for _, text := range []string{"", "@", "song", "guyen", "nva@gmail", "pta@songhong.com", "left"} {
		finds("mai@songhong.vn", text, "")
	}
	finds("lan@songhong.com", "an", "pta@songhong.com")
	finds("printer@songhong.vn", "an", "nva@songhong.vn pta@songhong.com anh@songhong.vn")

	addAccount(r, &storepb.Account{Address: "duc@songhong.vn", DisplayName: "Trần Đức"})
	finds("mai@songhong.vn", "tran duc", "duc@songhong.vn")
}

func TestCheckFindsBorrowedNames(t *testing.T) {
	mai := newSite(t).Client("mai@songhong.vn")
	const borrowed, outside = `{"external":true,"listed":false,"nameOf":"nva@songhong.vn"}`, `{"external":true,"listed":false}`
	for _, test := range []struct{ name, email, want string }{
		{"Nguyen Van An", "NVA@songhong.vn", `{"external":false,"listed":true}`},
		{"Nguyễn Văn An", "alias@songhong.vn", `{"external":false,"listed":false}`},
		{"Nguyễn Văn An", "nva@songhong.net", `{"external":false,"listed":false}`},
		{"Nguyễn Văn An", "anh@songhong.vn", `{"external":false,"listed":false,"nameOf":"nva@songhong.vn"}`},
		{"An, Nguyen Van", "x@evil.test", borrowed},
		{"Giám đốc Nguyễn Văn An", "x@evil.test", borrowed},
		{"Nguyеn Vаn A\u200bn", "x@evil.test", borrowed},
		{"\u202enA naV neyugN", "x@evil.test", borrowed},
		{"nva@songhong.vn", "x@evil.test", borrowed},
		{"Mr. Do Anh (mobile)", "x@evil.test", `{"external":true,"listed":false,"nameOf":"anh@songhong.vn"}`},
		{"Lê Đỗ Ánh", "x@other.test", outside},
		{"Phạm Thu An", "x@other.test", outside},
		{"Phạm Thu An", "pta@songhong.com", outside},
		{"", "nva@s0nghong.vn", `{"external":true,"listed":false,"imitates":"songhong.vn"}`},
	} {
		t.Run(test.name+" "+test.email, func(t *testing.T) {
			mai.In(t).Call("Colleague/check", `{"addresses":[{"name":$1,"email":$2}]}`, test.name, test.email).Is("list/0", test.want)
		})
	}
}
