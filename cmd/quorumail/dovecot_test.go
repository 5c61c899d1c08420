package main

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/ops/bench"
)

// BenchmarkAgainstDovecot sends the same IMAP commands to Dovecot and to a cluster of three nodes,
// in turns, and compares the medians. One folder has 30,000 messages of 2 KiB, another has 600
// messages of about 150 KB with HTML and attachments. QUORUMAIL_MESSAGES scales both.
//
// To run some rows only: -bench 'AgainstDovecot/^(SELECT|STORE)'. A folder is filled only if a
// row needs it.
func BenchmarkAgainstDovecot(b *testing.B) {
	f := startFolder(b)
	var table strings.Builder
	for _, l := range folderLines {
		var got *sides[float64] // measured once, however often the benchmark is run to fill its time
		b.Run(l.name, func(b *testing.B) {
			if got == nil {
				f.prepare(b, l.folder)
				s := f.compare(b, l)
				got = &s
				fmt.Fprintf(&table, "| %s | %s | %s | %.2f |\n", l.title(f), shortFigure(s.theirs), shortFigure(s.ours), s.ours/s.theirs)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(got.theirs, "theirs-"+l.unit)
			b.ReportMetric(got.ours, "ours-"+l.unit)
			b.ReportMetric(got.ours/got.theirs, "ratio")
		})
	}
	printRows(fmt.Sprintf("A folder of %d messages: Dovecot against three nodes", f.messages), "| | Dovecot | Quorumail | Ratio |\n|---|---|---|---|\n"+table.String())
}

func shortFigure(x float64) string {
	if x >= 100 {
		return fmt.Sprintf("%.0f", x)
	}
	return fmt.Sprintf("%.3g", x)
}

// benchFolder is the folder that everything is asked of, on both sides.
type benchFolder struct {
	messages     int
	theirs, ours *imapSide
	cluster      *devCluster
	filled       map[string]bool // by folder name
}

// imapSide is a server with the folder.
type imapSide struct {
	address string
	account bench.Account
	memory  func() (float64, error) // KiB that its processes take

	tlsAddress string
	restart    func() // stops the server and starts it again
}

func memoryOf(pids ...int) func() (float64, error) {
	return func() (float64, error) {
		n, err := bench.ProcessesMemory(pids...)
		return float64(n) / 1024, err
	}
}

// folderName is what the folder is called, appendedName that of one to which messages are added.
const (
	folderName   = "Large"
	appendedName = "Appended"
	mixedName    = "Mixed" // has attachments
)

// few is the end of the sets of which only a part is asked: a third of the folder.
func (f *benchFolder) few() int { return max(1, f.messages/3) }

// mixed is the number of messages in the folder with attachments.
func (f *benchFolder) mixed() int { return max(10, f.messages/50) }

func startFolder(b *testing.B) *benchFolder {
	b.Helper()
	needRival(b)
	f := &benchFolder{messages: 30_000, filled: map[string]bool{}}
	if n, err := strconv.Atoi(os.Getenv("QUORUMAIL_MESSAGES")); err == nil {
		f.messages = max(n, 30)
	}
	c := startCluster(b, 3, 1)
	r := startMdbox(b, c.benchAccounts())
	f.cluster = c
	f.ours = &imapSide{address: c.Nodes[0].IMAP, tlsAddress: c.Nodes[0].IMAPS, account: c.benchAccounts()[0],
		memory: func() (float64, error) { return memoryOf(c.pid(0))() }}
	f.theirs = &imapSide{address: r.imap(), tlsAddress: net.JoinHostPort(r.ip, strconv.Itoa(mdboxIMAPS)), account: r.accounts[0],
		memory: func() (float64, error) { return memoryOf(r.Roots...)() }}
	f.ours.restart = func() { c.kill(0); c.restart(0); f.awaitLogin(f.ours) }
	f.theirs.restart = func() { f.restartDovecot(b, r); f.awaitLogin(f.theirs) }
	for _, s := range []*imapSide{f.theirs, f.ours} {
		if _, err := s.timed([]string{"CREATE " + folderName, "CREATE " + mixedName}, "CREATE "+appendedName); err != nil {
			b.Fatalf("create the folders at %s: %v", s.address, err)
		}
	}
	return f
}

// prepare fills a folder on both sides, unless that was done before.
func (f *benchFolder) prepare(b *testing.B, folder string) {
	b.Helper()
	if f.filled[folder] {
		return
	}
	f.filled[folder] = true
	count, message := f.messages, func(n int) []byte { return folderMessage(n, 2<<10) }
	if folder == mixedName {
		count, message = f.mixed(), messageWithAttachment
	}
	for _, s := range []*imapSide{f.theirs, f.ours} {
		if err := s.fill(folder, count, message); err != nil {
			b.Fatalf("fill the folder %s at %s: %v", folder, s.address, err)
		}
	}
	f.awaitQuiet(b)
}

// awaitQuiet waits until the nodes have finished indexing, which would slow down both sides. It
// gives up after 20 seconds.
func (f *benchFolder) awaitQuiet(b *testing.B) {
	b.Helper()
	const interval = 500 * time.Millisecond
	tick := time.NewTicker(interval)
	defer tick.Stop()
	var before bench.Spent
	for range 40 {
		now, err := f.cluster.spent(b.Context())
		if err != nil {
			b.Fatal(err)
		}
		if before.CPUSeconds > 0 && now.CPUSeconds-before.CPUSeconds < interval.Seconds()*0.4 {
			return
		}
		before = now
		<-tick.C
	}
}

// awaitLogin waits until a restarted server accepts logins. It selects no folder.
func (f *benchFolder) awaitLogin(s *imapSide) {
	f.cluster.until(s.address+" accepts a login", func() bool {
		_, err := s.timed(nil, "NOOP")
		return err == nil
	})
}

func (f *benchFolder) restartDovecot(b *testing.B, r *rival) {
	b.Helper()
	conf := r.Path("dovecot.conf")
	if out, err := exec.Command("/usr/sbin/dovecot", "-c", conf, "stop").CombinedOutput(); err != nil {
		b.Fatalf("stop Dovecot: %v\n%s", err, out)
	}
	f.cluster.until("Dovecot has closed its port", func() bool {
		l, err := net.Listen("tcp", r.imap())
		return err == nil && l.Close() == nil
	})
	r.Run("Dovecot", r.imap(), "/usr/sbin/dovecot", "-F", "-c", conf)
}

// fill appends messages with several clients, ten in each command (RFC 3502). Their order does not
// matter. Every tenth message is unseen.
func (s *imapSide) fill(folder string, messages int, message func(n int) []byte) error {
	const clients, perCommand = 8, 10
	var g errgroup.Group
	for i := range clients {
		g.Go(func() error {
			c, err := s.login()
			if err != nil {
				return err
			}
			defer c.Close()
			for first := i * perCommand; first < messages; first += clients * perCommand {
				command := []byte("APPEND " + folder)
				for n := first; n < min(first+perCommand, messages); n++ {
					flags, msg := `\Seen`, message(n)
					if n%10 == 0 {
						flags = ""
					}
					command = fmt.Appendf(command, " (%s) {%d+}\r\n%s", flags, len(msg), msg)
				}
				if _, err := c.do(string(command)); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return g.Wait()
}

// messageWithAttachment has a text part, an HTML part and a third part in base64. That is small in
// most messages, and up to 2 MB in some.
func messageWithAttachment(n int) []byte {
	header, text, _ := bytes.Cut(folderMessage(n, 3<<10), []byte("MIME-Version:"))
	_, text, _ = bytes.Cut(text, []byte("\r\n\r\n"))
	html := bytes.ReplaceAll(text, []byte("\r\n"), []byte("</td></tr>\r\n<tr><td style=\"font-family: Arial, sans-serif; padding: 4px\">"))
	b := fmt.Appendf(header, "MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=part\r\n\r\n"+
		"--part\r\nContent-Type: text/plain\r\n\r\n%s--part\r\nContent-Type: text/html\r\n\r\n%s\r\n"+
		"--part\r\nContent-Type: image/jpeg; name=picture%d.jpg\r\nContent-Transfer-Encoding: base64\r\n\r\n", text, html, n)
	attachment := make([]byte, []int{1, 2, 4, 4, 4, 8, 30, 100, 200, 750}[n%10]<<10*(1+n%3)/2)
	_, _ = rand.NewChaCha8([32]byte{byte(n), byte(n >> 8)}).Read(attachment)
	for line := range slices.Chunk(attachment, 57) {
		b = append(base64.StdEncoding.AppendEncode(b, line), "\r\n"...)
	}
	return append(b, "--part--\r\n"...)
}

// folderMessage is like what people get: names, several recipients, a thread, fields of those that carried it.
func folderMessage(n, sizeBytes int) []byte {
	r := rand.New(rand.NewPCG(uint64(n), uint64(sizeBytes)))
	var b bytes.Buffer
	word := func() string { return folderWords[r.IntN(len(folderWords))] }
	person := func() string {
		return fmt.Sprintf("\"%s %s\" <%s.%s@%s.example>", strings.ToUpper(word()), word(), word(), word(), word())
	}
	fmt.Fprintf(&b, "Received: from mx.%s.example (mx.%s.example [192.0.2.%d])\r\n\tby mail.example.test with ESMTPS id %016x\r\n\tfor <someone@example.test>; Tue, 24 Nov 2026 10:00:00 +0700\r\n", word(), word(), r.IntN(250), r.Uint64())
	fmt.Fprintf(&b, "Date: %s\r\nFrom: %s\r\nTo: %s,\r\n\t%s\r\n", time.Date(2026, 1, 1, 0, n, 0, 0, time.FixedZone("", 7*3600)).Format(time.RFC1123Z), person(), person(), person())
	if n%3 == 0 {
		fmt.Fprintf(&b, "Cc: %s\r\n", person())
	}
	fmt.Fprintf(&b, "Subject: %s %s %s %s %d\r\nMessage-ID: <%016x.%d@%s.example>\r\n", word(), word(), word(), word(), n, r.Uint64(), n, word())
	if n%2 == 0 {
		fmt.Fprintf(&b, "In-Reply-To: <%016x.%d@%s.example>\r\n", r.Uint64(), n, word())
	}
	b.WriteString("MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 7bit\r\n\r\n")
	for line := 0; b.Len() < sizeBytes-2; {
		w := word()
		if r.IntN(4) == 0 {
			w = strconv.FormatUint(r.Uint64(), 36)
		}
		if line += len(w) + 1; line > 72 {
			b.WriteString("\r\n")
			line = 0
		}
		b.WriteString(w + " ")
	}
	b.WriteString("\r\n")
	return b.Bytes()
}

var folderWords = strings.Fields(`about agreement answer april attached board budget building change claim client company contract customer delivery department
	design document draft engine evening example finance first forecast garden holiday invoice january journey kitchen language lecture letter list market meeting
	minutes monday morning network notice number office order paper payment people picture plan price project proposal question quarter reader release report
	request review river sample schedule school season service signature spring station summer supply support table ticket time tomorrow travel update village
	visit voice water weather week window winter world writer year yesterday`)

const mdboxIMAPS = 1993

// startMdbox starts a rival whose Dovecot uses its best format for large folders, and offers TLS.
func startMdbox(b *testing.B, accounts []bench.Account) *rival {
	b.Helper()
	web := httptest.NewTLSServer(nil) // for its certificate
	web.Close()
	cert := web.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		b.Fatal(err)
	}
	path := filepath.Join(b.TempDir(), "dovecot.pem")
	both := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	if err := os.WriteFile(path, both, 0o600); err != nil {
		b.Fatal(err)
	}
	return startRivalWith(b, accounts, "", fmt.Sprintf(mdboxSettings, path, mdboxIMAPS))
}

const mdboxSettings = `
mail_max_userip_connections = 2000
mail_location = mdbox:%%h/mdbox
ssl = yes
ssl_cert = <%[1]s
ssl_key = <%[1]s
service imap {
  process_limit = 2000
  client_limit = 1
}
service imap-login {
  client_limit = 4000
  inet_listener imaps {
    port = %[2]d
  }
}
`

// compare measures a line by turns and takes the medians.
func (f *benchFolder) compare(b *testing.B, l folderLine) sides[float64] {
	b.Helper()
	var all sides[[]float64]
	for round := range l.rounds + 1 {
		for _, side := range []struct {
			*imapSide
			to *[]float64
		}{{f.theirs, &all.theirs}, {f.ours, &all.ours}} {
			x, err := l.measure(f, side.imapSide, round)
			if err != nil {
				b.Fatalf("%s at %s: %v", l.name, side.address, err)
			}
			if round > 0 || l.rounds == 0 { // the first is to warm up
				*side.to = append(*side.to, x)
			}
		}
	}
	slices.Sort(all.theirs)
	slices.Sort(all.ours)
	return sides[float64]{all.theirs[len(all.theirs)/2], all.ours[len(all.ours)/2]}
}
