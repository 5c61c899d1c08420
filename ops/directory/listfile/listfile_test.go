package listfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/store"
)

// savings is a text in every encoding, with every line end.
func savings(text string) map[string][]byte {
	windows1258 := strings.NewReplacer("ễ", "\xea\xde", "ă", "\xe3", "ê", "\xea", "ị", "i\xf2", "ư", "\xfd", "ơ", "\xf5", "ọ", "o\xf2", "à", "\xe0",
		"ậ", "\xe2\xf2", "ẩ", "\xe2\xd2", "ợ", "\xf5\xf2", "Đ", "\xd0", "ỉ", "i\xd2", "í", "\xed", "ờ", "\xf5\xcc", "á", "\xe1")
	utf16 := func(order unicode.Endianness, mark unicode.BOMPolicy, s string) string {
		s, _ = unicode.UTF16(order, mark).NewEncoder().String(s)
		return s
	}
	all := map[string][]byte{}
	for _, end := range []string{"\n", "\r\n", "\r"} {
		s := strings.ReplaceAll(text, "\n", end)
		for name, saved := range map[string]string{"UTF-8": s, "BOM": "\ufeff" + s + end, "NFD": norm.NFD.String(s), "1258": windows1258.Replace(s),
			"UTF-16LE": utf16(unicode.LittleEndian, unicode.UseBOM, s), "UTF-16BE": utf16(unicode.BigEndian, unicode.IgnoreBOM, s)} {
			all[fmt.Sprintf("%s %q", name, end)] = []byte(saved)
		}
	}
	return all
}

func accountsOf(raw []byte) (said string) {
	l, err := ReadAccounts(raw, "")
	if err != nil {
		return err.Error()
	}
	for _, a := range l.Entries {
		if a.Err != nil {
			said += fmt.Sprintf("[line %d: %v]", a.Line, a.Err)
			continue
		}
		said += "[" + a.Address + "/" + a.Name + "/" + a.Password + "/" + a.Hash
		if a.QuotaBytes != nil {
			said += "/" + store.FormatSize(*a.QuotaBytes)
		}
		if a.Suspended != nil && *a.Suspended {
			said += "/suspended"
		}
		said += "]"
	}
	return said
}

func aliasesOf(raw []byte) (said string) {
	l, err := ReadAliases(raw, "")
	if err != nil {
		return err.Error()
	}
	for _, a := range l.Entries {
		if a.Err != nil {
			said += fmt.Sprintf("[line %d: %v]", a.Line, a.Err)
		} else {
			said += fmt.Sprint(a.Address, a.Targets)
		}
	}
	return said
}

// readsAs tries each layout with every separator in the place of "¦", in every saving.
func readsAs(t *testing.T, read func([]byte) string, want string, layouts ...string) {
	for _, layout := range layouts {
		for _, separator := range separators {
			text := strings.ReplaceAll(layout, "¦", string(separator))
			for name, raw := range savings(text) {
				if got := read(raw); got != want {
					t.Errorf("%q as %s: %s", text, name, got)
					break
				}
			}
		}
	}
}

func TestAccountsHoweverSaved(t *testing.T) {
	const rows = "an@x.vn¦Nguyễn Văn An¦\"s3cret,;word\"¦1536MiB\nhuong@x.vn¦Lê Thị Hương¦¦"
	readsAs(t, accountsOf, "[an@x.vn/Nguyễn Văn An/s3cret,;word//1536MiB][huong@x.vn/Lê Thị Hương//]",
		rows,
		"address¦name¦password¦quota\n"+rows,
		"sep=¦\nE-Mail Address [Required]¦ Full Name ¦PASSWORD¦Quota\n"+rows,
		"Danh sách¦¦¦\n¦¦¦\nĐịa chỉ¦Họ và tên¦Mật khẩu¦Dung lượng\n"+rows+"\n¦¦¦\n",
		"1¦Nguyễn Văn An¦1.5G¦an@x.vn¦\"s3cret,;word\"\n2¦Lê Thị Hương¦¦huong@x.vn",
		"#¦Tên¦Họ¦Địa chỉ¦Email¦Dung lượng (GiB)¦Mat khau\n1¦An¦Nguyễn Văn¦\"1 Lê Lợi\nVinh\"¦mailto:an@x.vn¦\"1,5\"¦\"s3cret,;word\"\n2¦Hương¦Lê Thị¦¦H <huong@x.vn>",
		"# users\nan@x.vn:{PLAIN}s3cret,;word:1:1:Nguyễn Văn An,,,:/home/an::userdb_quota_rule=*:storage=1536M\nhuong@x.vn::::Lê Thị Hương")
	readsAs(t, accountsOf, "[h@x.vn/Lê Thị Hương//]", "h@x.vn¦Lê Thị Hương")
}

