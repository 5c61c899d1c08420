package listfile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/sasl/foreign"
	"github.com/quorumail/quorumail/store"
)

// Account is what a list says of one. What is empty or nil is not said.
type Account struct {
	Entry
	Name          string
	Password      string // in the clear
	Hash          string // counts before Password
	QuotaBytes    *int64 // 0: the cluster's default; store.Unlimited: no limit
	QuotaMessages *int64
	Suspended     *bool
	MaySendAs     []string
	Shared        string // its name below "Shared/"
}

const emailHeadings = "email mail emailaddress mailaddress primaryemail primarysmtpaddress diachiemail diachimail diachithu thudientu diachithudientu"

var accountHeadings = headings{
	colEmail:         emailHeadings,
	colAddress:       "address diachi",
	colUser:          "user username login account mailbox userprincipalname taikhoan tentaikhoan tendangnhap nguoidung hopthu",
	colDomain:        "domain tenmien",
	colName:          "name fullname displayname realname hoten hovaten tenhienthi tendaydu tennhanvien",
	colFirstName:     "firstname givenname",
	colLastName:      "lastname surname familyname",
	colFamilyName:    "ho hodem holot hovatendem hovatenlot",
	colMiddleName:    "tendem tenlot",
	colGivenName:     "ten",
	colPassword:      "password passwd pass pwd userpassword initialpassword newpassword matkhau matkhaubandau matkhaumoi matma",
	colHash:          "passwordhash hash hashedpassword crypt mabam",
	colQuota:         "quota quotabytes quotamb quotagb dungluong dungluongmb dungluonggb hanmuc hanngach",
	colQuotaMessages: "quotamessages sothutoida",
	colSuspended:     "suspended disabled locked khoa bikhoa tamkhoa tamngung",
	colActive:        "active enabled status state hoatdong kichhoat trangthai",
	colMaySendAs:     "maysendas",
	colShared:        "shared",
}

// ReadAccounts reads CSV or a passwd-file. The encoding may be "".
func ReadAccounts(raw []byte, encoding string) (List[Account], error) {
	text, err := decode(raw, encoding)
	switch {
	case err != nil:
		return List[Account]{}, err
	case mostly(text, passwdForm):
		return readPasswd(text), nil
	case mostly(text, aliasesForm):
		return List[Account]{}, errAliases
	}
	t, err := readTable(text, accountHeadings)
	if err == nil && t.headings == nil {
		err = t.guessColumns()
	}
	switch {
	case err != nil:
		return List[Account]{}, err
	case !t.has(colPassword) && slices.ContainsFunc(t.headings, func(h string) bool { return oneOf(key(h), "targets target goto destination") }):
		return List[Account]{}, errAliases
	case !t.choose(colAddress, colEmail, colAddress, colUser):
		return List[Account]{}, i18n.Errorf(store.ErrInvalid, "lists.no-address-column",
			`no address column found: name one column "email", and separate the columns with commas, semicolons or tabs`)
	}
	l := listOf(t, t.account)
	refuseStrayWords(l.Entries)
	return l, nil
}

var errAliases = i18n.Errorf(store.ErrInvalid, "lists.aliases-not-accounts", "the file contains aliases, not accounts")

func (t *table) account(r row) Account {
	a := Account{Entry: t.entry(r), Name: oneLine(t.name(r)), Hash: t.cell(r, colHash), Shared: t.cell(r, colShared),
		MaySendAs: splitAddresses(t.cell(r, colMaySendAs))}
	a.setPassword(t.raw(r, colPassword))
	if lostLetter.MatchString(a.Name) && t.raw(r, colQuotaMessages) == "" { // what we have exported has that cell, and has lost nothing
		a.fail(i18n.Errorf(nil, "lists.lost-letters",
			"characters in the name were lost because the file was saved in the wrong encoding: save the original as CSV UTF-8"))
	}
	var err error
	a.QuotaBytes, err = parseLimit(t.cell(r, colQuota), sizeIn(unitOf(t.heading(colQuota))))
	a.fail(err)
	a.QuotaMessages, err = parseLimit(t.cell(r, colQuotaMessages), parseCount)
	a.fail(err)
	for _, column := range []string{colSuspended, colActive} {
		suspended, err := parseSuspended(column, t.cell(r, column))
		a.Suspended = cmp.Or(a.Suspended, suspended)
		a.fail(err)
	}
	return a
}

// name is the whole name, or its parts put together.
func (t *table) name(r row) string {
	var parts []string
	for _, column := range []string{colFirstName, colLastName, colFamilyName, colMiddleName, colGivenName} {
		parts = append(parts, strings.Fields(t.cell(r, column))...)
	}
	return cmp.Or(t.cell(r, colName), strings.Join(parts, " "))
}

var computed = regexp.MustCompile(`^(\d[.,]\d+E\+\d+|#(NAME\?|VALUE!|REF!|N/A|#+))$`)

func (a *Account) setPassword(cell string) {
	switch plain, ok := foreign.Plain(cell); {
	case ok:
		a.Password = plain
	case foreign.LooksHashed(cell):
		a.Hash = cmp.Or(a.Hash, cell)
	case computed.MatchString(cell):
		a.fail(i18n.Errorf(nil, "lists.password-converted",
			"the spreadsheet converted the password to a number or formula: format the column as text and enter it again"))
	default:
		a.Password = cell
	}
}

// refuseStrayWords keeps a "Total" below a list of whole addresses from becoming an account.
func refuseStrayWords(accounts []Account) {
	if !slices.ContainsFunc(accounts, func(a Account) bool { return hasAt(a.Address) }) {
		return
	}
	for i := range accounts {
		if a := &accounts[i]; !hasAt(a.Address) {
			a.fail(i18n.Errorf(nil, "lists.no-at-sign", `the address has no "@", unlike those on other lines`))
		}
	}
}
