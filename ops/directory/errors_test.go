package directory

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

func TestErrorsHaveACodeAndKeepTheirClass(t *testing.T) {
	d, _ := testDirectory(t, nil)
	ctx := t.Context()
	create := func(address, password string) error {
		_, err := d.CreateAccount(ctx, address, password, AccountChange{})
		return err
	}
	for _, c := range []struct {
		err, class error
		code       string
	}{
		{create("alice@example.test", "a long password"), store.ErrExists, "directory.account-exists"},
		{create("new@other.test", "a long password"), store.ErrNotFound, "directory.add-domain-first"},
		{create("new@example.test", "x"), store.ErrInvalid, "directory.password-short"},
		{create("new", "a long password"), store.ErrInvalid, "directory.invalid-address"},
		{d.RemoveAccount(ctx, "nobody@example.test"), store.ErrNotFound, "directory.no-account"},
		{d.RemoveAlias(ctx, "nobody@example.test", true), store.ErrNotFound, "directory.no-group"},
		{d.CreateDomain(ctx, "example.test", DomainChange{}), store.ErrExists, "directory.domain-exists"},
	} {
		if !errors.Is(c.err, c.class) || strings.HasSuffix(c.err.Error(), ": "+c.class.Error()) {
			t.Errorf("%s: got %v, want an error of class %q that does not end in it", c.code, c.err, c.class)
		} else if m := i18n.FromError(c.err); m.Code != c.code || m.In("vi") == m.Text {
			t.Errorf("%s: got code %q and translation %q", c.code, m.Code, m.In("vi"))
		}
	}
}

// Reasons for failed logins come from other nodes as plain text, possibly from an older version.
func TestLoginFailureReasonsAreRecognized(t *testing.T) {
	for _, reason := range []string{string(needsOwnPassword), "the mail page takes the account's own password, not an app password"} {
		if code := i18n.Recognize(reason).Code; code != "directory.needs-own-password" {
			t.Errorf("%q has code %q", reason, code)
		}
	}
}
