package directory

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

func TestSendOnlyTokenNeedsTheUpgradeAndAPassword(t *testing.T) {
	for format, want := range map[uint32]error{store.FormatGuards - 1: access.ErrUpgrading, store.FormatGuards: store.ErrInvalid} {
		r := jmaptest.NewAt(t, "", format)
		_, _, err := access.New(access.Config{Store: r.Store}).AddSendToken(t.Context(), r.Account("shop@x.vn"), "shop")
		if !errors.Is(err, want) {
			t.Errorf("format %d: got %v, want %v", format, err, want)
		}
	}
}
