package remote

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func threeFolders() *mock {
	return &mock{folders: map[string][]string{"INBOX": mail("a b c"), "Old": mail("d"), "Work": mail("e")}}
}

const allMail = "INBOX:a INBOX:b INBOX:c Old:d Work:e"

func TestThrottlingIsWaitedOutAtEveryCommand(t *testing.T) {
	for refusal, times := range map[string]int{
		"$ BAD Request is throttled. Suggested Backoff Time: 1 milliseconds\r\n":       12,
		"$ NO Request is throttled. Suggested Backoff Time: 2 milliseconds\r\n":        12,
		"$ NO [OVERQUOTA] Account exceeded command or bandwidth limits. (Failure)\r\n": 4,
		"* BYE [OVERQUOTA] Account exceeded command or bandwidth limits.\r\n" + hangUp: 4,
		"* NO [THROTTLED] slow down\r\n$ NO failed\r\n":                                4,
		"$ NO [UNAVAILABLE] later\r\n":                                                 4,
		"$ NO [LIMIT] later\r\n":                                                       4,
		"$ BAD User is authenticated but not connected.\r\n":                           4,
		"* BYE Connection closed. 14\r\n" + hangUp:                                     4,
	} {
		for _, at := range []string{"CAPABILITY", "LOGIN", "LIST", "STATUS", "EXAMINE", "SEARCH", "FLAGS", "PEEK[]"} {
			m, left, log := threeFolders(), times, &bytes.Buffer{}
			m.fault = func(_, command, reply string) string {
				if !strings.Contains(command, at) || left == 0 {
					return reply
				}
				left--
				return refusal
			}
			cfg := m.start(t)
			cfg.Log = log
			if readAll(t, cfg).want(t, allMail); t.Failed() || !strings.HasPrefix(log.String(), "Waiting ") {
				t.Fatalf("%q at %s; log: %s", refusal, at, log)
			}
		}
	}
}

func TestEveryOtherCommandIsThrottled(t *testing.T) {
	for _, period := range []int{2, 3} {
		m, commands := threeFolders(), 0
		m.fault = func(_, _, reply string) string {
			if commands++; commands%period == 0 {
				return "$ BAD Request is throttled. Suggested Backoff Time: 1 milliseconds\r\n"
			}
			return reply
		}
		cfg := m.start(t)
		cfg.MaxWait = 100 * time.Millisecond // of suggested pauses, not of real time
		readAll(t, cfg).want(t, allMail)
	}
}

func TestThrottlingWithinAFetchHonoursThePause(t *testing.T) {
	for _, end := range []string{"$ NO Request is throttled. Suggested Backoff Time: 80 milliseconds\r\n", "$ OK Success [THROTTLED]\r\n"} {
		m := &mock{folders: map[string][]string{"INBOX": mail("a b c")}}
		var refusedAt time.Time
		m.fault = func(_, command, reply string) string {
			switch {
			case !strings.Contains(command, "PEEK[]"):
			case refusedAt.IsZero():
				refusedAt = time.Now()
				return reply[:strings.Index(reply, "* 2 FETCH")] + end
			case time.Since(refusedAt) < 80*time.Millisecond:
				return "$ OK Success [THROTTLED]\r\n"
			}
			return reply
		}
		readAll(t, m.start(t)).want(t, "INBOX:a INBOX:b INBOX:c")
		if n := m.count(`PEEK\[\]`); strings.Contains(end, "Backoff") && n != 2 {
			t.Errorf("%d requests, want 2", n)
		}
	}
}

func TestMessagesAreRetriedAfterALongOutage(t *testing.T) {
	m, left := &mock{folders: map[string][]string{"INBOX": mail("a b c")}}, 2*attempts[busy]+1
	m.fault = func(_, command, reply string) string {
		if !strings.Contains(command, "PEEK[]") || left == 0 {
			return reply
		}
		left--
		return "$ NO [UNAVAILABLE] later\r\n"
	}
	readAll(t, m.start(t)).want(t, "INBOX:a INBOX:b INBOX:c")
}

// cancelling is a log that cancels a context.
type cancelling context.CancelFunc

func (c cancelling) Write(p []byte) (int, error) { c(); return len(p), nil }

func TestWaitingEnds(t *testing.T) {
	m := &mock{fault: func(_, _, _ string) string {
		return "$ NO Request is throttled. Suggested Backoff Time: 3600000 milliseconds\r\n"
	}}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cfg := m.start(t)
	cfg.Log = cancelling(cancel)
	if _, err := Open(ctx, cfg); !errors.Is(err, context.Canceled) {
		t.Errorf("after an interrupt: %v", err)
	}
	cfg.MaxWait = time.Minute
	if _, err := Open(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "--max-wait") {
		t.Errorf("beyond MaxWait: %v", err)
	}
}

