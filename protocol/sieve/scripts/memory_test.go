package scripts

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/membudget"
)

// A small edit can compile the large scripts that are stored already.
func TestEditsReserveMemoryForWhatTheyCompile(t *testing.T) {
	r, large := newRig(t), `redirect "a@far.test"; #`+strings.Repeat("x", 20<<10)
	r.want(nil, r.put("large", large))
	budget := membudget.New(8 << 20)
	for name, text := range map[string]string{"new": "#" + large, "small": `redirect "a@far.test";`} {
		ctx, lease := budget.Lease(t.Context(), r.an)
		var held int64
		r.want(nil, r.Edit(ctx, r.an, func(d *Draft) error {
			err := d.Put(name, []byte(text))
			held = lease.Held()
			return err
		}))
		if held < 50*int64(len(large)) || budget.Used() != 0 {
			t.Errorf("%s: the edit held %d bytes, and %d afterwards", name, held, budget.Used())
		}
	}
}
