package nameserver

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state/statetest"
)

const (
	both = "192.0.2.1, 192.0.2.2"
	day  = 24 * time.Hour
)

func TestClientsAreLedToWhoIsReady(t *testing.T) {
	r := newRig(t)
	serial := r.serial()
	r.expect("imap A", both, "autoconfig A", both, "_imaps._tcp SRV", "0 1 1993 b.example.test., 0 1 993 a.example.test.", "@ NS", "a.example.test., b.example.test.")
	r.then(func() { r.down = []string{"a"} })
	r.expect("imap A", "192.0.2.2", "webmail A", "192.0.2.2", "_imaps._tcp SRV", "0 1 1993 b.example.test.", "a A", "192.0.2.1", "@ MX", "10 a.example.test., 10 b.example.test.")
	r.then(func() { r.down, r.cutOff = []string{"a", "b"}, true })
	r.expect("imap A", both)
	if r.serial() != serial {
		t.Error("the serial rose, though there is no secondary to tell")
	}
	r.then(func() { r.down, r.cutOff, r.site.Hosts[0].Public = nil, false, false })
	r.expect("imap A", "192.0.2.2")
	r.then(func() {
		r.site.Balanced, r.site.ClientName, r.site.ClientNames = true, "mail.example.test", []string{"mail.example.test"}
	})
	r.add("mail A 192.0.2.99")
	r.expect("imap A", "192.0.2.99, mail.example.test.", "_imaps._tcp SRV", "0 1 993 a.example.test.")
}

func TestRecordsByHandTakeThePlaceOfTheirKind(t *testing.T) {
	r := newRig(t)
	if change := r.add("@ TXT proof=1"); len(change.Notes) > 0 || change.Added != 1 || change.Serial != r.serial() {
		t.Errorf("%+v", change)
	}
	r.expect("@ TXT", `"proof=1", "v=spf1 mx -all"`)
	if change := r.add("@ TXT v=spf1 a -all"); len(change.Notes) != 1 {
		t.Errorf("%+v", change)
	}
	r.add("webmail A 192.0.2.80", "pop3 CNAME example.net", "mta-sts A 192.0.2.81", "a AAAA 2001:db8::1")
	r.expect("@ TXT", `"proof=1", "v=spf1 a -all"`, "webmail A", "192.0.2.80", "webmail AAAA", "", "pop3 A", "example.net.", "mta-sts A", "192.0.2.81", "a A", "192.0.2.1")
	must(r.removeRecord(t.Context(), request("webmail A")))(t)
	must(r.removeRecord(t.Context(), request("@ TXT v=spf1 a -all")))(t)
	r.expect("webmail A", both, "@ TXT", `"proof=1", "v=spf1 mx -all"`)
	if _, err := r.removeRecord(t.Context(), request("@ MX")); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("a generated record: %v", err)
	}
	if _, err := r.addRecord(t.Context(), admin.ZoneRecordRequest{Name: "www", Type: "A", Value: "192.0.2.1"}); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("a name that is not whole: %v", err)
	}
}

func TestChangesAtTwoNodesAtOnceAreAllKept(t *testing.T) {
	r := newRig(t)
	var wg sync.WaitGroup
	for n, s := range []*Service{r.Service, r.start(t.TempDir())} {
		for i := range 5 {
			wg.Go(func() {
				if _, err := s.addRecord(t.Context(), request(fmt.Sprintf("many A 192.0.2.%d%d", n+1, i))); err != nil {
					t.Error(err)
				}
			})
		}
	}
	wg.Wait()
	if r.follow(); strings.Count(says(r.Service, "many A"), ",") != 9 {
		t.Error(says(r.Service, "many A"))
	}
}

