package ldapd

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	ber "github.com/go-asn1-ber/asn1-ber"
	goldap "github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/protocol/ldap"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestBind(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	is := func(want string, search ldap.Code) {
		t.Helper()
		if who, err := c.WhoAmI(nil); err != nil || who.AuthzID != want {
			t.Fatalf("bound as %v, %v; want %q", who, err, want)
		}
		r.search(c, subtree("", "(cn=*)"), search)
		_, err := c.Compare(anDN, "uid", "an")
		r.expect(search, err)
	}
	r.expect(ldap.ConfidentialityRequired, c.Bind(an, password))
	r.expect(ldap.Success, c.StartTLS(r.tls))
	r.expect(ldap.Success, c.UnauthenticatedBind(""))
	r.expect(ldap.UnwillingToPerform, c.UnauthenticatedBind(anDN))
	r.expect(ldap.AuthMethodNotSupported, c.ExternalBind())
	r.expect(ldap.InvalidCredentials, c.Bind("uid=an,ou=groups,"+base, password))
	is("", ldap.InsufficientAccessRights)
	r.expect(ldap.Success, c.Bind(anDN, password))
	is("dn:"+anDN, ldap.Success)
	r.expect(ldap.InvalidCredentials, c.Bind(anDN, "wrong"))
	is("", ldap.InsufficientAccessRights)
}

func TestWritesAreRefused(t *testing.T) {
	r := newRig(t)
	c := r.bind(an)
	_, err := c.PasswordModify(goldap.NewPasswordModifyRequest("", password, "new"))
	for _, err := range []error{err, c.Add(goldap.NewAddRequest(anDN, nil)), c.Del(goldap.NewDelRequest(anDN, nil)), c.Modify(goldap.NewModifyRequest(anDN, nil)),
		c.ModifyDN(goldap.NewModifyDNRequest(anDN, "uid=b", true, ""))} {
		r.expect(ldap.UnwillingToPerform, err)
	}
}

// wire is a client that sends bytes as they are, over a pipe: the server gets no further than the client has read.
type wire struct {
	r    *rig
	conn net.Conn
}

func short(tag byte, content string) string { return string([]byte{tag, byte(len(content))}) + content }

func request(id byte, operation string) string { return short(0x30, short(2, string(id))+operation) }

func bindRequest(password string) string {
	return request(1, short(0x60, "\x02\x01\x03"+short(4, an)+short(0x80, password)))
}

var whoAmI = request(9, short(0x77, short(0x80, ldap.OIDWhoAmI)))

// startWire sends behind along with its StartTLS.
func (r *rig) startWire(behind string) *wire {
	client, server := net.Pipe()
	var serving sync.WaitGroup
	serving.Go(func() { r.server.ServeConn(r.t.Context(), server) })
	r.t.Cleanup(func() { _ = client.Close(); serving.Wait() })
	w := &wire{r, client}
	w.ask(request(1, short(0x77, short(0x80, ldap.OIDStartTLS))) + behind)
	w.conn = tls.Client(client, r.tls)
	return w
}

func (w *wire) send(raw string) {
	_, err := io.WriteString(w.conn, raw)
	w.r.expect(ldap.Success, err)
}

func (w *wire) receive() (id int64, response *ber.Packet) {
	p, err := ber.ReadPacket(w.conn)
	w.r.expect(ldap.Success, err)
	return p.Children[0].Value.(int64), p.Children[1]
}

func (w *wire) ask(raw string) (int64, *ber.Packet) {
	w.send(raw)
	return w.receive()
}

func (w *wire) endsWith(notice string) {
	w.r.t.Helper()
	if rest, _ := io.ReadAll(w.conn); !strings.Contains(string(rest), notice) {
		w.r.t.Errorf("the session ends with %q, want %q", rest, notice)
	}
}

func TestWhatCameBeforeTLSIsDropped(t *testing.T) {
	if id, response := newRig(t).startWire(bindRequest(password)).ask(whoAmI); id != 9 || strings.Contains(response.Data.String(), anDN) {
		t.Errorf("answer to %d: %q", id, response.Data)
	}
}

func TestSessionsEndWithANotice(t *testing.T) {
	r := newRig(t)
	for raw, times := range map[string]int{bindRequest("wrong"): maxFailedBinds, whoAmI: maxAnonymousRequests - 1} {
		w := r.startWire("")
		for range times {
			w.ask(raw)
		}
		w.endsWith("without a successful bind")
	}
	w := r.startWire("")
	w.send("\x30\x82\x20\x01")
	w.endsWith("limit of 8192")

	w = r.startWire("")
	w.ask(bindRequest(password))
	r.put(&storepb.Account{Address: an, Suspended: true})
	w.endsWith("log in again")
}

func TestAbandonStopsALongAnswer(t *testing.T) {
	r := newRig(t)
	const groups = 1000
	for i := range groups {
		r.alias(fmt.Sprintf("g%d@example.test", i), true, an)
	}
	synctest.Test(t, func(t *testing.T) {
		w := (&rig{t: t, server: r.server, tls: r.tls}).startWire("")
		w.ask(bindRequest(password))
		w.send(request(2, short(0x63, "\x04\x00\x0a\x01\x02\x0a\x01\x00\x02\x01\x00\x02\x01\x00\x01\x01\x00\x87\x02cn\x30\x00")))
		for range shortAnswer + 1 {
			w.receive()
		}
		w.send(request(3, "\x50\x01\x02") + whoAmI)
		synctest.Wait()
		entries := shortAnswer + 1
		for id, _ := w.receive(); id == 2; id, _ = w.receive() {
			entries++
		}
		if entries >= groups {
			t.Errorf("%d entries were sent", entries)
		}
	})
}
