package colleagues

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/contacts"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestDirectoryBookHasWhatTheUserMaySee(t *testing.T) {
	r := newSite(t)
	books := contacts.NewBooks(contacts.Config{Store: r.Store, Directory: NewBook(r.Store, func(string) bool { return false }).Directory})
	sees := func(user, want string) {
		t.Helper()
		var file strings.Builder
		err := books.Read(t.Context(), r.Account(user), func(h *contacts.Home) error {
			b, err := h.Book(contacts.DirectoryBook)
			if err != nil {
				return err
			}
			return h.Export(&file, b, "")
		})
		got := slices.Compact(slices.Sorted(slices.Values(regexp.MustCompile(`\w+@[\w.]+`).FindAllString(file.String(), -1))))
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s sees %v, want %s (%v)", user, got, want, err)
		}
	}
	sees("mai@songhong.vn", "anh@songhong.vn kt@songhong.vn mai@songhong.vn nva@songhong.vn")
	sees("lan@songhong.com", "lan@songhong.com pta@songhong.com")
	addAccount(r, &storepb.Account{Address: "new@songhong.com"})
	sees("lan@songhong.com", "lan@songhong.com new@songhong.com pta@songhong.com")
}
