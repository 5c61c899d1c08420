package main

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/certificate/pebbletest"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

const bindingKey = "c2VjcmV0LW9mLXRoZS1vZmZpY2UtYXQtdGhlLUNBLTAx"

// acmeRig is three nodes with the same ports on addresses of their own, as an ACME server expects them.
type acmeRig struct {
	*rig
	dir     string
	zone    *routetest.Zone
	servers string // where the zone is served
	pebble  *pebbletest.Server
}

func newACMERig(t *testing.T) *acmeRig {
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	r := &acmeRig{rig: &rig{t: t, bin: bin}, dir: t.TempDir(), zone: routetest.New()}
	t.Cleanup(r.close)
	r.servers = routetest.Serve(t, r.zone)
	r.pebble = pebbletest.Start(t, pebbletest.Config{DNS: r.servers, HTTPPort: 8080, TLSPort: 8443, Bindings: map[string]string{"office": bindingKey}})
	replace(t, filepath.Join(r.dir, "server.pem"), []byte("\ufeff"+strings.ReplaceAll(r.pebble.Roots, "\n", "\r\n")))
	replace(t, r.issuer(), []byte(r.pebble.Issuer))
	for i := range 3 {
		n := r.node(r.dir, i, loopback(t))
		r.configure(n, fmt.Sprintf("[cluster]\nlisten = \"%[1]s:7400\"\nadvertise = \"%[1]s:7400\"\ngossip_listen = \"%[1]s:7401\"\n[listeners]\ndns = \"%[1]s:5353\"", n.ip))
		r.join(n)
		r.lead(n, n.name)
	}
	r.makeAccounts(1)
	return r
}

// configure writes a node's configuration. Own is what its role needs, and ends within [listeners].
func (r *acmeRig) configure(n *rigNode, own string) {
	n.admin = admin.NewClient(n.ip+":7402", n.data())
	if err := os.MkdirAll(n.dir, 0o700); err != nil {
		r.t.Fatal(err)
	}
	replace(r.t, n.config(), fmt.Appendf(nil, `name = %[1]q
hostname = "%[1]s.example.test"
data_dir = %[2]q
%[5]s
smtp = "%[3]s:2525"
submission = ""
submissions = "%[3]s:2465"
imap = ""
imaps = "%[3]s:1993"
pop3 = ""
pop3s = ""
managesieve = ""
http = "%[3]s:8080"
https = "%[3]s:8443"
admin = "%[3]s:7402"
[dns]
servers = %[4]q
public_addresses = %[3]q
[limits]
min_free_disk = "16MiB"
`, n.name, n.data(), n.ip, r.servers, own))
}

func (r *acmeRig) issuer() string { return filepath.Join(r.dir, "issuer.pem") }

// lead has names below example.test lead to one node.
func (r *acmeRig) lead(to *rigNode, labels ...string) {
	for _, label := range labels {
		r.zone.Remove(label + ".example.test")
		r.zone.Add(label + ".example.test. A " + to.ip)
	}
}

// roles finds the leader, and the others.
func (r *acmeRig) roles() (leader *rigNode, others []*rigNode) {
	await(r.t, "a leader", func() bool {
		var s admin.Status
		if r.nodes[0].call("status", admin.Empty{}, &s) != nil {
			return false
		}
		if i := slices.IndexFunc(r.nodes, func(n *rigNode) bool { return n.name == s.Leader }); i >= 0 {
			leader, others = r.nodes[i], slices.Delete(slices.Clone(r.nodes), i, i+1)
		}
		return leader != nil
	})
	return leader, others
}

// order runs a command that should leave so many names out. On a busy machine a node may close its port for a moment: then it does as an administrator would.
func (r *acmeRig) order(c commandLine, lacking int, stdin string, args ...string) (got admin.ClientCertificate, retried bool) {
	await(r.t, strings.Join(args, " "), func() bool {
		out, _, err := c.run(stdin, args...)
		if out == "" && exitCode(err) != exitTryAgain {
			r.t.Fatalf("%v: %v", args, err)
		}
		if out == "" {
			return false
		}
		got = as[admin.ClientCertificate](r.t, out)
		if err == nil && len(slices.DeleteFunc(slices.Clone(got.Names), func(n admin.CertifiedName) bool { return n.Certified })) == lacking {
			return true
		}
		r.t.Logf("%v: %v\n%s", args, err, out)
		args, retried = []string{"certificate", "retry", "--json"}, true
		return false
	})
	return got, retried
}

