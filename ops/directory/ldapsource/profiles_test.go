package ldapsource

import (
	"testing"

	"github.com/quorumail/quorumail/ops/internal/people/profile"
)

func TestSyncCopiesDirectoryFields(t *testing.T) {
	s, server := office(t)
	for _, titles := range [][]string{{"Manager"}, nil} {
		server.Replace("an", "title", titles...)
		s.syncNow()
		v := s.View()
		a, err := v.AccountByAddress(s.account("an").Address)
		s.must(err)
		_, synced, err := profile.Read(v, a)
		v.Close()
		if title, has := synced["title"]; err != nil || has != (titles != nil) || has && title != titles[0] {
			t.Errorf("with the titles %q, the fields are %v (%v)", titles, synced, err)
		}
	}
}
