package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/smtp"
	"net/textproto"
	"regexp"
	"strings"

	"github.com/quorumail/quorumail/internal/oidctest"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

const modelPassword = "s3cret-of-the-test"

// modelLogin is a user's browser session, and an app password for IMAP and SMTP.
type modelLogin struct {
	*jmaptest.Client
	appPassword string
}

// request performs one line of testdata/model.operations.
func (m *model) request(user, verb, args string, previous jmaptest.Value) (answer jmaptest.Value, err error) {
	first, rest, _ := strings.Cut(args, " ")
	switch {
	case verb == "imap":
		err = m.imap(user, args)
	case verb == "receive":
		err = m.smtp(m.node.cfg.Listeners.SMTP, nil, "sender@far.test", first, rest)
	case verb == "submit":
		err = m.smtp(m.node.cfg.Listeners.Submission, smtp.PlainAuth("", user, m.login(user).appPassword, "localhost"), first, rest, "hello")
	case verb == "sso":
		err = m.singleSignOn(user, args)
	case verb == "post":
		answer, _, err = m.post(first, rest, http.Header{"Authorization": {"Bearer " + previous.Text("secret")}, "Idempotency-Key": {fmt.Sprint(m.number)}})
	case strings.Contains(verb, "/"):
		answer, err = m.jmap(user, verb, args)
	default:
		var raw json.RawMessage
		if err = m.root.Call(m.t.Context(), verb, json.RawMessage(args), &raw); err == nil {
			answer = jmaptest.Parse(m.t, raw)
		}
	}
	m.history = append(m.history, fmt.Sprintf("%s %s %s: %v", user, verb, args, err))
	return answer, err
}

// try calls an admin method.
func (m *model) try(method, format string, args ...any) error {
	_, err := m.request("", method, fmt.Sprintf(format, args...), jmaptest.Value{})
	return err
}

// must calls an admin method that has to succeed.
func (m *model) must(method, format string, args ...any) jmaptest.Value {
	m.t.Helper()
	answer, err := m.request("", method, fmt.Sprintf(format, args...), jmaptest.Value{})
	m.ok(err)
	return answer
}

// login returns a user's session. If that has ended, an administrator lets the user in again.
func (m *model) login(user string) *modelLogin {
	id := m.accountID(user)
	if l := m.logins[id]; l != nil {
		if res, _ := l.Do(http.MethodGet, m.url("/jmap/session"), "", nil); res.StatusCode == http.StatusOK {
			return l
		}
	}
	m.must("account.second-factor.reset", `{"address":%q}`, user)
	m.must("account.passwd", `{"address":%q,"password":%q}`, user, modelPassword)
	l := &modelLogin{appPassword: m.must("account.app-password.add", `{"address":%q,"label":"phone%d"}`, user, m.number).Text("password")}
	l.Client = jmaptest.Connect(m.t, m.https, m.url(""), user, l.appPassword)
	_, cookies, err := m.post("/auth/login", fmt.Sprintf(`{"address":%q,"password":%q}`, user, modelPassword), http.Header{})
	m.ok(err)
	l.Header = http.Header{}
	for _, c := range cookies {
		l.Header.Add("Cookie", c.Name+"="+c.Value)
	}
	l.Call("Password/confirm", `{"password":$1}`, modelPassword)
	m.logins[id] = l
	return l
}

func (m *model) url(path string) string { return "https://" + m.node.cfg.Listeners.HTTPS + path }

func (m *model) post(path, body string, header http.Header) (jmaptest.Value, []*http.Cookie, error) {
	r := sure(http.NewRequest(http.MethodPost, m.url(path), strings.NewReader(body)))
	r.Header = header
	r.Header.Set("Content-Type", "application/json")
	res, err := m.https.Do(r)
	m.ok(err)
	defer res.Body.Close()
	text := sure(io.ReadAll(res.Body))
	if res.StatusCode >= http.StatusMultipleChoices {
		return jmaptest.Value{}, nil, fmt.Errorf("%s: %s", res.Status, text)
	}
	return jmaptest.Parse(m.t, text), res.Cookies(), nil
}

func (m *model) singleSignOn(user, provider string) error {
	begun, cookies, err := m.post("/auth/oidc/begin", fmt.Sprintf(`{"provider":%q}`, provider), http.Header{})
	if err != nil {
		return err
	}
	callback := m.idp.Authorize(begun.Text("url"), oidctest.Claims{"sub": fmt.Sprint(m.accountID(user)), "email": user, "email_verified": true})
	r := sure(http.NewRequest(http.MethodGet, m.url(callback.RequestURI()), nil))
	r.AddCookie(cookies[0])
	res := sure(m.https.Transport.RoundTrip(r)) // the redirect has the outcome
	defer res.Body.Close()
	if at := res.Header.Get("Location"); at == "" || strings.Contains(at, "sso=denied") {
		return fmt.Errorf("the login ends at %q", at)
	}
	return nil
}

var jmapFailure = regexp.MustCompile(`^\["error"|"not[A-Z]\w+":\{"`)

func (m *model) jmap(user, method, args string) (jmaptest.Value, error) {
	answer := m.login(user).Calls(`[["` + method + `",` + args + `,"c"]]`).At("0")
	if jmapFailure.MatchString(answer.String()) {
		return answer, errors.New(answer.String())
	}
	return answer.At("1"), nil
}

func (m *model) imap(user, command string) error {
	password := m.login(user).appPassword
	conn, err := textproto.Dial("tcp", m.node.cfg.Listeners.IMAP)
	m.ok(err)
	defer conn.Close()
	for _, line := range []string{fmt.Sprintf("LOGIN %q %q", user, password), command} {
		for err = conn.PrintfLine("a %s", line); err == nil && !strings.HasPrefix(line, "a "); {
			line, err = conn.ReadLine()
		}
		if !strings.HasPrefix(line, "a OK") {
			return errors.Join(errors.New(line), err)
		}
	}
	return nil
}

func (m *model) smtp(listener string, auth smtp.Auth, from, to, subject string) error {
	c, err := smtp.NewClient(sure(net.Dial("tcp", listener)), "localhost")
	if err != nil {
		return err
	}
	defer c.Close()
	if auth != nil {
		err = c.Auth(auth)
	}
	if err := errors.Join(err, c.Mail(from), c.Rcpt(to)); err != nil {
		return err
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "From: %s\nTo: %s\nSubject: %s\nMessage-ID: <%d@far.test>\n\nhello\n", from, to, subject, m.number)
	return w.Close()
}
