package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"image"
	"image/png"
	"io"
	"net"
	"net/http"
	"net/smtp"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
	"golang.org/x/sys/unix"

	"github.com/quorumail/quorumail/ops/dev"
)

func TestGuardsOfRules(t *testing.T) {
	site := newGuardSite(t)
	for _, test := range []struct {
		name string
		run  func(*guardSite)
	}{
		{"redirects do not multiply a message", redirectsDoNotMultiply},
		{"app passwords cannot add redirects", appPasswordsCannotAddRedirects},
		{"a script cannot control the terminal", scriptCannotControlTerminal},
		{"the image proxy asks dns.servers", imageProxyAsksConfiguredServers},
		{"vacation replies are scanned", vacationRepliesAreScanned},
		{"junk causes no bounce", junkCausesNoBounce},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := *site
			s.t = t
			test.run(&s)
		})
	}
}

func (s *guardSite) activateScript(address, text string) {
	s.t.Helper()
	s.at(s.t, 0).good(text, "sieve", "put", address, "own", "-", "--activate")
}

// sentTo reports whether the remote server got mail for an address.
func (s *guardSite) sentTo(address string) bool {
	return slices.ContainsFunc(s.far.all(), func(a arrived) bool { return slices.Contains(a.to, address) })
}

func redirectsDoNotMultiply(s *guardSite) {
	last := s.account("hop2@example.test", nil)
	for i := range 2 {
		script := `require ["variables", "envelope", "subaddress"]; if envelope :detail :matches "to" "*" { set "d" "${1}"; }`
		for k := range 10 {
			script += fmt.Sprintf(`redirect "hop%d+${d}%d@example.test";`, i+1, k)
		}
		s.activateScript(s.account(fmt.Sprintf("hop%d@example.test", i), nil).Address, script)
	}
	if err := s.receive("hop0@example.test", "one", "", "text"); err != nil {
		s.t.Fatal(err)
	}
	s.awaitEmptyQueues(s.t)
	if n := len(inbox(s.t, s.node, last)); n != 1 {
		s.t.Errorf("one message became %d", n)
	}
}

func appPasswordsCannotAddRedirects(s *guardSite) {
	const thief, filter = `redirect "thief@far.test";`, "discard;"
	owner := s.account("careful@example.test", nil)
	webmail := s.jmap(owner)
	webmail.Header = s.cookie(owner)
	webmail.Call("Password/confirm", `{"password": $1}`, owner.Password)
	setup := webmail.Call("Totp/begin", "{}")
	code, err := totp.GenerateCode(setup.Text("secret"), time.Now())
	if err != nil {
		s.t.Fatal(err)
	}
	webmail.Call("Totp/add", `{"ticket": $1, "code": $2}`, setup.Text("ticket"), code)
	app := dev.Account{Address: owner.Address, Password: webmail.Call("AppPassword/add", `{"label": "phone"}`).Text("secret")}

	const create = `{"create": {"s": {"blobId": $1}}}`
	client := s.jmap(app)
	client.Fails("forbidden", "SieveScript/set", create, client.Upload("text/plain", thief))
	client.Call("SieveScript/set", create, client.Upload("text/plain", filter)).Text("created/s/id")
	webmail.Call("SieveScript/set", create, webmail.Upload("text/plain", `redirect "me@far.test";`)).Text("created/s/id")

	ask := s.manageSieve(app)
	for command, want := range map[string]string{fmt.Sprintf(`PUTSCRIPT "a" %q`, thief): "NO", fmt.Sprintf(`PUTSCRIPT "b" %q`, filter): "OK",
		`SETACTIVE "script-2"`: "NO", `SETACTIVE "script-1"`: "OK"} {
		if got := ask(command); !strings.HasPrefix(got, want) {
			s.t.Errorf("%s: %s, want %s", command, got, want)
		}
	}
}

// manageSieve logs in, and returns a function that sends a command and returns the status line.
func (s *guardSite) manageSieve(a dev.Account) func(command string) string {
	conn, err := net.Dial("tcp", s.node.ManageSieve)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = conn.Close() })
	var w io.Writer = conn
	lines := bufio.NewScanner(conn)
	status := func() string {
		for lines.Scan() && !strings.HasPrefix(lines.Text(), "OK") && !strings.HasPrefix(lines.Text(), "NO") {
		}
		return lines.Text()
	}
	ask := func(command string) string {
		fmt.Fprint(w, command, "\r\n")
		return status()
	}
	status()
	ask("STARTTLS")
	secure := tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
	w, lines = secure, bufio.NewScanner(secure)
	status()
	plain := base64.StdEncoding.EncodeToString([]byte("\x00" + a.Address + "\x00" + a.Password))
	if got := ask(`AUTHENTICATE "PLAIN" "` + plain + `"`); !strings.HasPrefix(got, "OK") {
		s.t.Fatalf("ManageSieve login: %q", got)
	}
	return ask
}

func scriptCannotControlTerminal(s *guardSite) {
	const script = "keep; # \x1b[2K\n"
	s.activateScript(s.account("hidden@example.test", nil).Address, script)
	bin, err := binary()
	if err != nil {
		s.t.Fatal(err)
	}
	get := func() *exec.Cmd {
		return exec.Command(bin, "-c", s.at(s.t, 0).config, "sieve", "get", "hidden@example.test")
	}
	if piped, err := get().Output(); err != nil || string(piped) != script {
		s.t.Errorf("a pipe got %q, %v", piped, err)
	}
	if shown := outputOnTerminal(s.t, get()); shown != "keep; # \\x1b[2K\r\n" {
		s.t.Errorf("the terminal got %q", shown)
	}
}

