package submission

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestSendingWithoutAnEnvelope(t *testing.T) {
	s := newSite(t)
	draft := s.draft(letter)
	res := s.an.Calls(`[["EmailSubmission/set",{`+creation("null")+`,"onSuccessUpdateEmail":{"#k":{"keywords/$seen":true},"#none":{}}},"c"],
		["Email/get",{"ids":[$2]},"d"]]`, s.identity, draft)
	res.Is("*/0", `["EmailSubmission/set","Email/set","Email/get"]`).Is("2/1/list/0/keywords", `{"$seen":true}`)
	s.has(1, 1)
	copy, _ := s.binh.Download(s.binh.Call("Email/get", `{}`).Text("list/0/blobId"))
	if strings.Contains(copy, "far@") || !strings.HasPrefix(copy, "Return-Path: <an@x.vn>\r\nReceived: ") || !strings.Contains(copy, "\r\nDate: ") ||
		!strings.Contains(copy, "version=TLS") {
		t.Errorf("the recipient has:\n%s", copy)
	}
	id := res.Text("0/1/created/k/id")
	s.get(id).Is("envelope/rcptTo/*/email", `["Binh@x.vn","far@y.org"]`).Is("threadId", "$1", res.Text("2/1/list/0/threadId")).Is("marks", "null").
		Is("undoStatus", `"final"`).Is("deliveryStatus/Binh@x.vn/delivered", `"yes"`).Is("deliveryStatus/far@y.org/delivered", `"queued"`)
	s.undo(id).Is("notUpdated/"+id+"/type", `"cannotUnsend"`)
	s.answer(store.AttemptDeferred, 451, "4.7.1 come\r\n later")
	s.get(id).Is("deliveryStatus/far@y.org", `{"smtpReply":"451 4.7.1 come later","delivered":"queued","displayed":"unknown"}`)
	state := s.an.Call("EmailSubmission/get", `{}`).Text("state")
	s.answer(store.AttemptDelivered, 250, "taken")
	s.an.Call("EmailSubmission/changes", `{"sinceState":$1}`, state).Is("updated", `[$1]`, id)
	s.get(id).Is("deliveryStatus/far@y.org", `{"smtpReply":"250 2.0.0 taken","delivered":"unknown","displayed":"unknown"}`)
	s.ahead = keepFor + time.Hour
	s.an.Call("EmailSubmission/changes", `{"sinceState":$1}`, state).Is("destroyed", `[$1]`, id)
}

func TestRepeatedSubmissionSendsOnce(t *testing.T) {
	s := newSite(t)
	draft, other, id := s.draft(letter), s.node(), ""
	s.meanwhile = func() {
		id = other.Call("EmailSubmission/set", `{`+creation("null")+`}`, s.identity, draft).Text("created/k/id")
	}
	raced := s.submit(draft, "null")
	raced.Is("created/k/id", "$1", id)
	other.Calls(`[["EmailSubmission/set",{`+creation("null")+`,"onSuccessDestroyEmail":["#k"]},"c"]]`, s.identity, draft).Is("1/1/destroyed", `[$1]`, draft)
	s.submit(draft, "null").Is("created/k/id", "$1", id)
	s.an.Call("EmailSubmission/set", `{"destroy":[$1,"none"]}`, id).Is("destroyed", `[$1]`, id).Is("notDestroyed/none/type", `"notFound"`)
	draft = s.draft(letter)
	s.submit(draft, "null").Is("created/k/id", "$1", id)
	s.has(1, 1)

	s.lost = store.ErrUnknownOutcome
	s.submit(s.draft(letter+"P.S.\r\n"), "null").Is("notCreated", "null")
	s.has(2, 2)
}

func TestWhatReachedNobodyCanBeSentAgain(t *testing.T) {
	s := newSite(t)
	draft, envelope := s.draft(letter), `{"mailFrom":{"email":"sales@x.vn"},"rcptTo":[{"email":"far@y.org","parameters":{"NOTIFY":"failure,delay"}}]}`
	id := s.submit(draft, envelope).Text("created/k/id")
	s.answer(store.AttemptFailed, 550, "5.1.1 who?")
	s.submit(draft, envelope)
	s.has(0, 1)
	s.get(id).Is("deliveryStatus/far@y.org/delivered", `"no"`)
	if e := s.entries()[0]; store.Notify(e.Notify) != store.NotifyFailure|store.NotifyDelay {
		t.Errorf("NOTIFY is lost: %v", e)
	}
}

