package mailcheck

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/people/colleagues"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// site is a real store with a list's web server beside it.
type site struct {
	*jmaptest.Rig
	t      *testing.T
	list   *httptest.Server
	posted chan string
	roles  []admin.Role
	days   atomic.Int64
}

func newSite(t *testing.T, roles ...admin.Role) *site {
	s := &site{Rig: jmaptest.New(t), t: t, posted: make(chan string, 100), roles: roles}
	s.list = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.posted <- r.Method + " " + r.URL.Path + " " + string(body)
		if r.URL.Path == "/moved" {
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		}
	}))
	t.Cleanup(s.list.Close)
	postmaster := []state.Recipient{{Account: s.Account("pm@x.vn"), Address: "pm@x.vn"}}
	for _, role := range roles {
		s.Account(role.Address)
	}
	now := func() time.Time { return time.Date(2026, 12, 21+int(s.days.Load()), 8, 0, 0, 0, time.UTC) }
	service := New(Config{
		Book:            colleagues.NewBook(s.Store, func(string) bool { return false }),
		HasWritten:      func([]smtp.Address, smtp.Address) bool { return false },
		TrustedNetworks: func() []netip.Prefix { return nil },
		Transport:       s.list.Client().Transport,
		Letters: &letter.Sender{Store: s, Hostname: "mx.x.vn", Now: now, From: func() smtp.Address { return smtp.Address{Local: "postmaster", Domain: "x.vn"} },
			Languages: func() []dsn.Language { return []dsn.Language{dsn.English} }},
		Roles:      func(*state.View) ([]admin.Role, error) { return s.roles, nil },
		Postmaster: func(*state.View) ([]state.Recipient, error) { return postmaster, nil },
		Now:        now,
		Logger:     slog.New(slog.DiscardHandler),
	})
	s.Serve(mail.Module(mail.Config{Store: s.Store}), service.Module())
	return s
}

func (s *site) AddMessage(ctx context.Context, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error) {
	body, err := s.Store.NewBody()
	if err != nil {
		return nil, err
	}
	defer body.Abort()
	summarizer := mime.NewSummarizer()
	if err := write(io.MultiWriter(body, summarizer)); err != nil {
		return nil, err
	}
	msg.Summary = summarizer.Summary().Marshal()
	return s.Store.AddMessage(ctx, body, msg)
}

// receive stores one message with the queue id "q1" for some users, and returns its email id.
func (s *site) receive(message string, users ...string) string {
	return s.receiveAs(&storepb.AddMessage{QueueId: "q1"}, message, users...)
}

func (s *site) receiveAs(msg *storepb.AddMessage, message string, users ...string) string {
	for _, user := range users {
		msg.Targets = append(msg.Targets, &storepb.Target{Account: uint64(s.Account(user))})
	}
	res, err := s.AddMessage(s.t.Context(), msg, func(w io.Writer) error { _, err := io.WriteString(w, message); return err })
	if err != nil {
		s.t.Fatal(err)
	}
	return store.EmailID(res.Placed[0].Email).String()
}

func (s *site) inbox(user string, want int) []string {
	s.t.Helper()
	ids := s.Client(user).Call("Email/query", `{}`).Texts("ids")
	if len(ids) != want {
		s.t.Fatalf("%s has %d messages, want %d", user, len(ids), want)
	}
	return ids
}

const (
	byID     = `{"emailId":$1}`
	covering = "DKIM-Signature: d=shop.test; s=a; h=From:List-Unsubscribe:list-unsubscribe-post\r\n"
	partial  = "DKIM-Signature: d=shop.test; s=a; h=From:List-Unsubscribe\r\n"
)

func newsletter(results, fields, url string) string {
	return "Authentication-Results: mx.x.vn; spf=none; " + results + "; dmarc=none header.from=shop.test; iprev=pass\r\n" +
		"Received: from a ([203.0.113.7])\r\n\tby mx.x.vn with ESMTP\r\n\tid q1;\r\n" + fields +
		"From: news@shop.test\r\nList-Unsubscribe: <mailto:leave@shop.test>, <javascript:alert(1)>,\r\n <" + url + ">\r\n" +
		"List-Unsubscribe-Post: List-Unsubscribe=One-Click\r\n\r\nSale\r\n"
}

func TestMessageRepeatedForAnotherRecipientIsChecked(t *testing.T) {
	s := newSite(t)
	forged := strings.Replace(newsletter("dkim=none", "", s.list.URL), "dmarc=none", "dmarc=fail", 1)
	key := make([]byte, store.ResendKeyBytes)
	s.receiveAs(&storepb.AddMessage{QueueId: "q0", ResendKey: key}, strings.Replace(forged, "id q1", "id q0", 1), "an@x.vn")
	repeated := s.receiveAs(&storepb.AddMessage{QueueId: "q1", ResendKey: key}, forged, "ha@x.vn")
	s.Client("ha@x.vn").Call("MessageCheck/get", byID, repeated).Is("arrival/route", `"received"`).Is("warnings/0/kind", `"failed"`)

	unrelated := s.receiveAs(&storepb.AddMessage{QueueId: "q2"}, forged, "ha@x.vn")
	s.Client("ha@x.vn").Call("MessageCheck/get", byID, unrelated).Is("arrival/route", `"stored"`)
}