// shows waits until nodes show the certificate of a serial number, and has openssl verify it at each.
func (r *acmeRig) shows(serial string, nodes ...*rigNode) (leaf *x509.Certificate) {
	for _, n := range nodes {
		await(r.t, n.name+" shows the certificate", func() bool {
			raw, _ := shownCertificate(n.ip + ":1993")
			leaf, _ = x509.ParseCertificate(raw)
			return leaf != nil && leaf.SerialNumber.Text(16) == serial
		})
		host := n.name + ".example.test"
		await(r.t, n.name+" offers STARTTLS", func() bool {
			out, err := exec.Command("openssl", "s_client", "-starttls", "smtp", "-connect", n.smtp(), "-servername", host,
				"-verify_hostname", host, "-verify_return_error", "-CAfile", r.issuer()).CombinedOutput()
			// A node without a leader greets with 421, although IMAPS shows the certificate.
			if err != nil && !bytes.Contains(out, []byte("Didn't find STARTTLS")) {
				r.t.Fatalf("openssl at %s: %v\n%s", n.name, err, out)
			}
			return err == nil
		})
	}
	return leaf
}

// get trusts nothing but the ACME server's root.
func (r *acmeRig) get(n *rigNode, url string, args ...string) string {
	return runTool(r.t, nil, "curl", append(args, "-sS", "--noproxy", "*", "--cacert", r.issuer(), "--connect-to", "::"+n.ip+":8443", url)...)
}

func (r *acmeRig) findings(n *rigNode) (keys []string) {
	var report health.Report
	_ = n.call("health", admin.HealthRequest{}, &report) // without an answer there are none
	for _, f := range report.Findings {
		if strings.Contains(f.Code, "certificate") {
			keys = append(keys, f.Key())
		}
	}
	return keys
}

