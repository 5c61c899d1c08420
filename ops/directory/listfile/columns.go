package listfile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

var (
	loginForm  = lazy.Regexp(`^[\w.+'-]+$`)
	properNoun = lazy.Regexp(`^[A-Z][a-z]+$`)

	errNoAddressColumn = i18n.Errorf(store.ErrInvalid, "lists.no-address-column",
		`no address column found: name one column "email", and separate the columns with commas, semicolons or tabs`)
)

// chooseColumns decides, by headings and cells, which columns describe the accounts.
func (t *accountTable) chooseColumns() error {
	t.dropOtherMeanings()
	if err := t.chooseAddress(); err != nil {
		return err
	}
	for _, column := range []string{colName, colFirstName, colLastName, colKind} {
		t.keepBest(column)
	}
	if quotas := t.indexes(colQuota); slices.ContainsFunc(quotas, func(i int) bool { return productQuotaUnits[t.keys[i]] != "" }) {
		t.keepBest(colQuota)
	}
	for _, column := range []string{colDomain, colFamilyName, colMiddleName, colGivenName, colPassword, colHash, colScheme, colQuota,
		colQuotaMessages, colMaySendAs, colShared} {
		if found := t.dropEmpty(column); len(found) > 1 {
			return t.errDuplicate(found[0], found[1])
		}
	}
	t.warnOfLostColumns()
	return nil
}

// dropOtherMeanings ignores the columns whose heading we know, but which hold something else.
func (t *accountTable) dropOtherMeanings() {
	microsoft := t.has(colUPN) || t.hasKey("objectid blockcredential accountenabled")
	for i, column := range t.columns {
		switch k := t.keys[i]; {
		case oneOf(column, "email address user") && otherAddress().MatchString(mime.FoldText(remark().FindString(t.headings[i]))),
			oneOf(k, "alias bidanh") && !t.some(i, hasAt), // Exchange's Alias is a nickname
			column == colUserType && !microsoft,
			// "State" is also a province, and "Khoa" a faculty. "CO" is Colorado, and not "có".
			(k == "state" || k == "khoa" || k == "trangthai" && microsoft) && !t.isEmpty(i) &&
				!t.some(i, func(cell string) bool { return cell != "CO" && statusOf(column, cell) != statusUnknown }):
			t.columns[i] = ""
		}
	}
}

// ranked returns the positions of the columns with a meaning, best heading first.
func (t *accountTable) ranked(column string) []int {
	found := t.indexes(column)
	slices.SortStableFunc(found, func(i, j int) int {
		return cmp.Compare(accountHeadings.rank(column, t.keys[i]), accountHeadings.rank(column, t.keys[j]))
	})
	return found
}

// dropUnless ignores the columns with a meaning that fail a test, unless all do. It returns the
// remaining ones, best heading first.
func (t *accountTable) dropUnless(column string, keep func(i int) bool) []int {
	if found := t.indexes(column); len(found) > 1 && slices.ContainsFunc(found, keep) {
		for _, i := range found {
			if !keep(i) {
				t.columns[i] = ""
			}
		}
	}
	return t.ranked(column)
}

func (t *accountTable) dropEmpty(column string) []int {
	return t.dropUnless(column, func(i int) bool { return !t.isEmpty(i) })
}

// keepBest leaves one of the columns with a meaning, and returns its position or -1.
func (t *accountTable) keepBest(column string) int {
	found := t.dropEmpty(column)
	if len(found) == 0 {
		return -1
	}
	for _, i := range found[1:] {
		t.columns[i] = ""
	}
	return found[0]
}

// chooseAddress turns the column that names the accounts into colAddress.
func (t *accountTable) chooseAddress() error {
	if err := t.keepOneEmail(); err != nil {
		return err
	}
	t.dropUnless(colUser, func(i int) bool { return t.most(i, hasAt) })
	primary, email, street, upn, user := t.keepBest(colPrimary), t.keepBest(colEmail), t.keepBest(colAddress), t.keepBest(colUPN), t.keepBest(colUser)
	login := t.loginInName()
	if login >= 0 && t.isKerio(email) {
		t.choose("", colPrimary, colAddress, colUser)
		t.columns[login], t.columns[email], t.addressIsLogin = colAddress, colAliases, true
		return nil
	}
	present := slices.DeleteFunc([]int{primary, email, street, upn, user, login}, func(i int) bool { return i < 0 })
	if len(present) == 0 {
		if t.hasKey("proxyaddresses emailaddresses") {
			t.addressIsLogin = true
			return nil
		}
		return errNoAddressColumn
	}
	chosen := present[max(0, slices.IndexFunc(present, func(i int) bool {
		return t.most(i, hasAt) || t.most(i, loginForm().MatchString) && (i != street || upn < 0 && user < 0)
	}))]
	if chosen == email && t.isExternal(email) && user >= 0 && t.hasLocal(user) {
		t.note(i18n.Errorf(nil, "lists.address-column",
			"the accounts are taken from column %q, because column %q has no address in a local domain", t.headings[user], t.headings[email]))
		chosen = user
	}
	for _, i := range present {
		if i != upn && i != login {
			t.columns[i] = ""
		}
	}
	if login >= 0 && chosen != login && len(t.indexes(colName)) == 1 && t.has(colFirstName) && t.has(colLastName) {
		t.columns[login] = "" // the parts make a better name
	}
	t.columns[chosen], t.addressIsLogin = colAddress, chosen == upn || chosen == user || chosen == login
	return nil
}

