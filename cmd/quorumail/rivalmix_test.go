package main

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/queue/remote/remotetest"
)

// rivalContestant is Postfix with Dovecot in a contest.
type rivalContestant struct {
	*rival
	indexing bool
}

// startRivalContestant starts Postfix and Dovecot. With senders, it adds TLS, OpenDKIM and a
// full-text index that is updated at delivery. They still do less than a node: no SPF, DMARC, reverse
// DNS or spam score, and OpenDKIM reads the public keys from a file.
func startRivalContestant(b *testing.B, senders *mixSenders) rivalContestant {
	var accounts []bench.Account
	for i := range contestAccounts {
		accounts = append(accounts, bench.Account{Address: fmt.Sprintf("u%03d@example.test", i), Password: "secret"})
	}
	if senders == nil {
		return rivalContestant{rival: startRival(b, accounts, "")}
	}
	needRival(b)
	fts := ftsSettings(b)
	lab := remotetest.New(b)
	milter := startOpenDKIM(b, lab, senders.keyLines)
	cert, key := lab.Path("cert.pem"), lab.Path("key.pem")
	if out, err := exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
		"-subj", "/CN=mx.rival.test", "-out", cert, "-keyout", key).CombinedOutput(); err != nil {
		b.Fatalf("create a certificate: %v\n%s", err, out)
	}
	r := startRivalWith(b, accounts, "", fmt.Sprintf("ssl = yes\nssl_cert = <%s\nssl_key = <%s\n", cert, key)+fts,
		"smtpd_upstream_proxy_protocol = haproxy",
		"smtpd_tls_security_level = may", "smtpd_tls_chain_files = "+key+", "+cert,
		"smtpd_milters = inet:"+milter, "milter_default_action = tempfail")
	r.Roots = append(r.Roots, lab.Roots...)
	return rivalContestant{rival: r, indexing: true}
}

// ftsSettings returns Dovecot's settings for its full-text index. The default is Lucene, the faster
// of Debian's two indexes that need no server; QUORUMAIL_FTS=xapian selects the other. With
// fts_enforced, a search fails if the index cannot answer it.
func ftsSettings(b *testing.B) string {
	type index struct{ debianPackage, options string }
	name := cmp.Or(os.Getenv("QUORUMAIL_FTS"), "lucene")
	x, ok := map[string]index{
		"lucene": {"dovecot-lucene", "whitespace_chars=@."},
		"xapian": {"dovecot-fts-xapian", "partial=3 full=20"},
	}[name]
	if !ok {
		b.Fatalf("QUORUMAIL_FTS is %q: use lucene or xapian", name)
	}
	if _, err := os.Stat(filepath.Join("/usr/lib/dovecot/modules", "lib21_fts_"+name+"_plugin.so")); err != nil {
		b.Skipf("Dovecot's full-text index is missing: install the Debian package %s", x.debianPackage)
	}
	return fmt.Sprintf(`mail_plugins = fts fts_%[1]s
log_debug = event=indexer_worker_indexing_finished
plugin {
  fts = %[1]s
  fts_%[1]s = %[2]s
  fts_autoindex = yes
  fts_enforced = yes
}
service indexer-worker {
  vsz_limit = 0
}
`, name, x.options)
}

// startOpenDKIM starts a milter that verifies signatures, and returns its address.
func startOpenDKIM(b *testing.B, lab *remotetest.Lab, keyLines string) string {
	program := remotetest.Program(b, "opendkim", "opendkim")
	ip := loopback(b)
	lab.Write("keys", keyLines)
	lab.Write("opendkim.conf", fmt.Sprintf("Mode v\nSocket inet:8891@%s\nTestPublicKeys %s\n", ip, lab.Path("keys")))
	address := net.JoinHostPort(ip, "8891")
	lab.Run("OpenDKIM", address, program, "-f", "-x", lab.Path("opendkim.conf"))
	return address
}

func (r rivalContestant) benchAccounts() []bench.Account { return r.accounts }

func (r rivalContestant) ports(int) (smtp, imap []string) {
	return []string{r.smtp()}, []string{r.imap()}
}

func (r rivalContestant) finish(b *testing.B, m *cpuMeter, messages int) {
	m.untilQuiet(func() bool { return true })
	if r.indexing && r.indexed(b) < 0.98*float64(messages) {
		b.Fatalf("Dovecot has indexed only %.0f of %d messages\n%s", r.indexed(b), messages, r.Logs())
	}
}

var dovecotIndexed = regexp.MustCompile(`Indexed (\d+) messages`)

func (r rivalContestant) indexed(b *testing.B) (sum float64) {
	log, err := os.ReadFile(r.Path("dovecot.log"))
	if err != nil {
		b.Fatal(err)
	}
	for _, match := range dovecotIndexed.FindAllSubmatch(log, -1) {
		n, _ := strconv.Atoi(string(match[1])) // only digits
		sum += float64(n)
	}
	return sum
}

func (r rivalContestant) checkedHeader() []string { return []string{"dkim=pass"} }