func TestWrongPasswordIsSentOnce(t *testing.T) {
	m := &mock{fault: func(_, command, reply string) string {
		if strings.HasPrefix(command, "LOGIN") {
			return "$ NO [AUTHENTICATIONFAILED] Wrong password, try again\r\n"
		}
		return reply
	}}
	if _, err := Open(t.Context(), m.start(t)); err == nil || m.count("^LOGIN") != 1 {
		t.Errorf("%v after %d logins", err, m.count("^LOGIN"))
	}
}

func TestFoldersShareTheOnlyConnection(t *testing.T) {
	m := threeFolders()
	m.maxSessions = 1
	readAll(t, m.start(t)).want(t, allMail)
}

func TestUnreadableMessageCostsOnlyItself(t *testing.T) {
	for name, bad := range map[string]string{
		"NO":             "$ NO Some messages could not be FETCHed (Failure)\r\n",
		"BAD":            "$ BAD Command Argument Error. 11\r\n",
		"unavailable":    "$ NO [UNAVAILABLE] UID FETCH Server error\r\n",
		"dropped":        hangUp,
		"BYE":            "* BYE Internal error occurred.\r\n" + hangUp,
		"missing":        "$ OK done\r\n",
		"truncated":      "* 2 FETCH (UID 2 BODY[] {99}\r\nSubject: x" + hangUp,
		"size too low":   "* 2 FETCH (UID 2 BODY[] {5}\r\nSubject: x\r\n\r\nx\r\n)\r\n$ OK done\r\n",
		"unparsable":     "* 2 FETCH (UID 2 FLAGS ((\r\n$ OK done\r\n",
		"not a response": "Segmentation fault\r\n",
		"NIL":            "* 2 FETCH (UID 2 BODY[] NIL)\r\n$ OK done\r\n",
	} {
		for _, at := range []string{"FLAGS", "PEEK[]"} {
			if name == "NIL" && at == "FLAGS" {
				continue
			}
			t.Run(name+" at "+at, func(t *testing.T) {
				m := threeFolders()
				m.fault = func(folder, command, reply string) string {
					if folder == "INBOX" && strings.Contains(command, at) && asksFor(command, 2) {
						return bad
					}
					return reply
				}
				readAll(t, m.start(t)).want(t, "INBOX:a INBOX:c Old:d Work:e", "INBOX, UID 2")
			})
		}
	}
}

func TestUnreadableFolderCostsOnlyItself(t *testing.T) {
	for _, bad := range []string{"$ NO [NOPERM] denied\r\n", "$ NO [UNAVAILABLE] x\r\n", "$ NO [OVERQUOTA] Not enough disk quota\r\n", hangUp, "rubbish\r\n"} {
		for _, at := range []string{`"Old"`, "UID "} {
			m := threeFolders()
			m.fault = func(folder, command, reply string) string {
				if strings.Contains(command, at) && (at != "UID " || folder == "Old") {
					return bad
				}
				return reply
			}
			readAll(t, m.start(t)).want(t, "INBOX:a INBOX:b INBOX:c Work:e", "Old")
		}
	}
}

func TestSloppyResponses(t *testing.T) {
	for name, tc := range map[string]struct {
		old, new, read string
		failed         []string
	}{
		"bare LF":           {old: "done\r\n", new: "done\n\n", read: allMail},
		"lower case":        {old: " FETCH (", new: " fetch(", read: allMail},
		"no status text":    {old: "OK done", new: "OK", read: allMail},
		"split response":    {old: ` UID 2)`, new: ")\r\n* 2 FETCH (UID 2)", read: allMail},
		"unsolicited":       {old: "$ OK", new: "* 9 FETCH (FLAGS (x))\r\n* XSTATE \"(\r\n$ OK", read: allMail},
		"unquoted name":     {old: `"/" "Work"`, new: `"/" Work `, read: allMail},
		"name as a literal": {old: `"/" "Work"`, new: "\"/\" {4}\r\nWork", read: allMail},
		"INBOX not listed":  {old: `* LIST () "/" "INBOX"`, new: "", read: allMail},
		"repeated folder":   {old: `"/" "Old"`, new: "\"/\" Old\r\n* LIST () \"/\" Old", read: allMail},
		"truncated SEARCH":  {old: "SEARCH 1 2 3", new: "SEARCH 1", read: allMail},
		"unparsable SEARCH": {old: "SEARCH 1 2 3", new: "SEARCH x", read: allMail},
		"ESEARCH":           {old: "SEARCH 1 2 3", new: `ESEARCH (TAG "x") UID ALL 1,2:3`, read: allMail},
		"date without zone": {old: " +0700", new: "", read: allMail},
		"unparsable LIST":   {old: `() "/" "Old"`, new: `(( Old`, read: "INBOX:a INBOX:b INBOX:c Work:e", failed: []string{"folder list"}},
		"unlisted messages": {old: "3 EXISTS", new: "5 EXISTS", read: allMail, failed: []string{"INBOX"}},
		"invalid date":      {old: "UID 3)", new: `INTERNALDATE "00-Xxx-0000" UID 3)`, read: allMail, failed: []string{"INBOX, UID 3"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := threeFolders()
			m.fault = func(_, _, reply string) string { return strings.ReplaceAll(reply, tc.old, tc.new) }
			o := readAll(t, m.start(t))
			o.want(t, tc.read, tc.failed...)
			if it := o.items["INBOX:c"]; it == nil || it.Date.IsZero() || !slices.Equal(it.Keywords, []string{"[Gmail]x"}) {
				t.Errorf("INBOX:c is %+v", it)
			}
		})
	}
}

