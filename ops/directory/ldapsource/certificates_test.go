package ldapsource

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestEachServerHasItsOwnPin(t *testing.T) {
	s, first, second := newSite(t), slapdtest.Start(t, slapdtest.User("an")), slapdtest.Start(t, slapdtest.User("an"))
	r := request(first, "url", first.URL+","+second.SecureURL, "ca", "")
	seen, err := s.Certificates(s.ctx, admin.DirectoryCertificatesRequest{Name: r.Name, New: true, Settings: r.Settings})
	if err != nil || len(seen.Certificates) != 2 || seen.Certificates[1].Rejected == "" || len(seen.Keep) != 0 {
		t.Fatalf("got %+v, %v", seen, err)
	}
	one, two := seen.Certificates[0].Fingerprint, seen.Certificates[1].Fingerprint
	_, err = s.Add(s.ctx, r)
	s.refused(err, store.ErrInvalid, "--fingerprint "+two)

	r.Settings["fingerprint"] = "sha256 Fingerprint=" + strings.ToLower(one)
	s.report(s.Add(s.ctx, r))
	s.must(s.logIn("an", "an-secret"))
	first.Kill()
	_, err = s.Sync(s.ctx, admin.SyncRequest{})
	s.refused(err, store.ErrUnavailable, "directory set --fingerprint "+two)
	if seen, err = s.Certificates(s.ctx, admin.DirectoryCertificatesRequest{}); !slices.Equal(seen.Keep, []string{one}) {
		t.Errorf("the pin of a server that is down is not kept: %+v, %v", seen, err)
	}

	for _, pins := range []string{"", one + "," + two} {
		_, err = s.Set(s.ctx, admin.DirectoryRequest{Settings: map[string]string{"fingerprint": pins}})
		s.refused(err, store.ErrInvalid, "password again")
	}
	s.report(s.Set(s.ctx, admin.DirectoryRequest{Settings: map[string]string{"fingerprint": one + "," + two}, Password: slapdtest.Password}))
	s.report(s.Set(s.ctx, admin.DirectoryRequest{Settings: map[string]string{"fingerprint": two}}))
}

func TestPinsThatWouldHaveNoEffectAreRefused(t *testing.T) {
	s := newSiteBeforeUpgrade(t)
	s.must(s.propose(s.ctx, &storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatExternalAccounts}}}))
	settings := map[string]string{"domain": slapdtest.Domain, "url": "ldap://127.0.0.1:1", "base-dn": slapdtest.BaseDN, "fingerprint": strings.Repeat("ab", 32)}
	_, err := s.Add(s.ctx, admin.DirectoryRequest{Name: "office", Settings: settings})
	s.refused(err, store.ErrUnavailable, "upgrade finish")
	settings["tls"] = none
	_, err = parse(settings)
	s.refused(err, store.ErrInvalid, "without TLS")
	settings["fingerprint"] = ","
	_, err = parse(settings)
	s.refused(err, store.ErrInvalid, "not a SHA-256 fingerprint")
}