func TestUndo(t *testing.T) {
	s := newSite(t)
	draft := s.draft(letter)
	id := s.submit(draft, heldEnvelope).Is("created/k/undoStatus", `"pending"`).Text("created/k/id")
	s.has(0, 2)
	if e := s.entries()[0]; e.DueUnixMs-e.SinceUnixMs != 600_000 || !e.Judged {
		t.Errorf("it waits as %v", e)
	}
	s.binh.Call("EmailSubmission/set", `{"update":{$1:{"undoStatus":"canceled"}}}`, id).Is("notUpdated/"+id+"/type", `"notFound"`)
	for _, patch := range []string{`{"undoStatus":"final"}`, `{"emailId":"E9"}`, `{"unrouted":2}`, `{"envelope/rcptTo":[]}`} {
		s.an.Call("EmailSubmission/set", `{"update":{$1:`+patch+`},"destroy":[$1]}`, id).
			Is("notUpdated/"+id+"/type", `"invalidProperties"`).Is("notDestroyed/"+id+"/type", `"forbidden"`)
	}
	for range 2 {
		s.an.Calls(`[["EmailSubmission/set",{"update":{$1:{"undoStatus":"canceled"}},"onSuccessUpdateEmail":{$1:{"keywords/$draft":true}}},"c"]]`, id).
			Is("*/1/updated", `[{$1:null},{$2:null}]`, id, draft)
	}
	s.has(0, 0)
	s.get(id).Is("undoStatus", `"canceled"`)

	again := s.submit(draft, heldEnvelope).Text("created/k/id")
	s.undo(id) // which must not clear the marks of the second one
	s.submit(draft, heldEnvelope).Is("created/k/id", "$1", again)
	route := &storepb.QueueRoute{Ref: s.first(), Targets: []*storepb.Target{{Account: uint64(s.Account("binh@x.vn"))}}}
	s.Do(&storepb.Command{Op: &storepb.Command_QueueRoute{QueueRoute: route}})
	s.undo(again).Is("notUpdated/"+again+"/type", `"cannotUnsend"`)
	s.has(1, 1)
}

func TestStalledRequestDoesNotSendWhatWasUndone(t *testing.T) {
	s := newSite(t)
	draft := s.draft(letter)
	s.meanwhile = func() { s.undo(s.submit(draft, heldEnvelope).Text("created/k/id")) }
	s.submit(draft, heldEnvelope).Is("notCreated/k/type", `"forbiddenToSend"`)
	s.has(0, 0)
}

func TestHoldDoesNotOverruleTheChecks(t *testing.T) {
	s := newSite(t)
	s.verdict.Action = smtpd.Hold
	s.submit(s.draft(letter), heldEnvelope)
	if e := s.entries()[0]; !e.Held || e.Judged {
		t.Errorf("it waits as %v", e)
	}
}

func many(n int) string {
	var list []string
	for i := range n {
		list = append(list, fmt.Sprintf(`{"email":"u%d@y.org"}`, i))
	}
	return `{"mailFrom":{"email":"an@x.vn","parameters":{"HOLDFOR":"9"}},"rcptTo":[` + strings.Join(list, ",") + `]}`
}

// RFC 8621 §7.5.
func TestRefusals(t *testing.T) {
	s := newSite(t)
	draft := s.draft(letter)
	with := func(old, new string) string { return strings.Replace(heldEnvelope, old, new, 1) }
	for _, c := range []struct{ email, envelope, kind, property, value string }{
		{store.EmailID(s.Deliver("chi@x.vn", letter).Email).String(), "null", "invalidProperties", "properties", `["emailId"]`},
		{draft, `null,"sendAt":"2030-01-01T00:00:00Z"`, "invalidProperties", "properties", `["sendAt"]`},
		{draft, `{}`, "invalidProperties", "properties", `["envelope"]`},
		{draft, with("600", "2592001"), "invalidProperties", "properties", `["envelope"]`},
		{draft, with(`"600"`, `"1","HOLDUNTIL":"2020-01-01T00:00:00Z"`), "invalidProperties", "properties", `["envelope"]`},
		{draft, with(`"600"`, `"1","ENVID":"a\r\nRSET"`), "invalidProperties", "properties", `["envelope"]`},
		{draft, with("holdfor", "colour"), "invalidProperties", "properties", `["envelope"]`},
		{draft, with("binh@x.vn", "nguyen v"), "invalidRecipients", "invalidRecipients", `["nguyen v"]`},
		{draft, with("binh@", "nobody@"), "invalidRecipients", "invalidRecipients", `["nobody@x.vn"]`},
		{draft, many(1001), "tooManyRecipients", "maxRecipients", "1000"},
		{s.draft(letter + strings.Repeat("x", 9000)), "null", "tooLarge", "maxSize", "9000"},
		{s.draft("To: binh@x.vn\r\n\r\n"), "null", "invalidEmail", "properties", `["from"]`},
		{email: s.draft("From: an@x.vn\r\n" + letter), envelope: heldEnvelope, kind: "invalidEmail"},
		{email: s.draft("From: an@x.vn\r\n\r\n"), envelope: "null", kind: "noRecipients"},
		{email: draft, envelope: with("an@", "boss@"), kind: "forbiddenMailFrom"},
		{email: s.draft(strings.Replace(letter, "an@", "boss@", 1)), envelope: "null", kind: "forbiddenFrom"},
	} {
		if refusal := s.submit(c.email, c.envelope).At("notCreated/k").Is("type", "$1", c.kind); c.property != "" {
			refusal.Is(c.property, c.value)
		}
	}
	s.an.Call("EmailSubmission/set", `{`+creation("null")+`}`, "none", draft).Is("notCreated/k/properties", `["identityId"]`)
	s.an.Fails("stateMismatch", "EmailSubmission/set", `{"ifInState":"old",`+creation("null")+`}`, s.identity, draft)
	for _, action := range []smtpd.Action{smtpd.Reject, smtpd.Tempfail} {
		s.verdict = smtpd.Verdict{Action: action, Reply: "Ask your administrator"}
		s.submit(draft, "null").Is("notCreated/k", `{"type":"forbiddenToSend","description":"Ask your administrator"}`)
	}
	s.rate.spent = true
	s.submit(draft, "null").Is("notCreated/k/type", `"rateLimit"`)
	for _, s.notReady = range []error{store.ErrUnavailable, store.ErrNoSpace} {
		s.an.Fails("serverUnavailable", "EmailSubmission/set", `{`+creation("null")+`}`, s.identity, draft)
	}
	s.has(0, 0)
	s.an.Call("EmailSubmission/get", `{}`).Is("list", `[]`)
}

