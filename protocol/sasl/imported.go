package sasl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/sasl/foreign"
)

// dovecotSCRAM begins SCRAM's keys in Dovecot's notation.
const dovecotSCRAM = "{SCRAM-SHA-256}"

// IsImported tells whether a stored form is one of package foreign, which is to be replaced when the password is at hand.
func IsImported(stored string) bool { return strings.HasPrefix(stored, "{") }

// Export writes a stored form as Dovecot and package foreign read it; "": they cannot.
func Export(stored string) string {
	switch {
	case IsImported(stored):
		return stored
	case strings.HasPrefix(stored, argon2Prefix):
		return "{ARGON2ID}" + stored
	case strings.HasPrefix(stored, scramPrefix):
		return dovecotSCRAM + strings.NewReplacer(":", ",", "$", ",").Replace(stored[len(scramPrefix):])
	}
	return ""
}

// ImportedSCRAM returns the keys that an imported hash consists of, if it does.
func ImportedSCRAM(stored string) (SCRAM, bool) {
	rest, ok := strings.CutPrefix(stored, dovecotSCRAM)
	p := strings.Split(rest, ",")
	if !ok || len(p) != 4 {
		return SCRAM{}, false
	}
	keys, err := ParseSCRAM(scramPrefix + p[0] + ":" + p[1] + "$" + p[2] + ":" + p[3])
	return keys, err == nil
}

// verifyImported tries the password as it was typed, too: other servers hash it unprepared.
func (h *Hasher) verifyImported(ctx context.Context, stored, typed, prepared string) (bool, error) {
	hash, err := foreign.Parse(stored)
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrStored, err)
	}
	leave, err := h.enterWithMemory(ctx, maxMemoryKiB<<10) // its real cost is not known here
	if err != nil {
		return false, err
	}
	ok := slices.ContainsFunc(slices.Compact([]string{prepared, typed}), hash.Matches)
	leave()
	if ok {
		return true, nil
	}
	return false, h.VerifyNobody(ctx, typed) // or a cheap hash would tell that the account exists
}