func TestOneClickNeedsASignature(t *testing.T) {
	s := newSite(t)
	an, url := s.Client("an@x.vn"), s.list.URL+"/leave"
	signed := newsletter("dkim=fail; dkim=pass", partial+covering, url)
	for name, id := range map[string]string{
		"unsigned":                     s.receive(newsletter("dkim=none", "", url), "an@x.vn"),
		"one field is not signed":      s.receive(newsletter("dkim=pass", partial, url), "an@x.vn"),
		"the covering signature fails": s.receive(newsletter("dkim=pass; dkim=fail", partial+covering, url), "an@x.vn"),
		"a field was added":            s.receive(newsletter("dkim=pass", "List-Unsubscribe: <"+url+"/added>\r\n"+covering, url), "an@x.vn"),
		"without TLS":                  s.receive(newsletter("dkim=pass", covering, strings.Replace(url, "https", "http", 1)), "an@x.vn"),
		"imported":                     store.EmailID(s.Deliver("an@x.vn", signed+"imported").Email).String(),
	} {
		t.Run(name, func(t *testing.T) {
			an.In(t).Call("MessageCheck/get", byID, id).Is("unsubscribe/oneClick", "false")
			an.In(t).Fails("forbidden", "MessageCheck/unsubscribe", byID, id)
		})
	}
	id := s.receive(signed, "an@x.vn")
	an.Call("MessageCheck/get", byID, id).Is("unsubscribe", `{"mailto":"mailto:leave@shop.test","url":$1,"oneClick":true}`, url)
	for _, method := range []string{"get", "unsubscribe", "reportPhishing"} {
		s.Client("binh@x.vn").Fails("notFound", "MessageCheck/"+method, byID, id)
	}
	an.Call("MessageCheck/unsubscribe", byID, id)
	if got := <-s.posted; got != "POST /leave List-Unsubscribe=One-Click" || len(s.posted) > 0 {
		t.Errorf("the list got %q, and %d more requests", got, len(s.posted))
	}

	an.Fails("unsubscribeFailed", "MessageCheck/unsubscribe", byID, s.receive(newsletter("dkim=pass", covering, s.list.URL+"/moved"), "an@x.vn"))
	if len(s.posted) != 1 {
		t.Errorf("a redirect led to %d requests", len(s.posted))
	}
	for range 28 {
		an.Call("MessageCheck/unsubscribe", byID, id)
	}
	an.Fails("rateLimit", "MessageCheck/unsubscribe", byID, id)
}

func TestPhishingIsReportedOnceToTheResponsibleAdministrators(t *testing.T) {
	s := newSite(t, admin.Role{Address: "root@x.vn", Site: true}, admin.Role{Address: "it@x.vn", Domains: []string{"x.vn"}},
		admin.Role{Address: "it@y.vn", Domains: []string{"y.vn"}})
	const phish = "From: Bank <a@evil.test>\r\nSubject: =?utf-8?q?=0AOpen=E2=80=AE_https://evil.test?=\r\nContent-Type: text/html\r\n\r\n<img src=x>\r\n--=_letter--\r\n"
	id := s.receive(phish, "an@x.vn", "binh@x.vn", "lan@y.vn")
	for _, user := range []string{"an@x.vn", "an@x.vn", "binh@x.vn"} {
		s.Client(user).Call("MessageCheck/reportPhishing", byID, id)
	}
	s.inbox("root@x.vn", 1)
	s.inbox("it@y.vn", 0)
	s.inbox("pm@x.vn", 0)
	it := s.Client("it@x.vn")
	report := it.Call("Email/get", `{"ids":$1,"fetchTextBodyValues":true}`, s.inbox("it@x.vn", 1)).At("list/0").
		Is("subject", `"Phishing reported by an@x.vn"`).Is("attachments/*/type", `["application/octet-stream"]`)
	if text := report.At("bodyValues").String(); !strings.Contains(text, "Subject: Open  https[://]evil[.]test") || strings.Contains(text, "evil.test") {
		t.Errorf("the text is not defanged: %s", text)
	}
	if original, _ := it.Download(report.Text("attachments/0/blobId")); original != phish {
		t.Errorf("attached is %q", original)
	}

	s.Client("lan@y.vn").Call("MessageCheck/reportPhishing", byID, id)
	s.inbox("it@y.vn", 1)
}

func TestPhishingReportsAreLimited(t *testing.T) {
	s := newSite(t)
	fresh := 0
	another := func(user string) string {
		fresh++
		return s.receive(fmt.Sprintf("Subject: %d\r\n\r\n", fresh), user)
	}
	for i := range maxReportsPerDomain {
		user := fmt.Sprintf("u%d@x.vn", i/maxReportsPerUser)
		s.Client(user).Call("MessageCheck/reportPhishing", byID, another(user))
		if i == maxReportsPerUser-1 {
			s.Client(user).Fails("rateLimit", "MessageCheck/reportPhishing", byID, another(user))
		}
	}
	late := another("an@x.vn")
	s.Client("an@x.vn").Fails("rateLimit", "MessageCheck/reportPhishing", byID, late)
	s.days.Add(1)
	s.Client("an@x.vn").Call("MessageCheck/reportPhishing", byID, late)
	s.inbox("pm@x.vn", maxReportsPerDomain+1)
}
