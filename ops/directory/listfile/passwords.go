package listfile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/sasl/foreign"
)

// placeholderWords are what programs and people write instead of a password, as key returns them.
const placeholderWords = "valueblocked hidden redacted masked encrypted hashed protected unchanged nochange notchanged na none null nil " +
	"undefined unknown empty blank notset unset notavailable unavailable notapplicable notexported notshown notdisplayed nopassword " +
	"withheld removed omitted filtered sanitized obfuscated censored confidential sameasbefore keepexisting " +
	"passwordhidden hiddenpassword passwordnotset passwordunchanged encryptedpassword " +
	"an daan bian khong khongco chuaco chuadat khongdoi khongthaydoi giunguyen nhucu khongro khongbiet damahoa khonghienthi"

var (
	// maskForm matches a row of masking characters, the markers of shadow files, and words in brackets.
	maskForm = regexp.MustCompile(`(?i)^[*•●○◦∙·⋅■□▪▫◆★∗＊⁎✱█x×#?!._\x{2010}-\x{2015}\x{FFFD} -]+$|^\*(LK|NP|LOCKED)\*$|^\\N$|` +
		`^[<(\[{*«]+[\pL /_-]+[>)\]}*»]+$`)
	wordsForm = regexp.MustCompile(`^\$?\pL[\pL /._-]*$`)
	// partMask matches a password of which only some characters are shown.
	partMask = regexp.MustCompile(`\*{4}|[•●]{2}`)
	computed = regexp.MustCompile(`^(\d[.,]\d+E\+\d+|#(NAME\?|VALUE!|REF!|N/A|DIV/0!|NUM!|NULL!|SPILL!|#+))$`)
	// desForm matches the traditional crypt(3). Its last character encodes only four bits.
	desForm = regexp.MustCompile(`^[./0-9A-Za-z]{12}[.26AEIMQUYcgkosw]$`)
	// lockPrefix is what usermod, FreeBSD and cPanel put before the hash of a suspended user.
	lockPrefix = regexp.MustCompile(`^(!+|\*LOCKED\*|\*LK\*)+`)
)

// isPlaceholder reports whether a cell stands for a password that the file does not reveal.
func isPlaceholder(cell string) bool {
	return maskForm.MatchString(cell) || dotNetType.MatchString(cell) || wordsForm.MatchString(cell) && oneOf(key(cell), placeholderWords)
}

// hashFunctions maps the names of hash functions, without punctuation, to the schemes of package foreign.
var hashFunctions = map[string]string{
	"md5": "PLAIN-MD5", "plainmd5": "PLAIN-MD5", "smd5": "SMD5", "sha": "SHA1", "sha1": "SHA1", "ssha": "SSHA", "sha256": "SHA256", "ssha256": "SSHA256",
	"sha512": "SHA512", "ssha512": "SSHA512", "crypt": "CRYPT", "bcrypt": "CRYPT", "md5crypt": "CRYPT", "sha256crypt": "CRYPT",
	"sha512crypt": "CRYPT", "plain": plainScheme, "plaintext": plainScheme, "clear": plainScheme, "cleartext": plainScheme,
}

const (
	plainScheme   = "PLAIN"
	unknownScheme = "?"
)

var notAlphanumeric = regexp.MustCompile(`[^a-z0-9]+`)

func schemeNamed(name string) string {
	return hashFunctions[notAlphanumeric.ReplaceAllString(mime.FoldText(name), "")]
}