func TestClusterGetsAndRenewsItsCertificate(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster")
	needTool(t, "curl")
	needTool(t, "openssl")
	t.Parallel()
	r := newACMERig(t)
	leader, others := r.roles()
	c := commandLine{t, others[0].config()}
	c.good("", "set", "clients.hostname", "mail.example.test")
	r.lead(others[1], "mail", "mta-sts", "autoconfig")
	await(t, "all nodes have said their names", func() bool { return strings.Count(c.good("", "dns"), " MX ") == 3 })
	if got := r.findings(leader); !slices.Equal(got, []string{"setup.certificate:"}) {
		t.Errorf("findings at first: %v", got)
	}

	on := []string{"certificate", "on", "--json", "--server", r.pebble.Directory, "--ca", filepath.Join(r.dir, "server.pem"), "--challenge", "tls-alpn"}
	c.bad(exitUsage, "--agree-tos", "", on...)
	c.bad(exitFailed, "certificate on", "", "certificate", "renew")
	if r.pebble.Count("/") > 0 {
		t.Error("the server was asked before its terms were agreed to")
	}
	c.bad(exitFailed, "--eab-id", "", append(on, "--agree-tos")...)
	got, _ := r.order(c, 1, bindingKey+"\n", append(on, "--agree-tos", "--eab-id", "office")...)
	first := r.shows(got.Issued.Serial, r.nodes...)
	if len(first.DNSNames) != 6 || slices.Contains(first.DNSNames, "autodiscover.example.test") {
		t.Errorf("a certificate for %v", first.DNSNames)
	}
	await(t, "only the name that leads nowhere is a finding", func() bool { return slices.Equal(r.findings(leader), []string{"certificate.names:"}) })
	r.servesWhatNeedsTrust(c, leader)

	// The leader dies when the server has issued the certificate, and before it hears of that.
	c.good("", "certificate", "on", "--agree-tos", "--server", r.pebble.Directory, "--challenge", "http-01")
	leader, others = r.roles()
	c = commandLine{t, others[0].config()}
	issued, kill := r.pebble.Count(pebbletest.Finalize), sync.OnceFunc(leader.kill)
	r.pebble.Intercept(pebbletest.Finalize, func(w http.ResponseWriter, req *http.Request, next http.Handler) {
		next.ServeHTTP(w, req) // the answer is sent when this function returns
		kill()
	})
	got, retried := r.order(c, 1, "", "certificate", "renew", "--json")
	r.pebble.Intercept("", nil)
	second := r.shows(got.Issued.Serial, others...)
	if more := r.pebble.Count(pebbletest.Finalize) - issued; more != 1 && !retried || second.Equal(first) || !bytes.Equal(second.RawSubjectPublicKeyInfo, first.RawSubjectPublicKeyInfo) {
		t.Errorf("%d certificates were issued for one renewal, or the key has changed", more)
	}
	if !slices.ContainsFunc(got.Names, func(n admin.CertifiedName) bool { return n.Challenge == "http-01" }) {
		t.Errorf("not by HTTP: %+v", got.Names)
	}
	leader.start()
	await(t, "the node serves again", func() bool {
		raw, err := shownCertificate(leader.ip + ":1993")
		if err == nil && !bytes.Equal(raw, second.Raw) && !bytes.Equal(raw, first.Raw) {
			t.Error("a node that starts shows the cluster's own certificate")
		}
		return err == nil
	})

	r.lead(leader, "autodiscover")
	got, _ = r.order(c, 0, "", "certificate", "retry", "--json")
	if third := r.shows(got.Issued.Serial, r.nodes...); len(third.DNSNames) != 7 {
		t.Errorf("a certificate for %v", third.DNSNames)
	}
	await(t, "no finding is left", func() bool { return len(r.findings(leader)) == 0 })

	r.throughFrontEnd(c)
	r.byOwnZone()

	c.good("", "set", "mta_sts.mode", "enforce")
	c.good("", "certificate", "off", "--discard", "--yes")
	await(t, "each node tells that senders would shun it", func() bool { return strings.Count(strings.Join(r.findings(leader), " "), "certificate.mta-sts") == 3 })
	r.check()
}

// throughFrontEnd adds a front end, has names validated there by TLS and by HTTP, and throws it away again.
func (r *acmeRig) throughFrontEnd(c commandLine) {
	t := r.t
	f := (&rig{t: t, bin: r.bin}).node(filepath.Join(r.dir, "front"), 0, loopback(t))
	defer f.rig.close()
	f.name = "f1"
	r.configure(f, "role = \"frontend\"\n[listeners]")
	r.lead(f, "f1", "mail")
	r.order(c, 0, "", "certificate", "on", "--json", "--agree-tos", "--server", r.pebble.Directory, "--challenge", "tls-alpn-01")
	f.start("--join", strings.TrimSpace(c.good("", "invite", "--frontend")))
	await(t, "the front end's name is wanted", func() bool { return strings.Contains(c.good("", "certificate"), "f1.example.test") })
	f.waitFor("serve", func(s admin.Status) bool { return s.Ready })
	got, _ := r.order(c, 0, "", "certificate", "retry", "--json")
	r.shows(got.Issued.Serial, f)
	r.order(c, 0, "", "certificate", "on", "--json", "--agree-tos", "--server", r.pebble.Directory, "--challenge", "http-01")
	got, _ = r.order(c, 0, "", "certificate", "renew", "--json")
	r.shows(got.Issued.Serial, f)
	if policy := r.get(f, "https://mta-sts.example.test/.well-known/mta-sts.txt"); !slices.ContainsFunc(got.Names, func(n admin.CertifiedName) bool { return n.Name == "f1.example.test" && n.Needed }) ||
		!strings.Contains(policy, "mx: f1.example.test") {
		t.Errorf("%+v\n%s", got.Names, policy)
	}
	c.good("", "node", "remove", "f1")

	// As after a break-in there.
	had := r.shows(got.Issued.Serial, r.nodes[0])
	r.lead(r.nodes[0], "mail")
	c.bad(exitUsage, "--yes", "", "certificate", "new-key", "--revoke")
	got, _ = r.order(c, 0, "", "certificate", "new-key", "--revoke", "--yes", "--json")
	if has := r.shows(got.Issued.Serial, r.nodes...); !r.pebble.Revoked(had) || bytes.Equal(has.RawSubjectPublicKeyInfo, had.RawSubjectPublicKeyInfo) {
		t.Errorf("the key that the front end had is still good: %+v", got)
	}
}

