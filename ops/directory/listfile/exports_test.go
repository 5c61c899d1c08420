package listfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

var localDomain = Options{IsLocal: func(address string) bool { return strings.HasSuffix(strings.ToLower(address), "@x.vn") }}

// summary describes a list in one line, with messages by their codes.
func summary(raw []byte, o Options) string {
	code := func(err error) string { return strings.TrimPrefix(i18n.FromError(err).Code, "lists.") }
	remarks := func(r Remarks) (said []string) {
		for _, err := range r.Notes {
			said = append(said, "note:"+code(err))
		}
		for _, err := range r.Warnings {
			said = append(said, "warn:"+code(err))
		}
		return said
	}
	l, err := ReadAccountsWith(raw, o)
	if err != nil {
		return "error:" + code(err)
	}
	var entries []string
	for _, a := range l.Entries {
		if a.Err != nil {
			entries = append(entries, map[bool]string{true: "skip:", false: "refuse:"}[errors.Is(a.Err, ErrSkipped)]+code(a.Err))
			continue
		}
		said := []string{a.Address}
		add := func(when bool, text string) {
			if when {
				said = append(said, text)
			}
		}
		add(a.Name != "", a.Name)
		add(a.Password != "", "password="+a.Password)
		add(a.Hash != "", "hash="+a.Hash)
		if a.QuotaBytes != nil {
			said = append(said, store.FormatSize(*a.QuotaBytes))
		}
		add(a.Suspended != nil && *a.Suspended, "suspended")
		add(a.SharedMailbox, "shared")
		add(a.Aliases != nil, fmt.Sprint(a.Aliases))
		entries = append(entries, strings.Join(append(said, remarks(a.Remarks)...), " "))
	}
	return strings.Join(append(entries, remarks(l.Remarks)...), " | ")
}

const (
	md5Hex  = "0f4c1d2e3a5b69788796a5b4c3d2e1f0"
	sha1Hex = md5Hex + "01234567"
	uuid    = "7d3c2a10-1b2c-4d5e-8f90-a1b2c3d4e5f6"
)