// findScheme learns what the column of passwords holds as a whole.
func (t *accountTable) findScheme() {
	said := remark.FindString(cmp.Or(t.heading(colHash), t.heading(colPassword))) // as in "Password (MD5)"
	if t.scheme = schemeNamed(said); t.scheme == "" && oneOf(key(strings.Trim(said, "()[]")), "hash hashed encrypted mahoa damahoa bam") {
		t.scheme = unknownScheme
	}
	// One DES hash looks like any password of 13 characters, but a column of them does not.
	i := slices.Index(t.columns, colPassword)
	different := map[string]bool{}
	filled, hashes := t.count(i, func(cell string) bool {
		different[cell] = true
		return desForm.MatchString(cell) || foreign.LooksHashed(cell) && !strings.HasPrefix(cell, "{PLAIN}")
	})
	t.desCrypt = hashes == filled && (len(different) >= 4 || t.some(i, func(cell string) bool { return !desForm.MatchString(cell) }))
}

// readPassword sets the password or the hash of an account, or neither if the file has none that is usable.
func (t *accountTable) readPassword(a *Account, r row) {
	scheme := t.scheme
	if name := t.cell(r, colScheme); !isAbsent(name) {
		scheme = cmp.Or(schemeNamed(name), unknownScheme)
	}
	if cell := t.cell(r, colHash); cell != "" {
		a.setHash(cell, scheme)
	}
	switch cell := t.raw(r, colPassword); {
	case cell == "":
	case computed.MatchString(cell) || slices.Contains(r.converted, slices.Index(t.columns, colPassword)):
		a.fail(i18n.Errorf(nil, "lists.password-converted",
			"the spreadsheet converted the password to a number or formula: format the column as text and enter it again"))
	case t.desCrypt && desForm.MatchString(cell):
		a.warn(errOpaquePassword)
	case t.has(colHash): // the scheme is about that column
		a.setPassword(cell, "")
	default:
		a.setPassword(cell, scheme)
	}
}

var (
	errPlaceholder    = i18n.Errorf(nil, "lists.placeholder", "the file has a placeholder instead of a password")
	errOpaquePassword = i18n.Errorf(nil, "lists.opaque-password",
		"the password in the file is masked, encrypted or hashed in a way that cannot be verified, so it is not imported")
)

// setPassword reads a cell that may hold a password, a hash or a placeholder. The scheme is "" unless
// the file names it elsewhere.
func (a *Account) setPassword(cell, scheme string) {
	plain, marked := foreign.Plain(cell)
	unlocked := foreign.Unwrap(lockPrefix.ReplaceAllString(cell, ""))
	switch {
	case marked:
		a.setPlain(plain)
	case scheme == plainScheme && !foreign.LooksHashed(cell):
		a.setPlain(cell)
	case scheme != "" || foreign.LooksHashed(unlocked) || foreign.DigestScheme(cell) != "":
		a.setHash(cell, scheme)
	case isPlaceholder(cell):
		a.note(errPlaceholder)
	case foreign.LooksOpaque(unlocked) || partMask.MatchString(cell):
		a.warn(errOpaquePassword)
	default:
		a.Password = cell
	}
}

func (a *Account) setPlain(password string) {
	if isPlaceholder(password) {
		a.note(errPlaceholder)
	} else {
		a.Password = password
	}
}

// setHash reads a cell that is not a password. Whether the hash can be verified is checked only when
// an account is created with it.
func (a *Account) setHash(cell, scheme string) {
	hash := foreign.Unwrap(lockPrefix.ReplaceAllString(cell, ""))
	switch {
	case isPlaceholder(cell):
		a.note(errPlaceholder)
		return
	case lockPrefix.MatchString(cell):
		a.Suspended = new(true)
	}
	switch {
	case foreign.LooksHashed(hash):
	case scheme == unknownScheme && foreign.DigestScheme(hash) == "", scheme == "CRYPT" && desForm.MatchString(hash),
		oneOf(scheme, "PLAIN-MD5 SHA1 SHA256 SHA512") && foreign.DigestScheme(hash) != scheme: // no password would match it
		a.warn(errOpaquePassword)
		return
	case scheme != "" && scheme != unknownScheme:
		hash = "{" + scheme + "}" + hash
	}
	a.Hash = cmp.Or(a.Hash, hash)
}
