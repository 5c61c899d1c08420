package listfile

import (
	"cmp"
	"strconv"
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

var headingUnit = lazy.Regexp(`[ _(\[]([kmgt]i?b|b)(?:ytes?)?[)\]]?$`)

// oneLine replaces line breaks and other kinds of spaces.
func oneLine(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) {
			return ' '
		}
		return r
	}, s)
}

// word is a cell without case, accents and spaces.
func word(cell string) string { return strings.Join(strings.Fields(mime.FoldText(cell)), "") }

// parseLimit reads a quota; nil: none is named. Other servers write 0 for no limit.
func parseLimit(cell string, number func(string) (int64, error)) (*int64, error) {
	switch w := word(cell); {
	case w == "":
		return nil, nil
	case oneOf(w, "default macdinh"):
		return new(int64(0)), nil
	case oneOf(w, "0 -1 ∞ none unlimited nolimit khonggioihan"):
		return new(int64(store.Unlimited)), nil
	default:
		n, err := number(w)
		return new(cmp.Or(n, store.Unlimited)), err
	}
}

// sizeIn is input.SizeIn with an error that does not quote the cell.
func sizeIn(unit string) func(string) (int64, error) {
	return func(text string) (int64, error) {
		n, err := input.SizeIn(text, unit)
		if err != nil {
			return 0, i18n.Errorf(nil, "lists.invalid-quota",
				`invalid quota: use a size with a unit and no thousands separators, such as 500MiB or 1.5GB, or "none"`)
		}
		return n, nil
	}
}

// unitOf is the unit in a heading such as "Quota (MB)".
func unitOf(heading string) string {
	if m := headingUnit().FindStringSubmatch(mime.FoldText(heading)); m != nil {
		return m[1]
	}
	return ""
}

func parseCount(text string) (int64, error) {
	n, err := strconv.ParseUint(strings.TrimSuffix(text, ".0"), 10, 63)
	if err != nil {
		return 0, i18n.Errorf(nil, "lists.invalid-message-limit", "the message limit must be a whole number, written with digits only")
	}
	return int64(n), nil
}