// exports are files as other products write them, with "¦" for the separator.
var exports = []struct{ name, file, want string }{
	{"Google Workspace", `First Name [Required]¦Last Name [Required]¦Email Address [Required]¦Password [Required]¦Password Hash Function [UPLOAD ONLY]¦New Primary Email [UPLOAD ONLY]¦Status [READ ONLY]¦Recovery Email¦Home Address¦Manager Email¦Email Usage [READ ONLY]¦New Status [UPLOAD ONLY]
Thu¦Vũ¦thu@x.vn¦****¦¦¦Active¦thu@gmail.test¦1 Lê Lợi¦boss@x.vn¦0.5GB¦
Nam¦Hồ¦nam@x.vn¦` + md5Hex + `¦MD5¦¦Archived
Ly¦Tạ¦ly@x.vn¦$6$salt$hash¦crypt¦¦Active¦¦¦¦¦Suspended
Vy¦Tô¦vy@x.vn¦abcdefgh12345678¦Tiger¦¦Suspended (by admin)`,
		"thu@x.vn Thu Vũ note:placeholder | nam@x.vn Nam Hồ hash={PLAIN-MD5}" + md5Hex + " suspended | ly@x.vn Ly Tạ hash=$6$salt$hash suspended | " +
			"vy@x.vn Vy Tô suspended warn:opaque-password"},
	{"Microsoft 365 admin center", `Block credential¦Display name¦First name¦Last name¦Password never expires¦Proxy addresses¦Soft deletion time stamp¦State¦User principal name
False¦Vũ Thu¦Thu¦Vũ¦False¦smtp:t+news@x.vn+SMTP:thu.vu@x.vn+smtp:thu@x.onmicrosoft.com¦¦CO¦thu@x.vn
True¦Hồ Nam¦¦¦True¦SMTP:nam@x.onmicrosoft.com¦¦Huế¦nam@x.vn
False¦Old¦¦¦¦¦2025-03-01 08:00:00Z¦¦old@x.vn
False¦Guest¦¦¦¦SMTP:g@else.test¦¦¦g_else.test#EXT#@x.onmicrosoft.com`,
		"thu.vu@x.vn Vũ Thu [t+news@x.vn] note:routing-address | nam@x.vn Hồ Nam suspended note:routing-address | skip:deleted | skip:guest"},
	{"Microsoft 365 in Vietnamese", "Tên hiển thị¦Tên chính của người dùng¦Tên¦Họ¦Chặn thông tin xác thực¦Trạng thái\nVũ Thu¦thu@x.vn¦Thu¦Vũ¦Đúng¦Huế",
		"thu@x.vn Vũ Thu suspended"},
	{"Microsoft 365 template", "User Name¦Display Name¦Alternate email address¦Address¦State or Province\nthu@x.vn¦Vũ Thu¦t@else.test¦Vinh¦NA", "thu@x.vn Vũ Thu"},
	{"Entra ID", `userPrincipalName¦displayName¦surname¦mail¦givenName¦userType¦accountEnabled¦state¦alternateEmailAddress
thu@x.onmicrosoft.com¦Vũ Thu¦Vũ¦thu@x.vn¦Thu¦Member¦True¦Huế¦t@else.test
nam@x.vn¦Hồ Nam¦¦¦¦Member¦False
g@x.vn¦G¦¦g@else.test¦¦Guest¦True`, "thu@x.vn Vũ Thu | nam@x.vn Hồ Nam suspended note:address-from-upn | skip:guest"},
	{"Entra ID template", "version:v1.0\nName [displayName] Required¦User name [userPrincipalName] Required¦Initial password [passwordProfile] Required¦" +
		"Block sign in (Yes/No) [accountEnabled] Required\nVũ Thu¦thu@x.vn¦first-Pass1¦No\nHồ Nam¦nam@x.vn¦¦Yes",
		"thu@x.vn Vũ Thu password=first-Pass1 | nam@x.vn Hồ Nam suspended"},
	{"Graph PowerShell", `#TYPE Microsoft.Graph.PowerShell.Models.MicrosoftGraphUser
"AccountEnabled"¦"DisplayName"¦"Mail"¦"ProxyAddresses"¦"UserPrincipalName"
¦"Vũ Thu"¦"thu@x.vn"¦"System.String[]"¦"thu@x.vn"`, "thu@x.vn Vũ Thu | warn:empty-status | warn:type-names"},
	{"Exchange Get-Mailbox", `#TYPE Selected.Microsoft.Exchange.Data.Directory.Management.Mailbox
"Name"¦"Alias"¦"DisplayName"¦"UserPrincipalName"¦"WindowsEmailAddress"¦"PrimarySmtpAddress"¦"EmailAddresses"¦"RecipientType"¦"RecipientTypeDetails"¦"AccountDisabled"¦"ProhibitSendQuota"¦"ProhibitSendReceiveQuota"¦"UseDatabaseQuotaDefaults"¦"ForwardingSmtpAddress"
"thu"¦"thu"¦"Vũ Thu"¦"thu@corp.local"¦"thu@x.vn"¦"thu@x.vn"¦"X500:/o=X/ou=Exchange Administrative Group (FYD)/cn=thu SIP:sip@x.vn SMTP:thu@x.vn smtp:vt@x.vn"¦"UserMailbox"¦"UserMailbox"¦"False"¦"49 GB (52,613,349,376 bytes)"¦"49.5 GB (53,150,220,288 bytes)"¦"False"¦
"nam"¦"nam"¦"Hồ Nam"¦¦¦"nam@x.vn"¦"X400:C=US;A= ;P=X;S=Nam;;SMTP:nam@x.vn"¦"UserMailbox"¦"UserMailbox"¦"True"¦"Unlimited"¦"Unlimited"¦"True"¦"smtp:n@else.test"
"info"¦"info"¦"Info"¦¦¦"info@x.vn"¦¦"UserMailbox"¦"SharedMailbox"¦"True"¦¦"2 GB"
"d"¦"d"¦"Discovery"¦¦¦"d@x.vn"¦¦"UserMailbox"¦"DiscoveryMailbox"¦"True"
"all"¦"all"¦"All"¦¦¦"all@x.vn"¦¦¦"MailUniversalDistributionGroup"`,
		"thu@x.vn Vũ Thu 50688MiB [vt@x.vn] | nam@x.vn Hồ Nam suspended warn:forwarding | info@x.vn Info 2GiB shared | skip:system-mailbox | skip:not-a-mailbox"},
	{"Exchange admin center", "DISPLAY NAME¦MAILBOX TYPE¦EMAIL ADDRESS\nVũ Thu¦User (Archive)¦thu@x.vn\nPhòng họp¦Room¦hop@x.vn\nX¦Novel¦x@x.vn",
		"thu@x.vn Vũ Thu | hop@x.vn Phòng họp shared | x@x.vn X warn:unknown-kind"},
	{"Active Directory", "Name¦SamAccountName¦mail¦EmailAddress¦userAccountControl\nVũ Thu¦vthu¦thu@x.vn¦thu@x.vn¦66048\nHồ Nam¦hnam¦nam@x.vn¦nam@x.vn¦514",
		"thu@x.vn Vũ Thu | nam@x.vn Hồ Nam suspended"},
	{"Kerio Connect", `Name¦Password¦FullName¦Enable¦DataSource¦Groups¦MailAddress¦ItemLimit¦DiskSizeLimit (kB)¦ConsumedSize (kB)
thu¦D3S:` + sha1Hex + `¦Vũ Thu¦Yes¦Internal¦all¦"vu.thu,thu"¦¦1048576¦12
nam¦first-Pass1¦Hồ Nam¦No¦Internal`, "thu Vũ Thu 1GiB [vu.thu] warn:opaque-password | nam Hồ Nam password=first-Pass1 suspended"},
	{"Zimbra admin console", "thu@x.vn¦" + uuid + "¦account¦Vũ Thu¦active¦¦¦\"2025.01.02, 03:04:05 ICT\"\nnam@x.vn¦" + uuid + "¦account¦Hồ Nam¦closed\nall@x.vn¦" + uuid + "¦dl",
		"thu@x.vn Vũ Thu | nam@x.vn Hồ Nam suspended | skip:not-a-mailbox"},
	{"zmprov", `# name thu@x.vn
displayName: Vũ Thu
mail: thu@x.vn
userPassword: VALUE-BLOCKED
zimbraAccountStatus: active
zimbraMailAlias: a@x.vn
zimbraMailAlias: b@x.vn
zimbraMailQuota: 1073741824
zimbraPrefMailSignature: Regards
zimbraMailAlias: boss@x.vn

# name nam@x.vn
userPassword: {SSHA512}abcd
zimbraAccountStatus: locked

# name galsync.q1@x.vn
zimbraIsSystemResource: TRUE`, "thu@x.vn Vũ Thu 1GiB [a@x.vn b@x.vn] note:placeholder | nam@x.vn hash={SSHA512}abcd suspended | skip:system-mailbox"},
	{"cPanel", "Email¦Password¦Quota\nthu@x.vn¦first-Pass1¦250", "thu@x.vn password=first-Pass1 250MiB | note:cpanel-quota"},
	{"cPanel without headings", "thu¦first-Pass1¦x.vn¦1024", "thu@x.vn password=first-Pass1 1GiB | note:cpanel-quota"},
	{"quotas too small for cPanel", "Email¦Password¦Quota\nthu@x.vn¦first-Pass1¦5", "refuse:invalid-quota"},
	{"cPanel's shadow file", "thu:*LOCKED*$6$salt$hash:19000::::::\nnam:{PLAIN}VALUE-BLOCKED", "thu hash=$6$salt$hash suspended | nam note:placeholder"},
	{"cPanel's uapi", `{"result": {"data": [{"email": "thu@x.vn", "login": "thu@x.vn", "user": "thu", "domain": "x.vn", "diskquota": "250.00", "_diskquota": 262144000,
"suspended_login": 1}]}}`, "thu@x.vn 250MiB suspended"},
	{"Graph JSON", `{"@odata.nextLink": "more", "value": [{"mail": "thu@x.vn", "displayName": "Vũ Thu", "accountEnabled": false, "proxyAddresses": ["smtp:a@x.vn"]}]}`,
		"thu@x.vn Vũ Thu suspended [a@x.vn] | warn:json-page"},
	{"logins in Name", "Name¦Full name\nThu¦Vũ Thu", "Thu Vũ Thu"},
	{"names in Name", "Name¦Password\nThu¦first-Pass1", "error:no-address-column"},
	{"personal address first", "Email¦Username\nthu@gmail.test¦thu@x.vn", "thu@x.vn | note:address-column"},
	{"recovery address", "Email (recovery)¦Tài khoản¦Khoa\nboss@x.vn¦thu¦Toán", "thu"},
	{"only a manager's address", "Full name¦Manager Email\nVũ Thu¦boss@x.vn", "error:no-address-column"},
	{"two address columns", "Email¦Mail\nthu@x.vn¦nam@x.vn", "error:duplicate-column"},
	{"unknown status", "Email¦Status\nthu@x.vn¦On leave\nnam@x.vn¦Deleted", "refuse:yes-or-no | skip:deleted"},
	{"unknown status column", "Email¦Access\nthu@x.vn¦Blocked", "thu@x.vn | warn:ignored-status"},
	{"scheme in the heading", "Email¦Password (SHA-1)\nthu@x.vn¦" + sha1Hex, "thu@x.vn hash={SHA1}" + sha1Hex},
	{"hash of another function", "Email¦Password¦Hash function\nthu@x.vn¦" + sha1Hex + "¦MD5", "thu@x.vn warn:opaque-password"},
	{"row of totals", "Username¦Item limit\ntong¦5000.0\nTổng cộng¦5000", "tong | refuse:no-address"},
	{"shared mailbox in Active Directory", "mail¦Enabled¦msExchRecipientTypeDetails\ninfo@x.vn¦False¦4", "info@x.vn shared"},
	{"DES among hashes", "Email¦Password\nthu@x.vn¦abJnggxhB/yWI\nnam@x.vn¦$1$salt$hash", "thu@x.vn warn:opaque-password | nam@x.vn hash=$1$salt$hash"},
}

