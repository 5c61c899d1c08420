package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

// frontPorts are a test front end's, on an address of its own.
var frontPorts = map[string]int{"smtp": 2525, "submission": 2587, "submissions": 2465, "imap": 2143, "imaps": 2993, "pop3": 2110, "pop3s": 2995,
	"managesieve": 4190, "https": 2443, "http": 2080, "admin": 7402, "metrics": 7480}

// proxyAt is where the test's connections come from when they name another client, by a PROXY header.
const proxyAt = "127.0.0.9"

// front is a front end before a devCluster.
type front struct {
	*lone
	c        *devCluster
	name, ip string
}

// startStores starts a cluster that asks no name server elsewhere about its clients.
func startStores(t testing.TB, nodes int) *devCluster {
	return startClusterWith(t, nodes, 2, fmt.Sprintf("[dns]\nservers = \"%s:5353\"\n", loopback(t)))
}

func (c *devCluster) newFront(name string) *front {
	c.t.Helper()
	f := &front{lone: c.newLone(name), c: c, name: name, ip: loopback(c.t)}
	text := fmt.Sprintf("name = %q\nhostname = \"%s.example.test\"\ndata_dir = %q\nrole = \"frontend\"\n[dns]\npublic_addresses = \"192.0.2.80\"\n[listeners]\nproxy_from = %q\n",
		name, name, f.dir, proxyAt)
	for listener := range frontPorts {
		text += fmt.Sprintf("%s = %q\n", listener, f.at(listener))
	}
	if err := os.WriteFile(f.config, []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return f
}

func (c *devCluster) startFront(name string) *front { return c.newFront(name).join() }

// startPublicFront starts one at this address, before which no proxy stands.
func (c *devCluster) startPublicFront(name, address string) *front {
	f := c.newFront(name)
	text, _ := os.ReadFile(f.config)
	if err := os.WriteFile(f.config, []byte(strings.NewReplacer("192.0.2.80", address, `"`+proxyAt+`"`, `""`).Replace(string(text))), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return f.join()
}

func (f *front) join() *front {
	f.start("--join", f.c.command(0, "invite", "--frontend"))
	f.reaches(len(f.c.Nodes))
	return f
}

func (f *front) at(listener string) string { return fmt.Sprintf("%s:%d", f.ip, frontPorts[listener]) }

func (f *front) status() (s admin.Status) {
	_ = json.Unmarshal([]byte(f.cli("status", "--json").stdout), &s) // also printed if the command fails
	return s
}

// reaches waits until the front end serves, with so many store nodes.
func (f *front) reaches(stores int) {
	f.t.Helper()
	f.c.until(fmt.Sprintf("%s serves with %d store nodes", f.name, stores), func() bool {
		select {
		case err := <-f.done:
			f.done = nil
			f.t.Fatalf("%s has ended: %v", f.name, err)
		default:
		}
		s := f.status()
		return s.Ready && len(slices.DeleteFunc(s.Stores, func(l admin.StoreLink) bool { return !l.Ready })) == stores
	})
}

// carrier waits until one store node has all sessions, and is its index.
func (f *front) carrier() (node int) {
	f.t.Helper()
	f.c.until("one node has the sessions", func() bool {
		busy := slices.DeleteFunc(f.status().Stores, func(l admin.StoreLink) bool { return l.Sessions == 0 })
		for node = range f.c.Nodes {
			config, _ := os.ReadFile(f.c.configOf(node))
			if len(busy) == 1 && busy[0].Ready && strings.Contains(string(config), `"`+busy[0].Address+`"`) {
				return true
			}
		}
		return false
	})
	return node
}

func (f *front) tlsConfig() *tls.Config {
	roots := x509.NewCertPool()
	raw, err := os.ReadFile(filepath.Join(f.c.dir, f.c.Nodes[0].Name, "data", "ca.pem"))
	if err != nil || !roots.AppendCertsFromPEM(raw) {
		f.t.Fatal("read the cluster's CA: ", err)
	}
	return &tls.Config{RootCAs: roots, ServerName: f.name + ".example.test"}
}

// get is the status and the body of an answer, or 0 and the error.
func get(client *http.Client, url string) (int, string) {
	res, err := client.Get(url)
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body)
	return res.StatusCode, string(body)
}

// dialogue is a connection on which a test types.
type dialogue struct {
	net.Conn
	t testing.TB
	r *bufio.Reader
}

// dial connects to a listener; as that client, if one is named.
func (f *front) dial(listener, client string) *dialogue {
	f.t.Helper()
	var d net.Dialer
	if client != "" {
		d.LocalAddr = &net.TCPAddr{IP: net.ParseIP(proxyAt)}
	}
	c, err := d.Dial("tcp", f.at(listener))
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(givesUp(f.t))
	if client != "" {
		fmt.Fprintf(c, "PROXY TCP4 %s %s 40000 25\r\n", client, f.ip)
	}
	return &dialogue{c, f.t, bufio.NewReader(c)}
}

func (d *dialogue) secure(tc *tls.Config) *dialogue {
	d.Conn = tls.Client(d.Conn, tc)
	d.r = bufio.NewReader(d.Conn)
	return d
}

// say sends a line, unless it is "", and returns all that is answered up to a line that begins with until.
func (d *dialogue) say(line, until string) (heard string) {
	d.t.Helper()
	if line != "" {
		fmt.Fprintf(d, "%s\r\n", line)
	}
	for {
		next, err := d.r.ReadString('\n')
		if heard += next; strings.HasPrefix(next, until) {
			return heard
		}
		if err != nil {
			d.t.Fatalf("after %.80q came no %q, but %v and:\n%s", line, until, err, heard)
		}
	}
}

// imap sends a command that must succeed.
func (d *dialogue) imap(command string) string {
	d.t.Helper()
	heard := d.say("t "+command, "t ")
	if !strings.Contains("\n"+heard, "\nt OK") {
		d.t.Fatalf("%s:\n%s", command, heard)
	}
	return heard
}

// last is all that comes until the connection ends.
func (d *dialogue) last() string {
	rest, _ := io.ReadAll(d.r) // a reset ends it as well
	return string(rest)
}

func (f *front) logIn(account int) *dialogue {
	f.t.Helper()
	d, a := f.dial("imaps", "").secure(f.tlsConfig()), f.c.Accounts[account]
	d.say("", "* OK")
	d.imap(fmt.Sprintf("LOGIN %q %q", a.Address, a.Password))
	return d
}

func mustHave(t testing.TB, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("there is no %q in:\n%.2000s", part, text)
		}
	}
}
