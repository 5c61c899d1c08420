package adminapi

import (
	"context"
	"io"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/queue/rules"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// try has the code that delivers say what it would do.
func (a sieveAPI) try(ctx context.Context, r admin.SieveTestRequest, upload io.Reader) (out admin.SieveTest, err error) {
	all, err := io.ReadAll(io.LimitReader(upload, admin.MaxSieveTestBytes+1))
	if err != nil {
		return out, err
	}
	if len(all) > admin.MaxSieveTestBytes || r.ScriptBytes < 0 || r.ScriptBytes > len(all) {
		return out, store.Errorf(store.ErrInvalid, "the test message is missing or larger than %d MiB", admin.MaxSieveTestBytes>>20)
	}
	t := rules.Trial{From: r.From, To: r.To, Junk: r.Spam, Message: all[r.ScriptBytes:]}
	if r.ScriptBytes > 0 {
		if t.Script, err = sieve.Compile(r.ScriptName, string(all[:r.ScriptBytes])); err != nil {
			return out, store.Errorf(store.ErrInvalid, "%s: %w", r.ScriptName, err)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, editTimeout)
	defer cancel()
	if err := a.read(ctx, func(v *state.View) (err error) { t.Account, err = accountNamed(v, r.Account); return err }); err != nil {
		return out, err
	}
	steps, failure, err := a.sorter.Try(ctx, t)
	return admin.SieveTest{Steps: steps, Failed: failure != nil}, err
}