func TestZonesOfOursDelegateToEachOther(t *testing.T) {
	r := newRig(t)
	child := must(r.addZone(t.Context(), admin.ZoneRequest{Zone: "mail.example.test"}))(t)
	must(r.addZone(t.Context(), admin.ZoneRequest{Zone: "192.0.2.0/24", DNSSEC: new(false)}))(t)
	r.then(func() {})
	r.add("sub NS ns.example.net")
	if _, err := r.addZone(t.Context(), admin.ZoneRequest{Zone: "sub.example.test"}); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("a zone that would hide records: %v", err)
	}
	if change := must(r.importFile(t.Context(), admin.ZoneImportRequest{Zone: "example.test", Text: "mail NS ns.example.net."}))(t); change.Added != 0 || len(change.Notes) != 1 {
		t.Errorf("records of the zone below: %+v", change)
	}
	r.expect("mail A", both, "imap.mail A", both, "mail DS", child.Parent[len(child.Parent)-1].Values[0])
	if m := r.Answer(new(dns.Msg).SetQuestion("2.2.0.192.in-addr.arpa.", dns.TypePTR)); len(m.Answer) != 1 || zone.Value(m.Answer[0]) != "b.example.test." {
		t.Error(m)
	}
	if !r.Holds("x.Mail.example.test") || r.Holds("x.sub.example.test") || r.Holds("example.net") || r.Holds("") {
		t.Error("Holds is wrong")
	}
	must(r.removeZone(t.Context(), admin.ZoneName{Zone: "mail.example.test"}))(t)
	r.then(func() {})
	r.expect("mail A", both, "mail DS", "", "imap.mail A", "NXDOMAIN")
}

func TestChallengesComeGoAndExpire(t *testing.T) {
	r := newRig(t)
	const name = "_acme-challenge.mail.example.test"
	if err := errors.Join(r.Publish(t.Context(), name, "one"), r.Publish(t.Context(), name, "two"), r.Publish(t.Context(), name, "two")); err != nil {
		t.Fatal(err)
	}
	r.expect("_acme-challenge.mail TXT", `"one", "two"`)
	if err := errors.Join(r.Withdraw(t.Context(), name, "one"), r.Withdraw(t.Context(), name, "never")); err != nil {
		t.Fatal(err)
	}
	r.expect("_acme-challenge.mail TXT", `"two"`)
	r.then(func() { r.later = 2 * challengeLasts })
	r.expect("_acme-challenge.mail TXT", "NXDOMAIN")
	if err := r.Publish(t.Context(), "example.net", "x"); !errors.Is(err, store.ErrNotFound) {
		t.Error(err)
	}
}

func (r *rig) announce(id, value string) {
	r.t.Helper()
	if _, err := storerecord.Commit(r.t.Context(), r.cfg.Store, keyRecords.Put(storerecord.Site, id, value)); err != nil {
		r.t.Fatal(err)
	}
	r.then(func() {})
}

func TestTLSANamesOnlyKeysThatAreKnownBeforehand(t *testing.T) {
	r := newRig(t)
	r.announce("a", `{"hashes":["aa","ab"],"foreseen":true}`)
	r.announce("b", `{"hashes":["bb"]}`)
	r.expect("_25._tcp.a TLSA", "3 1 1 aa, 3 1 1 ab", "_25._tcp.b TLSA", "NXDOMAIN")
	r.add("a A 192.0.2.99")
	r.expect("_25._tcp.a TLSA", "NXDOMAIN")
	r.set(admin.ZoneRequest{DANE: new("always")})
	r.expect("_25._tcp.b TLSA", "3 1 1 bb")
	r.then(func() { r.site.Hosts = append(r.site.Hosts, Host{ID: "c", Hostname: "b.example.test", Public: true}) })
	r.expect("_25._tcp.b TLSA", "NXDOMAIN")

	if _, err := r.addRecord(t.Context(), request("_25._tcp.b TLSA 3 1 1 ff")); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("by hand: %v", err)
	}
	r.add("_25._tcp.d TLSA 3 1 1 dd")
	r.expect("_25._tcp.d TLSA", "3 1 1 dd")
	r.then(func() { r.site.Hosts[2].Hostname = "d.example.test" })
	r.expect("_25._tcp.d TLSA", "NXDOMAIN")
	r.set(admin.ZoneRequest{DNSSEC: new(false), Now: true})
	r.expect("_25._tcp.a TLSA", "NXDOMAIN")
}

