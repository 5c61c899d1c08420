package rules

import (
	"context"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// suspendedDirectory answers as the real directory does for a suspended domain and its alias.
type suspendedDirectory struct{ *rig }

func (d suspendedDirectory) Resolve(ctx context.Context, a smtp.Address) ([]state.Recipient, bool, error) {
	if strings.HasSuffix(a.Domain, "paused.test") {
		return nil, true, store.ErrUnavailable
	}
	return d.rig.Resolve(ctx, a)
}

func TestForwardToASuspendedDomainDoesNotHoldUpTheMessage(t *testing.T) {
	for _, domain := range []string{"paused.test", "alias-of-paused.test"} {
		r := newRig(t)
		r.sorter.Directory = suspendedDirectory{r}
		for _, d := range []*storepb.Domain{{Name: "paused.test", Suspended: true}, {Name: "alias-of-paused.test", AliasOf: "paused.test"}} {
			r.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: d, Create: true}}})
		}
		r.put(r.an, "own", `redirect "x@`+domain+`";`)
		r.deliver(post{})
		r.want("an/INBOX")
	}
}
