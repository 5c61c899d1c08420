package mailflow

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
)

// The admin UI offers to save the setting anyway when it sees this code.
func TestFailedSettingTestHasItsCode(t *testing.T) {
	err := (&scanners{}).try(t.Context(), config.ChecksAbsence.Name, "put-off, nobody=hold")
	if !errors.Is(err, store.ErrInvalid) {
		t.Fatal(err)
	}
	m := i18n.FromError(err)
	if m.Code != "mailflow.check-failed" || !strings.Contains(m.Text, "--force") || !strings.Contains(m.In("vi"), `không có trình quét nào tên "nobody"`) {
		t.Errorf("got %+v, in Vietnamese %q", m, m.In("vi"))
	}
}