func TestExportsOfOtherProducts(t *testing.T) {
	for _, c := range exports {
		for _, saved := range []struct{ separator, end string }{{",", "\r\n"}, {";", "\n"}, {"\t", "\r"}} {
			file := strings.NewReplacer("¦", saved.separator, "\n", saved.end).Replace(c.file)
			if got := summary([]byte(file), localDomain); got != c.want {
				t.Errorf("%s with %q:\n got %s\nwant %s", c.name, saved, got, c.want)
				break
			}
		}
	}
}

func TestOnlyPasswordsBecomePasswords(t *testing.T) {
	for want, cells := range map[string][]string{
		"note:placeholder": {"VALUE-BLOCKED", "value-blocked", "************", "••••••••••", "XXXXXXXXXX", "<hidden>", "[REDACTED]", "(not set)", "N/A",
			"System.Security.SecureString", "!", "x", "*", "Không thay đổi", "Giữ nguyên", "{PLAIN}VALUE-BLOCKED", "***hidden***", "not available"},
		"warn:opaque-password": {"SHA:" + sha1Hex, "*" + strings.ToUpper(sha1Hex), md5Hex + ":pepper", "$S$D" + sha1Hex, "{NT}" + md5Hex,
			"pbkdf2:sha256:600000$salt$" + sha1Hex, "md5" + md5Hex, "Su********24", md5Hex + "0123456789abcdef01234567"},
		"hash=.*":              {md5Hex, strings.ToUpper(sha1Hex), "{CRAM-MD5}00", "X03MO1qnZdYdgyfeuILPmQ==", "e1NTSEF9YnV3Q240UFBYblhvM3VMTnoxS1o4bG5vMEJkM0d1R0Q="},
		"hash=.* suspended":    {"!$6$salt$hash"},
		"password=[^ ]+( .*)?": {"hidden-valley7", "!Start2024", "$ecret$auce", "Sha:dow2024", "(Hanoi2024)", "correct horse", "{PLAIN}" + md5Hex, "System.Admin1", "abJnggxhB/yWI"},
	} {
		for _, cell := range cells {
			if got := summary([]byte("email,password\na@x.vn,"+cell), Options{}); !regexp.MustCompile("^a@x.vn " + want + "$").MatchString(got) {
				t.Errorf("%s: got %s, want %s", cell, got, want)
			}
		}
	}
}

