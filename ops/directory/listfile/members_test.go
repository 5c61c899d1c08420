package listfile

import (
	"strings"
	"testing"
)

func TestMemberFiles(t *testing.T) {
	for _, file := range []string{
		"a@x.test # instead of c@x.test\n #gone@x.test\n\nb@x.test Binh Le",
		"Le, An <a@x.test>; \"Team # 2\" <b@x.test>",
		"\xff\xfe" + strings.Join(strings.Split("Email\r\na@x.test\r\nb@x.test", ""), "\x00") + "\x00",
		"\xc0\xed\xed\xe0 <a@x.test>\nb@x.test",
		"1;An;a@x.test\n2;Binh;b@x.test",
		"\"An <a@x.test>\"\n\"Le, Binh <b@x.test>\"",
		"Members for group team@x.test\nEmail address,Nickname,Group status\na@x.test,,owner\nb@x.test,B,member",
		"Group Email [Required],Member Email,Member Role\ng@x.test,a@x.test,OWNER\n#g@x.test,c@x.test,\ng@x.test,b@x.test,MEMBER",
		"#TYPE Recipient\nName\tUserPrincipalName\tPrimarySmtpAddress\nAn\tu@x.test\ta@x.test\nB\t\tSMTP:b@x.test",
	} {
		if got, err := ReadAddresses([]byte(file)); strings.Join(got, " ") != "a@x.test b@x.test" {
			t.Errorf("%q: %q, %v", file, got, err)
		}
	}
}

func TestMemberFilesAreRefusedWithTheLine(t *testing.T) {
	for file, want := range map[string]string{
		"a@x.test\n\nb.x.test":                `line 3: "b.x.test"`,
		"members":                             "line 1",
		"a@x.test, binh":                      `line 1: "binh"`,
		"a@x.test #gone@x.test b@x.test":      "line 1",
		"a@x.test\n;gone@x.test":              "line 2",
		"An <a@x.test>\nEmail\nb@x.test":      "line 2",
		"name,email\nAn,a@x.test\nBinh,":      `line 3: "Binh"`,
		"name,email\nAn,/o=Firm/cn=an":        `line 2: "/o=Firm`,
		"a@x.test,An\nb@x.test,c@x.test":      `line 2: "c@x.test" may be`,
		"email,status\na@x.test,unsubscribed": `line 2: "a@x.test" has the status`,
		"email,email 2\na@x.test,b@x.test":    "line 1: columns",
	} {
		if got, err := ReadAddresses([]byte(file)); got != nil || err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %q, %v", file, got, err)
		}
	}
}