func TestAliasesHoweverSaved(t *testing.T) {
	readsAs(t, aliasesOf, "info@x.vn[an@x.vn b@y.vn]hr@x.vn[an@x.vn]",
		"# Bí danh\ninfo@x.vn: an@x.vn,\n# between\n\tb@y.vn\n\n\"hr@x.vn\":\\an@x.vn # Hương",
		"info@x.vn   an@x.vn,\n b@y.vn\nhr@x.vn\tan@x.vn",
		"info@x.vn¦an@x.vn¦b@y.vn\nhr@x.vn¦an@x.vn¦",
		"info@x.vn¦\"an@x.vn, b@y.vn\"\nhr@x.vn¦an@x.vn",
		"info@x.vn¦an@x.vn\nhr@x.vn¦an@x.vn\ninfo@x.vn¦b@y.vn",
		"Người nhận¦Bí danh\n\"Văn An <an@x.vn>;\nb@y.vn\"¦info@x.vn\nan@x.vn¦hr@x.vn",
		"email¦alias\nan@x.vn¦info@x.vn\nan@x.vn¦hr@x.vn\nb@y.vn¦info@x.vn")
}

func TestOddFilesAreReadOrExplained(t *testing.T) {
	for _, c := range []struct {
		read       func([]byte) string
		file, want string
	}{
		{accountsOf, "PK\x03\x04\x14\x00", `\.xlsx`},
		{accountsOf, "\ufeff\r\n", "empty"},
		{accountsOf, "a@x.vn;\xc8\xe2\xe0\xed", "line 1: .*encoding"},
		{accountsOf, "a@x.vn;Jo\xe3o Nicol\xf2", "João Nicolò"},
		{accountsOf, "a@x.vn,correct horse battery", "column 2"},
		{accountsOf, "a@x.vn,0912345678", "column 2"},
		{accountsOf, "email,password,pwd\n", "have the same meaning"},
		{accountsOf, "root: an\n", "aliases"},
		{accountsOf, "email,name\na@x.vn,\"An\nb@x.vn,\"B\"\nc@x.vn,C \"D\"", `line 2: a quotation.*b@x.vn/B/.*C "D"`},
		{accountsOf, "email,password\na@x.vn,with,comma", "line 2: the row has 3 cells"},
		{accountsOf, "email,password\na@x.vn,1.23457E+11", "line 2: .*number"},
		{accountsOf, "email,name\na@x.vn,Nguy?n", "line 2: characters"},
		{accountsOf, "email,quota\na@x.vn,500\nb@x.vn,1.024 MB\nTotal,", "line 2: invalid quota.*line 3: invalid quota.*line 4"},
		{accountsOf, "an:!$6$h:19000:0:99999:7:::\nbin:*:1", `an///\$6\$h/suspended.*line 2: the entry has no password`},
		{aliasesOf, "a: \"|/bin/prog x\"\nb: /dev/null\nc: :include:/list\nd:\nrubbish", "1: .*program.*2: .*file.*3: .*include.*4: .*no target.*5: "},
		{aliasesOf, "@a.vn @b.vn\n/^x/ a@b.vn", "1: .*whole domain.*2: patterns"},
	} {
		if got := c.read([]byte(c.file)); !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%q: %s, want %s", c.file, got, c.want)
		}
	}
	if l, err := ReadAccounts([]byte("a@x.vn;\xc8\xe2\xe0\xed"), "windows-1251"); err != nil || l.Entries[0].Name != "Иван" {
		t.Errorf("with its encoding named: %v, %v", l, err)
	}
}

func TestExportHasNoFormulaAndComesBack(t *testing.T) {
	var accounts []Account
	for i, name := range []string{"=1+1", "+84", "-x", "@SUM(A1)", "'=x", "''", `a;"=1,=2`, "Who?", "Nguyễn, \"An\""} {
		accounts = append(accounts, Account{Entry: Entry{Line: i + 2, Address: "#a@x.vn"}, Name: name, Hash: "{ARGON2ID}$m=1,t=2,+x", QuotaBytes: new(int64(i - 1)),
			QuotaMessages: new(int64(i - 1)), Suspended: new(i%2 == 0), MaySendAs: []string{"@x.vn", "b@x.vn"}})
	}
	for _, s := range ",;\t" {
		text := WriteAccounts(accounts, true, Separator(s))
		if found := regexp.MustCompile(`[\n,;\t]"*[-=+@].*`).FindString(text); found != "" {
			t.Errorf("a formula: %s", found)
		}
		back, err := ReadAccounts([]byte(text), "")
		if diff := cmp.Diff(accounts, back.Entries); err != nil || diff != "" {
			t.Error(err, diff)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, seed := range []string{"sep=;\nemail;quota\n\"a@x.vn\";1G", "a:{SSHA}x::::::userdb_quota_rule=*:bytes=1", " a: b,\n  c", "a@x.vn b", "alias,to\na,b", "#"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		_, errAccounts := ReadAccounts(raw, "")
		_, errAliases := ReadAliases(raw, "")
		for _, err := range []error{errAccounts, errAliases} {
			if err != nil && !errors.Is(err, store.ErrInvalid) {
				t.Error(err)
			}
		}
	})
}