func TestFilesGoOutAndIn(t *testing.T) {
	r := newRig(t)
	r.add("www A 192.0.2.80")
	exported := must(r.export(t.Context(), admin.ZoneFileRequest{Zone: "example.test", Signed: true}))(t).Text
	take := func(text string, replace, dry bool) (admin.ZoneChange, error) {
		return r.importFile(t.Context(), admin.ZoneImportRequest{Zone: "example.test", Text: text, Replace: replace, DryRun: dry})
	}
	if change := must(take(exported, true, false))(t); change.Added+change.Removed != 0 {
		t.Errorf("its own file: %+v", change)
	}
	former := r.serial() + 200_000_000
	file := fmt.Sprintf("$TTL 1w\n@ SOA ns.old.example. x %d 1 1 1 1\n NS ns.old.example.\n MX 5 old.example.\nShop CNAME @\n_25._tcp.a TLSA 3 1 1 00", former)
	if change := must(take(file, true, true))(t); change.Added != 2 || change.Removed != 1 || len(change.Notes) != 4 {
		t.Errorf("a dry run: %+v", change)
	}
	for _, bad := range []string{file + "\nshop A 192.0.2.1", file + "\nexample.net. A 192.0.2.1", file + "\nx A", "", "$GENERATE 1-9000 h$ A 192.0.2.1"} {
		if _, err := take(bad, false, false); !errors.Is(err, store.ErrInvalid) && !errors.Is(err, store.ErrTooLarge) {
			t.Errorf("%s: %v", bad, err)
		}
	}
	r.expect("www A", "192.0.2.80", "shop A", "NXDOMAIN")
	must(take(file, true, false))(t)
	r.expect("www A", "NXDOMAIN", "shop CNAME", "example.test.", "@ MX", "5 old.example.", "@ NS", "a.example.test., b.example.test.")
	if !zone.Newer(r.serial(), former) {
		t.Errorf("the serial %d is not above %d", r.serial(), former)
	}
}

func TestRestoredSiteGoesOnAboveItsFormerSerials(t *testing.T) {
	r := newRig(t)
	backup := must(r.current())(t).Zones["example.test."].clone()
	for i := range 50 {
		r.add(fmt.Sprint("x TXT ", i))
	}
	former := r.serial()
	backup.Cluster = "the former one"
	if _, err := storerecord.Commit(t.Context(), r.cfg.Store, zoneRecords.Put(storerecord.Site, backup.Origin, string(backup.encode())), touchShelf()); err != nil {
		t.Fatal(err)
	}
	if r.then(func() {}); !zone.Newer(r.serial(), former) {
		t.Errorf("the serial %d is not above %d", r.serial(), former)
	}
	r.expect("x TXT", "NXDOMAIN")
}

func TestNodeThatStartsWithoutAMajorityAnswersAsBefore(t *testing.T) {
	r := newRig(t)
	r.add("www A 192.0.2.80")
	r.state, r.cutOff, r.later = &lockedState{Alone: statetest.New(t)}, true, 60*day
	r.Service = r.start(r.cfg.DataDir)
	r.expect("www A", "192.0.2.80")
	m := r.Answer(new(dns.Msg).SetQuestion("www.example.test.", dns.TypeA).SetEdns0(1232, true))
	if !m.Answer[1].(*dns.RRSIG).ValidityPeriod(r.cfg.Now().Add(7 * day)) {
		t.Errorf("two months later: %s", m.Answer[1])
	}
	r.then(func() { r.cutOff = false })
	r.expect("www A", "REFUSED") // once it has caught up, the state alone counts
}

func TestWithoutItsKeys(t *testing.T) {
	r := newRig(t)
	v := r.state.View()
	defer v.Close()
	if secrets := must(Sealed(v))(t); len(secrets) != 2 || len(must(r.sealer.Open(secrets[0].Name, secrets[0].Sealed))(t)) != 32 {
		t.Errorf("%+v", secrets)
	}
	r.sealer = &seal.Sealer{}
	r.Service = r.start(t.TempDir())
	r.expect("imap A", "SERVFAIL")
	r.sealer = newSealer()
	r.Service = r.start(t.TempDir())
	r.expect("imap A", both, "@ DNSKEY", "")
	if r.codes() != "[zone.broken]" {
		t.Error(r.codes())
	}
	r.set(admin.ZoneRequest{DNSSEC: new(false), Now: true})
	r.set(admin.ZoneRequest{DNSSEC: new(true)})
	if r.codes() != "[]" || says(r.Service, "@ DNSKEY") == "" {
		t.Error(r.codes())
	}
}

