package state

import (
	"log/slog"
	"strconv"

	"github.com/quorumail/quorumail/store"
)

// LogAccount returns a log value that names an account by its address, or as "#id" if the account
// no longer exists. The address is only looked up if the line is logged.
func LogAccount(view func() *View, id store.AccountID) slog.LogValuer { return loggedAccount{view, id} }

type loggedAccount struct {
	view func() *View
	id   store.AccountID
}

func (a loggedAccount) LogValue() slog.Value {
	v := a.view()
	defer v.Close()
	if account, err := v.Account(a.id); err == nil {
		return slog.StringValue(account.Address)
	}
	return slog.StringValue("#" + strconv.FormatUint(uint64(a.id), 10))
}
