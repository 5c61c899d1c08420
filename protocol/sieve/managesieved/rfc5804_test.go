package managesieved

import (
	"bufio"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
)

// RFC 5804 §2.5 to §2.14
func TestLifeOfAScript(t *testing.T) {
	c := newRig(t, Config{}).loggedIn()
	c.do(`Putscript "foo" {7+}`+"\r\nkeep;\r\n", "OK")
	c.do(`Putscript "foo" {31+}`+"\r\n#comment\r\nInvalidSieveCommand\r\n", "NO {", "line 2: ")
	c.do(`CheckScript "else {}"`, `NO "line 1: else must follow if or elsif"`)
	c.do(`CheckScript "stop;"`, "OK")
	c.do(`Getscript "foo"`, "{7}", "keep;\r\n", "\r\n", "OK")
	c.do(`Putscript `+literal(`lọc "thư"`)+` "discard;"`, "OK")
	c.do(`Putscript "" "keep;"`, "NO")
	c.do(`Putscript "empty" {0+}`+"\r\n", "NO")
	c.do(`Setactive "baz"`, `NO (NONEXISTENT) "`)
	c.do(`Setactive "foo"`, "OK")
	c.do(`Deletescript "foo"`, `NO (ACTIVE) "`)
	c.do(`Renamescript "foo" "lọc \"thư\""`, `NO (ALREADYEXISTS) "`)
	c.do(`Renamescript "foo" "bar"`, "OK")
	c.do(`Listscripts`, `"bar" ACTIVE`, `"lọc \"thư\""`+"\r\n", "OK")
	c.do(`Setactive ""`, "OK")
	c.do(`Deletescript "bar"`, "OK")
	c.do(`Getscript "bar"`, "NO (NONEXISTENT)")
	c.do("NOOP\r\n\r\nNOOP \"STARTTLS-SYNC-42\"", `OK "`, `OK (TAG "STARTTLS-SYNC-42")`)

	c.do(plain("binh", "secret"), "NO")
	c.do("UNAUTHENTICATE", "OK")
	c.do("LISTSCRIPTS", `NO "Log in first"`)
	c.do(plain("binh", "secret"), "OK")
	c.do("LISTSCRIPTS", "OK")
	c.do("CAPABILITY")
	c.capabilities(`"OWNER" "binh@example.org"`, `"VERSION" "1.0"`, `"NOTIFY" "mailto"`)
	c.do("Logout")
	c.ends("OK")
}

// RFC 5804 §2.1
func TestLogins(t *testing.T) {
	r := newRig(t, Config{})
	c := r.greeted()
	c.do(`AUTHENTICATE "GSSAPI"`, "NO")
	c.do(`AUTHENTICATE "PLAIN" "!"`, "NO")
	c.do(`AUTHENTICATE "PLAIN" `+encoded("binh\x00an\x00secret"), `NO "Logging in as another user`)
	c.do(plain("slowed", "secret"), "NO (TRYLATER)")
	c.do(`AUTHENTICATE "plain"`, `""`)
	c.do(`"*"`, "NO")
	c.do(`AUTHENTICATE "LOGIN"`, encoded("Username:"))
	c.do("{4+}\r\nYW4=", encoded("Password:"))
	c.do(encoded("secret"), "OK")

	c = r.greeted()
	c.do(plain("an", "wrong"), `NO "Wrong address or password"`)
	c.do(plain("nobody", "secret"), `NO "Wrong address or password"`)
	c.do(plain("an", ""))
	c.ends("BYE")
}

func selfSigned(t *testing.T) *tls.Config {
	public, key, _ := ed25519.GenerateKey(nil)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
}

func (c *client) beginTLS() {
	c.conn = tls.Client(c.conn, &tls.Config{InsecureSkipVerify: true})
	c.r.Reset(c.conn)
}