func TestKeysRollByThemselves(t *testing.T) {
	r := newRig(t)
	ring := func() string {
		var states []string
		for _, k := range must(r.show(t.Context(), admin.ZoneName{Zone: "example.test"}))(t).Keys {
			if k.Role == "ksk" {
				states = append(states, k.State)
			}
		}
		return fmt.Sprint(states, r.codes())
	}
	paste := func() { r.parentDS = []*dns.DS{must(r.current())(t).Zones["example.test."].Ring.DS("example.test.")} }
	for i, step := range []struct {
		days time.Duration
		do   func()
		want string
	}{
		{do: paste, want: "[active][]"},
		{days: 366, want: "[active published][]"},
		{days: 4, want: "[retired active][zone.ds-due]"},
		{days: 100, want: "[retired active][zone.ds-due]"},
		{do: paste, want: "[retired active][]"},
		{days: 4, do: func() { r.parentDS = nil }, want: "[retired active][]"},
		{do: paste, want: "[active][]"},
		{do: func() { r.parentDS[0].Digest = "00" }, want: "[active][zone.ds-wrong]"},
	} {
		if r.then(func() { r.later += step.days * day }); step.do != nil {
			step.do()
		}
		_ = r.askParent(t.Context(), "example.test.") // it fails where the parent is silent
		soa := r.Answer(new(dns.Msg).SetQuestion("example.test.", dns.TypeSOA).SetEdns0(1232, true))
		if got := ring(); got != step.want || !soa.Answer[1].(*dns.RRSIG).ValidityPeriod(r.cfg.Now().Add(15*day)) {
			t.Fatalf("step %d: %s, want %s; %s", i, got, step.want, soa.Answer[1])
		}
	}
}

func TestOptionsAreChecked(t *testing.T) {
	r := newRig(t)
	for _, bad := range []admin.ZoneRequest{{Secondaries: &[]string{"ns.example.net"}}, {Secondaries: &[]string{"0.0.0.0"}}, {NameServers: &[]string{"192.0.2.1"}},
		{Contact: new("nobody")}, {Contact: new("a..b@example.test")}, {ClientTTL: new(uint32(0))}, {DANE: new("perhaps")}, {Now: true}} {
		bad.Zone = "example.test"
		if _, err := r.setZone(t.Context(), bad); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%+v: %v", bad, err)
		}
	}
	if _, err := r.addZone(t.Context(), admin.ZoneRequest{Zone: "example.test."}); !errors.Is(err, store.ErrExists) {
		t.Error(err)
	}
	r.set(admin.ZoneRequest{Contact: new("An.Binh@example.net"), NameServers: &[]string{"NS1.example.net"}})
	r.expect("@ SOA", fmt.Sprintf(`ns1.example.net. an\.binh.example.net. %d 600 60 604800 60`, r.serial()))
	r.then(func() {
		r.site.Hosts = []Host{{ID: "a", Hostname: "a.example.test", Public: true}, {ID: "b", Hostname: "b.example.test", Addrs: []netip.Addr{netip.IPv6Loopback()}}}
	})
	if r.codes() != "[zone.no-server zone.no-address]" {
		t.Error(r.codes())
	}
}

func TestNodeThatStartsListensBeforeItAnswers(t *testing.T) {
	r := newRig(t)
	r.then(func() { r.down = []string{"a", "b"} })
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		if r.AwaitHosts(t.Context()); time.Since(began) != listenFirst {
			t.Errorf("with nobody ready it waited for %v", time.Since(began))
		}
	})
	r.then(func() { r.down = []string{"a"} })
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		if r.AwaitHosts(t.Context()); time.Since(began) != 0 {
			t.Errorf("with a node ready it waited for %v", time.Since(began))
		}
	})
}