func TestLegacyVietnamese(t *testing.T) {
	for _, c := range []struct{ file, encoding, want string }{
		{"Email;H\xe4 v\xb5 t\xaan\na@x.vn;L\xaa Th\xde Th\xad", "", "a@x.vn Lê Thị Thư"},
		{"Email;Hä vµ tªn\na@x.vn;Lª ThÞ Th\u00ad\nb@x.vn;Trần Tú\nc@x.vn;Lê Hà", "", "a@x.vn Lê Thị Thư | b@x.vn Trần Tú | c@x.vn Lê Hà"},
		{"email,name\na@x.vn,Phaïm Thò Nguyeät", "", "a@x.vn Phạm Thị Nguyệt"},
		{"email,name\na@x.vn,Ph\xd5m Th\xb8 Nguy\xaet", "", "a@x.vn Phạm Thị Nguyệt"},
		{"email,name\na@x.vn,Kh\xb6m", "", "refuse:legacy-letters"},
		{"email,name\na@x.vn,Kh\xb6m", "TCVN3", "a@x.vn Khảm"},
		{"email,name\na@x.vn,Kh¶m", "abc", "a@x.vn Khảm"},
		{"email,name\na@x.vn,Kh¶m", "utf-8", "a@x.vn Kh¶m"},
		{"email,name\na@x.vn,Phan N\xeb", "", "refuse:legacy-letters"},
		{"email,name\na@x.vn,Hà Minh Luòa", "", "refuse:legacy-letters"},
		{"email,name\na@x.vn,Hà Minh Luòa", "windows-1258", "a@x.vn Hà Minh Lụa"},
		{"email,name\na@x.vn,Loïc Müller", "", "a@x.vn Loïc Müller"},
	} {
		if got := summary([]byte(c.file), Options{Encoding: c.encoding}); got != c.want {
			t.Errorf("%q as %q: got %s, want %s", c.file, c.encoding, got, c.want)
		}
	}
}

func TestZimbraDistributionLists(t *testing.T) {
	const file = "# distributionList all@x.vn memberCount=2\nmail: all@x.vn\nzimbraMailForwardingAddress: a@x.vn\nzimbraMailForwardingAddress: b@x.vn\n\nmembers\na@x.vn\nb@x.vn"
	if got := aliasesOf([]byte(file)); got != "all@x.vn[a@x.vn b@x.vn]" {
		t.Error(got)
	}
}

func FuzzExports(f *testing.F) {
	for _, c := range exports {
		f.Add([]byte(strings.ReplaceAll(c.file, "¦", ",")))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		l, err := ReadAccountsWith(raw, localDomain)
		if err != nil && !errors.Is(err, store.ErrInvalid) {
			t.Error(err)
		}
		for _, a := range l.Entries {
			if isPlaceholder(a.Password) {
				t.Errorf("the placeholder %q became a password", a.Password)
			}
		}
	})
}
