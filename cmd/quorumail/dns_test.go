package main

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	miekg "github.com/miekg/dns"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

func TestSiteIsFoundByDNSAndPrograms(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster")
	needTool(t, "curl")
	needTool(t, "openssl")
	zone := routetest.New()
	c := startClusterWith(t, 3, 0, fmt.Sprintf("[dns]\nservers = %q\npublic_addresses = \"192.0.2.1\"\n", routetest.Serve(t, zone)))
	quorumail := func(exit int, args ...string) string {
		t.Helper()
		r := c.cli(0, args...)
		if r.exit != exit {
			t.Fatalf("%v: exit status %d, want %d\n%s", args, r.exit, exit, r.output)
		}
		return r.output
	}
	quorumail(0, "dkim", "create", "example.test")
	quorumail(0, "set", "clients.ports", "imaps=993")
	quorumail(0, "set", "clients.hostname", "mail.example.test")
	await(t, "all nodes have said their names", func() bool { return strings.Count(quorumail(0, "dns"), " MX ") == 3 })
	records := quorumail(0, "dns", "Example.Test.")
	quorumail(exitFailed, "dns", "other.test")
	quorumail(exitFailed, "dns", "check", "example.test")
	parser := miekg.NewZoneParser(strings.NewReader("$TTL 60\n"+strings.ReplaceAll(records, "; in another zone: ", "")), "", "")
	for rr, ok := parser.Next(); ok; rr, ok = parser.Next() {
		zone.Add(rr.String())
	}
	if out := quorumail(0, "dns", "check", "example.test"); parser.Err() != nil || strings.Contains(out, "Records to add or fix") {
		t.Errorf("after pasting: %v\n%s", parser.Err(), out)
	}
	zone.Fail(routetest.All, routetest.ServFail)
	quorumail(exitTryAgain, "dns", "check", "example.test")

	// get begins by plain HTTP, and trusts nothing but the cluster's CA after that.
	get := func(node int, path string, args ...string) string {
		host, _, _ := net.SplitHostPort(c.Nodes[node].HTTPS)
		return runTool(t, nil, "curl", append(args, "-fsSL", "--post302", "--noproxy", "*", "--cacert", c.CA, "--connect-to", "::"+host+":", "http://"+c.Nodes[node].HTTP+path)...)
	}
	for i := range c.Nodes {
		await(t, "the name at each node", func() bool { return strings.Contains(get(i, "/setup.txt"), "mail.example.test") })
		outlook := func(address string) string {
			return strings.ReplaceAll(get(i, "/Autodiscover/Autodiscover.xml", "-d", "<Autodiscover><Request><EMailAddress>"+address+"</EMailAddress></Request></Autodiscover>"), address, "")
		}
		if somebody, nobody := outlook(c.Accounts[0].Address), outlook("nobody@example.test"); somebody != nobody || !strings.Contains(nobody, "<Port>993<") {
			t.Errorf("for an account:\n%s\nfor none:\n%s", somebody, nobody)
		}
		profile := filepath.Join(t.TempDir(), "profile")
		get(i, "/setup.mobileconfig", "-o", profile)
		runTool(t, nil, "openssl", "cms", "-verify", "-inform", "der", "-in", profile, "-purpose", "sslserver", "-CAfile", c.CA)
		if session := get(i, "/.well-known/jmap", "--location-trusted", "-u", c.Accounts[0].Address+":"+c.Accounts[0].Password); !strings.Contains(session, "apiUrl") {
			t.Errorf("JMAP's session: %s", session)
		}
	}

	c.kill(1)
	c.kill(2)
	await(t, "the majority is gone", func() bool { return !answers(c.Nodes[0].HTTPS) })
	if alone := quorumail(0, "dns"); alone != records {
		t.Errorf("without a majority:\n%s\nbefore:\n%s", alone, records)
	}
	if answer := get(0, "/mail/config-v1.1.xml?emailaddress=an@example.test"); !strings.Contains(answer, "<port>993<") {
		t.Errorf("Thunderbird without a majority: %s", answer)
	}
	c.restart(1)
	c.restart(2)
}
