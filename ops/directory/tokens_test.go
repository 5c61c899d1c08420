package directory

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

func TestSendOnlyTokensWaitForTheUpgrade(t *testing.T) {
	r := jmaptest.NewAt(t, "", store.FormatGuards-1)
	_, _, err := access.New(access.Config{Store: r.Store}).AddSendToken(t.Context(), r.Account("shop@x.vn"), "shop")
	if !errors.Is(err, access.ErrUpgrading) {
		t.Errorf("got %v, want %v", err, access.ErrUpgrading)
	}
}
