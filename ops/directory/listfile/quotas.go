package listfile

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
)

// productQuotaUnits has the unit of a bare number for the quota columns of Exchange, Zimbra, Kerio
// Connect and cPanel. In all of them, a KB is 1024 bytes.
var productQuotaUnits = map[string]string{
	"prohibitsendreceivequota": "b", "prohibitsendquota": "b", "zimbramailquota": "b", "disksizelimit": "k", "diskquota": "m",
}

var binaryUnits = strings.NewReplacer("kb", "k", "mb", "m", "gb", "g", "tb", "t")

// findQuotaUnit finds the unit of bare numbers in the column of quotas.
func (t *accountTable) findQuotaUnit() {
	heading := t.heading(colQuota)
	t.quotaUnit = unitOf(heading)
	switch unit := productQuotaUnits[t.key(colQuota)]; {
	case strings.EqualFold(heading, "_diskquota"): // cPanel's API has both
		t.quotaUnit = "b"
	case unit != "":
		t.quotaUnit = cmp.Or(binaryUnits.Replace(t.quotaUnit), unit)
	case t.quotaUnit == "" && t.isCPanel():
		t.quotaUnit = "m"
		t.note(i18n.Errorf(nil, "lists.cpanel-quota", "the file has the columns of cPanel, so quotas without a unit are read as MiB"))
	}
}

// isCPanel reports whether the table is a file for cPanel's Address Importer: addresses, passwords,
// quotas and perhaps domains. Quotas that would make more sense as GiB or as bytes rule that out.
func (t *accountTable) isCPanel() bool {
	const leastMiB, mostMiB = 100, 1_000_000
	if !t.has(colPassword) || t.headings != nil && t.key(colQuota) != "quota" ||
		slices.ContainsFunc(t.columns, func(c string) bool { return !oneOf(c, "address password quota domain") }) {
		return false
	}
	largest := 0
	for _, r := range t.rows {
		n, _ := strconv.Atoi(t.raw(r, colQuota)) // 0 for a size with a unit
		largest = max(largest, n)
	}
	return leastMiB <= largest && largest <= mostMiB
}

func (t *accountTable) readQuotas(a *Account, r row) {
	quota := t.cell(r, colQuota)
	if productQuotaUnits[t.key(colQuota)] != "" {
		quota = binaryUnits.Replace(strings.ToLower(quota))
	}
	var err error
	if !isYes(t.cell(r, colQuotaIsDefault)) { // Exchange then ignores the mailbox's own quota
		a.QuotaBytes, err = parseLimit(quota, sizeIn(t.quotaUnit))
		a.fail(err)
	}
	a.QuotaMessages, err = parseLimit(t.cell(r, colQuotaMessages), parseCount)
	a.fail(err)
}
