package lists

import (
	"testing"

	"github.com/quorumail/quorumail/ops/directory"
)

func TestAliasTargetsMayStillBeOnTheOldServer(t *testing.T) {
	s := newSite(t)
	const list = "sales@x.test an@x.test binh@x.test"
	s.imports(aliases, list, "target")
	s.must(s.dir.SetRoute(t.Context(), directory.RouteSpec{Domain: "x.test", Kind: "smarthost", Hosts: "old.x.test", SplitDelivery: true}, "test"))
	s.imports(aliases, list, "create")
}