// RFC 5804 §2.2, and what a client from elsewhere may hold.
func TestPasswordsNeedTLS(t *testing.T) {
	one := func() int { return 1 }
	r := newRig(t, Config{PerAddress: one, PerUser: one, TLS: selfSigned(t)})
	for _, want := range []string{"OK", "NO (TRYLATER)"} {
		c := r.connect("192.0.2.1")
		c.capabilities(`"SASL" ""`, `"STARTTLS"`)
		r.connect("192.0.2.1").ends("BYE (TRYLATER)")
		c.do(plain("an", "secret"), "NO (ENCRYPT-NEEDED)")
		c.do("STARTTLS\r\nLOGOUT", "OK") // the second command must be forgotten
		c.beginTLS()
		if strings.Contains(c.capabilities(`"SASL" "PLAIN LOGIN SCRAM-SHA-256"`), "STARTTLS") {
			t.Error("STARTTLS is offered again")
		}
		c.do("STARTTLS", "NO")
		c.do(plain("an", "secret"), want)
	}
}

func TestBadRequestsLeaveTheSessionInStep(t *testing.T) {
	r := newRig(t, Config{})
	c := r.loggedIn()
	c.do(`PUTSCRIPT "big" `+literal(strings.Repeat("LOGOUT\r\n", 40_000)), "NO (QUOTA/MAXSIZE)")
	for _, request := range []string{`PUTSCRIPT "a ` + literal("LOGOUT\r\n"), `FROB ` + literal("LOGOUT\r\n"), `GETSCRIPT`, `GETSCRIPT a`, `LOGOUT "a"`, `HAVESPACE "a" -1`} {
		c.do(request, `NO "`)
	}
	for i := range scripts.MaxScripts {
		c.do(fmt.Sprintf(`PUTSCRIPT "%d" "keep;"`, i), "OK")
	}
	c.do(`PUTSCRIPT "more" "keep;"`, "NO (QUOTA/MAXSCRIPTS)")

	for _, request := range []string{"NOOP {99999999999999999999+}", strings.Repeat("x", maxLineBytes-1), "NOOP" + strings.Repeat(" {0+}\r\n", 20)} {
		c := r.greeted()
		go func() { _, _ = c.conn.Write([]byte(request + "\r\n")) }()
		c.ends("BYE")
	}
	c.do(strings.Repeat("x\r\n", maxMisuses))
	c.ends(append(slices.Repeat([]string{"NO"}, maxMisuses-1), "BYE")...)
}

func TestTroubleOfTheClusterIsTemporary(t *testing.T) {
	r := newRig(t, Config{})
	c := r.loggedIn()
	for _, r.trouble = range []error{store.ErrUnavailable, store.ErrUnknownOutcome, store.ErrNoSpace} {
		c.do(`PUTSCRIPT "a" "keep;"`, "NO (TRYLATER)")
	}
}

func TestSessionsEndWithThePassword(t *testing.T) {
	r := newRig(t, Config{})
	idle, halfway := r.loggedIn(), r.loggedIn()
	halfway.do(`PUTSCRIPT "late" {9+}`)
	halfway.do("")
	halfway.do("")
	r.server.EndSessions(r.accounts["an"])
	idle.ends(`BYE "Your password`)
	halfway.do("keep;")
	halfway.ends(`BYE "Your password`)
	r.loggedIn().do("LISTSCRIPTS", "OK")
}

// RFC 5804 §1.2
func TestSilentClientsAreSentAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, began := newRig(t, Config{}), time.Now()
		stranger, user := r.greeted(), r.loggedIn()
		if stranger.ends("BYE"); time.Since(began) != loginWithin {
			t.Errorf("a stranger stayed for %v", time.Since(began))
		}
		if user.ends("BYE"); time.Since(began) < 30*time.Minute {
			t.Errorf("a user stayed for %v", time.Since(began))
		}
	})
}

// Any bytes can be read, and any string comes back as it was written.
func FuzzRequest(f *testing.F) {
	f.Add("PUTSCRIPT \"a\\\"\" {1+}\r\nx\r\n")
	f.Add(`a\ {1}`)
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = readRequest(bufio.NewReader(strings.NewReader(text)), 100, nil)
		words, err := readRequest(bufio.NewReader(strings.NewReader("NOOP "+quoted(text)+"\r\n")), len(text), nil)
		if err != nil || !slices.Equal(words, []word{{"NOOP", false}, {text, true}}) {
			t.Fatal(words, err)
		}
	})
}