func TestFailureAfterASendingIsPartial(t *testing.T) {
	s := newSite(t)
	s.meanwhile = func() { s.notReady = store.ErrUnavailable }
	s.an.Fails("serverPartialFail", "EmailSubmission/set", `{"create":{"a":{"identityId":$1,"emailId":$2},"b":{"identityId":$1,"emailId":$3}}}`,
		s.identity, s.draft(letter), s.draft(letter+"more\r\n"))
	s.has(1, 1)
}

func TestAThousandRecipientsAreUndone(t *testing.T) {
	s := newSite(t)
	s.undo(s.submit(s.draft(letter), many(1000)).Text("created/k/id")).Is("notUpdated", "null")
	s.has(0, 0)
}

func TestQuery(t *testing.T) {
	s := newSite(t)
	tomorrow, draft := time.Now().Add(24*time.Hour).UTC().Format(time.RFC3339), s.draft(letter)
	later := s.submit(draft, strings.Replace(heldEnvelope, `for":"600`, `until":"`+tomorrow, 1)).Is("created/k/sendAt", "$1", tomorrow).Text("created/k/id")
	now := s.submit(s.draft(letter), "null").Text("created/k/id")
	for filter, want := range map[string]string{`{"identityIds":[$3]}`: `[$1,$2]`, `{"emailIds":[$2]}`: `[$2]`, `{"threadIds":[]}`: `[]`,
		`{"before":$1}`: `[$1]`, `{"after":$1}`: `[$2]`, `{"undoStatus":"final"}`: `[$1]`} {
		s.an.Call("EmailSubmission/query", `{"sort":[{"property":"sentAt"}],"filter":`+filter+`}`, tomorrow, draft, s.identity).Is("ids", want, now, later)
	}
	s.an.Fails("unsupportedFilter", "EmailSubmission/query", `{"filter":{"open":true}}`)
	s.an.Fails("invalidArguments", "EmailSubmission/query", `{"filter":{"after":"noon"}}`)
	state := s.an.Call("EmailSubmission/query", `{"filter":{"undoStatus":"pending"}}`).Text("queryState")
	s.undo(later)
	s.an.Call("EmailSubmission/queryChanges", `{"filter":{"undoStatus":"pending"},"sinceQueryState":$1}`, state).Is("removed", `[$1]`, later).Is("added", `[]`)
}

func TestAnotherNodePushesWhatBecameOfASubmission(t *testing.T) {
	s := newSite(t)
	s.submit(s.draft(letter), "null")
	s.node()
	news := must(s.Server.Follow(t.Context(), jmapd.User{Account: s.Account("an@x.vn")}, []string{"EmailSubmission"}, ""))
	defer news.Close()
	ended := make(chan error)
	go func() { ended <- s.service.Run(t.Context()) }()
	t.Cleanup(func() { <-ended })
	if must(news.Next(t.Context(), 5*time.Minute)) == nil {
		t.Error("nothing is told")
	}
}

func FuzzEnvelope(f *testing.F) {
	f.Add(heldEnvelope)
	f.Add(`{"mailFrom":{"parameters":{"HOLDUNTIL":"2020-01-01T00:00:00Z","ENVID":"a"}},"rcptTo":[{"email":"a@b.vn","parameters":{"ORCPT":"rfc822;a"}}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		var e envelope
		if json.Unmarshal([]byte(text), &e) != nil {
			return
		}
		r, err := e.request(time.Now(), 100)
		if err == nil && (r.Hold < 0 || r.Hold > maxHold || strings.ContainsAny(fmt.Sprint(r.From, r.Options, r.To[0].Address), "\r\n")) {
			t.Errorf("%+v", r)
		}
	})
}