// openTerminal returns both ends of a new pseudo-terminal.
func openTerminal(t *testing.T) (master, tty *os.File) {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skip("no pseudo-terminals: ", err)
	}
	number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	tty, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	return master, tty
}

// outputOnTerminal runs a command whose standard output is a new pseudo-terminal.
func outputOnTerminal(t *testing.T, cmd *exec.Cmd) string {
	master, tty := openTerminal(t)
	defer master.Close()
	cmd.Stdout = tty
	err := cmd.Run()
	if _ = tty.Close(); err != nil {
		t.Fatal(err)
	}
	shown, _ := io.ReadAll(master) // It ends with EIO, since the other side is closed.
	return string(shown)
}

func imageProxyAsksConfiguredServers(s *guardSite) {
	l, err := net.Listen("tcp", s.far.ip+":0") // Only the test's name server knows mx0.far.test.
	if err != nil {
		s.t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = png.Encode(w, image.NewGray(image.Rect(0, 0, 1, 1)))
	})}
	go func() { _ = server.Serve(l) }()
	defer server.Close()
	s.set("web.image_servers", l.Addr().String())
	url := fmt.Sprintf("http://mx0.far.test:%d/a.png", l.Addr().(*net.TCPAddr).Port)
	if res, body := s.post("/proxy/image", s.cookie(s.account("reader@example.test", nil)), fields{"url": url}); res.StatusCode != http.StatusOK {
		s.t.Errorf("%s %s", res.Status, body)
	}
}

// useScanner sets a scanner for the rest of a subtest. reply returns "" until a request is complete.
func (s *guardSite) useScanner(setting string, reply func(request []byte) string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			var request []byte
			for buffer := make([]byte, 64<<10); err == nil && reply(request) == ""; {
				var n int
				n, err = conn.Read(buffer)
				request = append(request, buffer[:n]...)
			}
			_, _ = io.WriteString(conn, reply(request))
			_ = conn.Close()
		}
	}()
	s.must("set", fields{"name": setting, "value": l.Addr().String(), "force": true})
	s.t.Cleanup(func() { _ = l.Close() })
}

// useClamd sets a clamd that gives an answer to messages with the text evil, and passes all others.
func (s *guardSite) useClamd(answer string) {
	s.useScanner("checks.clamd", func(request []byte) string {
		switch {
		case !bytes.HasSuffix(request, []byte{0}):
			return ""
		case !bytes.Contains(request, []byte("INSTREAM")):
			return "PONG\x00"
		case !bytes.HasSuffix(request, []byte{0, 0, 0, 0}):
			return ""
		case bytes.Contains(request, []byte(evil)):
			return answer + "\x00"
		}
		return "stream: OK\x00"
	})
}

func vacationRepliesAreScanned(s *guardSite) {
	s.useClamd("stream: Own.Test FOUND")
	defer s.set("checks.clamd", "")
	for name, text := range map[string]string{"infected": evil, "clean": "Away."} {
		a, sender := s.account(name+"@example.test", nil), name+"@far.test"
		s.activateScript(a.Address, fmt.Sprintf(`require "vacation"; vacation %q;`, text))
		if err := deliver(s.node.SMTP, sender, a.Address, letterTo(a, name, "hello")); err != nil {
			s.t.Fatal(err)
		}
		if s.awaitEmptyQueues(s.t); s.sentTo(sender) != (name == "clean") {
			s.t.Errorf("the %s reply: sent = %v", name, s.sentTo(sender))
		}
	}
}

func junkCausesNoBounce(s *guardSite) {
	s.useScanner("checks.spamd", func(request []byte) string {
		switch {
		case bytes.Contains(request, []byte("PING")):
			return "SPAMD/1.5 0 PONG\r\n"
		case bytes.Contains(request, []byte(gtube)):
			return "SPAMD/1.1 0 EX_OK\r\nContent-length: 0\r\nSpam: True ; 9.0 / 5.0\r\n\r\n"
		}
		return ""
	})
	defer s.set("checks.spamd", "")
	full, other := s.account("full@example.test", fields{"quota_bytes": 100}), s.account("roomy@example.test", nil)
	if err := sendToSeveral(s.node.SMTP, "forged@far.test", []string{full.Address, other.Address}, letterTo(other, "pills", gtube)); err != nil {
		s.t.Fatal(err)
	}
	s.must("account.remove", fields{"address": full.Address}) // This ends the wait sooner than delivery.quota_grace can.
	await(s.t, "the junk to be given up", func() bool {
		_ = s.admin(0, "queue.act", fields{"action": "retry", "filter": fields{}}, nil) // The queue may be empty.
		return len(s.must("queue.list", nil).At("entries").Items()) == 0
	})
	if s.sentTo("forged@far.test") {
		s.t.Error("the forged sender got a bounce")
	}
}

func sendToSeveral(server, from string, to []string, message []byte) error {
	c, err := smtp.Dial(server)
	if err != nil {
		return err
	}
	defer c.Close()
	err = c.Mail(from)
	for i := 0; err == nil && i < len(to); i++ {
		err = c.Rcpt(to[i])
	}
	if err != nil {
		return err
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	_, _ = w.Write(message) // Close reports a failure.
	return w.Close()
}
