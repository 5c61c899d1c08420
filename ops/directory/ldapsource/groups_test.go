package ldapsource

import (
	"testing"

	"github.com/quorumail/quorumail/ops/directory/reconcile"
	storerecord "github.com/quorumail/quorumail/store/record"
)

func TestPoliciesWaitForTheSameGroup(t *testing.T) {
	s, policies := newSite(t), storerecord.DeclareStrings("policy", storerecord.OfGroup, storerecord.Policy)
	s.cfg.Tables = storerecord.Tables{policies, groupEntries}
	returnsWithPolicy := func(id string) bool {
		s.take("1:an")
		l := listed("1:an all=1")
		l.Groups[0].ID = id
		s.takeWith(l, reconcile.Options{})
		row, err := policies.Local(s, storerecord.Site, "all"+at)
		s.must(err)
		return row.Exists()
	}
	returnsWithPolicy("first")
	s.must(s.commit(s.ctx, policies.Put(storerecord.Site, "all"+at, "")))
	if !returnsWithPolicy("first") {
		t.Error("the group has lost its policy")
	}
	if returnsWithPolicy("second") {
		t.Error("another entry has inherited the policy")
	}
}