// keepOneEmail decides between columns such as "Email" and "Mail". If both may hold the accounts
// and they differ, the administrator has to decide.
func (t *accountTable) keepOneEmail() error {
	if t.has(colPrimary) {
		return nil
	}
	t.dropEmpty(colEmail)
	t.dropUnless(colEmail, func(i int) bool { return t.most(i, hasAt) })
	found := t.dropUnless(colEmail, func(i int) bool { return !t.isExternal(i) })
	for _, i := range found[min(1, len(found)):] {
		differs := func(r row) bool { return r.at(i) != "" && !strings.EqualFold(r.at(i), r.at(found[0])) }
		if oneOf(t.keys[i], emailHeadings) && slices.ContainsFunc(t.rows, differs) {
			return t.errDuplicate(found[0], i)
		}
	}
	return nil
}

func (t *accountTable) hasLocal(i int) bool {
	return t.isLocal != nil && t.some(i, func(cell string) bool { return hasAt(cell) && t.isLocal(input.BareAddress(cell)) })
}

// isExternal reports whether column i holds addresses, none of which is in a local domain.
func (t *accountTable) isExternal(i int) bool {
	return t.isLocal != nil && t.most(i, hasAt) && !t.hasLocal(i)
}

// loginInName returns the position of a column "Name" that holds logins or addresses, or -1.
func (t *accountTable) loginInName() int {
	fullName := slices.ContainsFunc(t.indexes(colName), func(i int) bool { return t.keys[i] != "name" })
	for i, k := range t.keys {
		if oneOf(k, "name ten") && t.most(i, func(cell string) bool {
			return loneAddress().MatchString(cell) || loginForm().MatchString(cell) && (fullName && k == "name" || !properNoun().MatchString(cell))
		}) {
			return i
		}
	}
	return -1
}

// isKerio reports whether the column at email is Kerio Connect's MailAddress, which lists all the
// addresses of a user without their domain.
func (t *accountTable) isKerio(email int) bool {
	if email < 0 || t.keys[email] != "mailaddress" {
		return false
	}
	isList := func(cell string) bool { return len(input.SplitAddresses(cell)) > 1 }
	return t.hasKey("datasource publishingal") || t.some(email, isList) || t.hasKey("fullname") && !t.most(email, hasAt)
}

// blockedHeading matches the key of a heading that speaks of blocking, in the major languages.
var blockedHeading = lazy.Regexp(`blocked|blockiert|blokow|bloqu|blocc|suspend|sospes|gesperrt|deaktiv|desactiv|deactiv|^disabled|(user|login|account)(is)?(disabled|locked)`)

func isForeignYes(cell string) bool {
	return isYes(cell) || oneOf(word(cell), "ja oui si sim tak wahr vrai verdadero vero")
}

// warnOfLostColumns names the columns that matter, but from which nothing can be learned.
func (t *accountTable) warnOfLostColumns() {
	hasStatus := t.has(colSuspended) || t.has(colActive) || t.has(colAccountControl)
	isBlocked := func(cell string) bool {
		return oneOf(word(cell), "suspended blocked locked bikhoa dakhoa tamkhoa bichan")
	}
	for i, column := range t.columns {
		switch {
		case column == colAliases && t.some(i, dotNetType().MatchString):
			t.warn(i18n.Errorf(nil, "lists.type-names",
				"column %q holds .NET type names instead of addresses, so no aliases are imported: export it again with its values joined (-join ';')", t.headings[i]))
			t.columns[i] = ""
		case t.keys[i] == "accountenabled" && len(t.rows) > 0 && t.isEmpty(i):
			t.warn(i18n.Errorf(nil, "lists.empty-status",
				"column %q is empty, so blocked users cannot be told from the others: export it again with that property selected", t.headings[i]))
		case column == "" && !hasStatus && (t.some(i, isBlocked) || blockedHeading().MatchString(t.keys[i]) && t.some(i, isForeignYes)):
			t.warn(i18n.Errorf(nil, "lists.ignored-status",
				`column %q seems to mark blocked users, but is ignored: rename it to "status", or remove it`, t.headings[i]))
		}
	}
}