// byOwnZone moves to another ACME server, which asks the nodes' own name server, while a node is down.
func (r *acmeRig) byOwnZone() {
	t := r.t
	leader, others := r.roles()
	c := commandLine{t, leader.config()}
	r.pebble = pebbletest.Start(t, pebbletest.Config{DNS: others[0].ip + ":5353", HTTPPort: 8080, TLSPort: 8443})
	replace(t, filepath.Join(r.dir, "server.pem"), []byte(r.pebble.Roots))
	replace(t, r.issuer(), []byte(r.pebble.Issuer))
	c.good("", "certificate", "off")
	c.good("", "dns", "zone", "add", "example.test")
	others[1].kill()
	got, _ := r.order(c, 0, "", "certificate", "on", "--json", "--agree-tos", "--server", r.pebble.Directory, "--ca", filepath.Join(r.dir, "server.pem"), "--challenge", "")
	if !slices.ContainsFunc(got.Names, func(n admin.CertifiedName) bool {
		return n.Name == others[1].name+".example.test" && n.Challenge == "dns-01"
	}) {
		t.Errorf("the node that is down is not validated by DNS: %+v", got.Names)
	}
	others[1].start()
	leaf := r.shows(got.Issued.Serial, r.nodes...)
	if err := leaf.VerifyHostname("imap.example.test"); err != nil {
		t.Error(err)
	}
	await(t, "the zone has the key for DANE, and the policy's id", func() bool {
		zone := c.good("", "dns", "zone", "export", "example.test")
		return strings.Contains(strings.ToLower(zone), got.TLSA[0]) && strings.Contains(zone, "v=STSv1; id=") && !strings.Contains(zone, "_acme-challenge")
	})
}

// servesWhatNeedsTrust: HSTS, a signed profile and the MTA-STS policy. Who knows the cluster's own CA still gets in by the loopback's names.
func (r *acmeRig) servesWhatNeedsTrust(c commandLine, n *rigNode) {
	t := r.t
	if head := r.get(n, "https://mail.example.test/", "-I"); !strings.Contains(strings.ToLower(head), "strict-transport-security") {
		t.Errorf("no HSTS:\n%s", head)
	}
	if head := runTool(t, nil, "curl", "-sSI", "--noproxy", "*", "--cacert", filepath.Join(n.data(), "ca.pem"), "--connect-to", "::"+n.ip+":8443", "https://localhost/"); strings.Contains(strings.ToLower(head), "strict-transport") {
		t.Errorf("HSTS with the cluster's own certificate:\n%s", head)
	}
	profile := filepath.Join(r.dir, "profile")
	r.get(n, "https://mail.example.test/setup.mobileconfig", "-f", "-o", profile)
	runTool(t, nil, "openssl", "cms", "-verify", "-inform", "der", "-in", profile, "-purpose", "any", "-CAfile", r.issuer())

	const policy = "version: STSv1\r\nmode: testing\r\nmx: mail.example.test\r\nmx: n1.example.test\r\nmx: n2.example.test\r\nmx: n3.example.test\r\nmax_age: 86400\r\n"
	if got := r.get(n, "https://mta-sts.example.test/.well-known/mta-sts.txt"); got != policy || !strings.Contains(c.good("", "dns"), `_mta-sts.example.test. IN TXT "v=STSv1; id=`) {
		t.Errorf("the policy, or its record:\n%s", got)
	}
	if got := r.get(n, "https://mail.example.test/.well-known/mta-sts.txt"); strings.Contains(got, "STSv1") {
		t.Error("the policy is served under another name")
	}
}