func TestMessageDeletedDuringTheImportIsANote(t *testing.T) {
	m := threeFolders()
	m.fault = func(folder, command, reply string) string {
		if folder == "INBOX" && strings.Contains(command, "FLAGS") {
			m.folders["INBOX"][1] = ""
			return "* 2 EXPUNGE\r\n" + strings.Replace(reply, "$ OK", "* 2 EXISTS\r\n$ OK", 1)
		}
		return reply
	}
	m.maxSessions = 1
	o := readAll(t, m.start(t))
	if o.want(t, "INBOX:a INBOX:c Old:d Work:e"); !o.noted("INBOX, UID 2", "deleted") {
		t.Errorf("problems: %+v", o.problems)
	}
}

func TestApplicationRenewsItsToken(t *testing.T) {
	var issued atomic.Int32
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.PostFormValue("client_secret") != "s3cret" || r.PostFormValue("grant_type") != "client_credentials" || r.PostFormValue("scope") != MicrosoftScope:
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"error":"invalid_client","error_description":"AADSTS7000215: Invalid client secret.\r\nTrace ID: 1"}`)
		case issued.Add(1) == 1:
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			fmt.Fprintf(w, `{"access_token":"t%d","token_type":"Bearer","expires_in":3599}`, issued.Load())
		}
	}))
	defer tokens.Close()
	const bye = "* BYE Session invalidated - AccessTokenExpired\r\n" + hangUp
	m, valid, expired := threeFolders(), 2, false
	m.fault = func(folder, command, reply string) string {
		login := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "user=an\x01auth=Bearer t%d\x01\x01", valid))
		switch {
		case strings.HasPrefix(command, "AUTHENTICATE") && command != "AUTHENTICATE XOAUTH2 "+login:
			return "$ NO AUTHENTICATE failed.\r\n"
		case strings.HasPrefix(command, "AUTHENTICATE"):
			expired = false
		case expired && strings.Contains(command, "PEEK[]"): // on another connection with the old token
			return bye
		case valid == 2 && folder == "INBOX" && strings.Contains(command, "PEEK[]"):
			valid, expired = 3, true
			return reply[:strings.Index(reply, "* 2 FETCH")] + bye
		}
		return reply
	}
	cfg := m.start(t)
	cfg.Application = &Application{TokenURL: tokens.URL, ClientID: "app", Secret: "s3cret", Scope: MicrosoftScope}
	if readAll(t, cfg).want(t, allMail); issued.Load() != 3 {
		t.Errorf("%d token requests, want 3", issued.Load())
	}

	cfg.Application.renewAt, valid = time.Now().Add(-time.Second), 4
	refusedBefore := m.count("^AUTHENTICATE")
	s, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if m.count("^AUTHENTICATE") != refusedBefore+1 {
		t.Error("an old token was not renewed before the login")
	}
	_ = s.Close()

	cfg.Application = &Application{TokenURL: tokens.URL, ClientID: "app", Secret: "wrong", Scope: MicrosoftScope}
	if _, err := Open(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "AADSTS7000215") {
		t.Errorf("a wrong secret: %v", err)
	}
}

func TestCheckTokenURL(t *testing.T) {
	for address, want := range map[string]bool{"https://login.example/t": true, "http://127.0.0.1:8/t": true, "http://login.example/t": false, "login.example": false} {
		if err := CheckTokenURL(address); (err == nil) != want {
			t.Errorf("%s: %v", address, err)
		}
	}
}
