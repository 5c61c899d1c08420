package input

import (
	"cmp"
	"math/big"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

var (
	sizeForm = lazy.Regexp(`^(\d{1,30}|\d{1,3}(?: \d{3}){1,6})(?:[.,](\d{1,12}))? ?([kmgt]i?b?|b|bytes?)?$`)
	// exactBytes matches the end of Exchange's "49.5 GB (53,150,220,288 bytes)" in any locale.
	exactBytes = lazy.Regexp(`\(([\d,.' ]+)bytes?\)$`)
	ungrouped  = strings.NewReplacer(",", "", ".", "", "'", "", " ", "")
)

// Size reads a number of bytes, such as "50MiB", "1,5 GB" or "500M". KiB and K are 1024 bytes, and
// KB is 1000. A fraction of a byte is dropped.
func Size(text string) (int64, error) { return SizeIn(text, "b") }

// SizeIn is Size with a lower-case unit for a bare number. If unit is "", the text must have one.
func SizeIn(text, unit string) (int64, error) {
	s := strings.ToLower(strings.Join(strings.Fields(text), " "))
	if m := exactBytes().FindStringSubmatch(s); m != nil {
		s = ungrouped.Replace(m[1]) + "b"
	}
	if m := sizeForm().FindStringSubmatch(s); m != nil && m[3]+unit != "" {
		if n, ok := scale(ungrouped.Replace(m[1]), m[2], unitBytes(cmp.Or(m[3], unit))); ok {
			return n, nil
		}
	}
	return 0, i18n.Errorf(nil, "store.invalid-size",
		`%q is not a valid size: use a number with its unit and no thousands separators, such as "512KiB", "50MiB" or "1.5GiB"`, text)
}

func unitBytes(unit string) int64 {
	bytes, base := int64(1), int64(1024)
	if unit[1:] == "b" {
		base = 1000
	}
	for range strings.IndexByte("bkmgt", unit[0]) {
		bytes *= base
	}
	return bytes
}

func scale(whole, fraction string, unit int64) (bytes int64, ok bool) {
	if len(fraction) == 3 && whole != "0" { // "1.024" is above a thousand in half of the world
		return 0, false
	}
	exact, _ := new(big.Rat).SetString(whole + "." + fraction + "0") // both are digits
	exact.Mul(exact, big.NewRat(unit, 1))
	n := new(big.Int).Quo(exact.Num(), exact.Denom())
	// "1.5" lacks its unit, and nothing may be rounded to 0, which often means no limit.
	return n.Int64(), n.IsInt64() && (exact.IsInt() || unit > 1 && n.Sign() > 0)
}
