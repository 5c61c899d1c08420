package jmapd_test

import (
	"bufio"
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

const message = "Subject: news\r\n\r\n"

// listen opens an event source. next gives the fields of each event, and none at the end.
func listen(t *testing.T, c *jmaptest.Client, closeAfter, ping string) (next func() map[string]string) {
	res := c.Open(http.MethodGet, c.URL("eventSourceUrl", "types", "Email", "closeafter", closeAfter, "ping", ping), "", nil)
	t.Cleanup(func() { res.Body.Close() })
	lines := bufio.NewScanner(res.Body)
	return func() (fields map[string]string) {
		for lines.Scan() && lines.Text() != "" {
			name, value, _ := strings.Cut(lines.Text(), ": ")
			jmap.Put(&fields, name, value)
		}
		return fields
	}
}

// RFC 8620 §7.3.
func TestEventSourceTellsWhatWasMissed(t *testing.T) {
	rig, c := serve(t)
	expect := func(event map[string]string, state string) string {
		t.Helper()
		jmaptest.Parse(t, []byte(event["data"])).Is("", `{"@type": "StateChange", "changed": {$1: {"Email": $2}}}`, c.AccountID, state)
		return event["id"]
	}
	next := listen(t, c, "state", "0")
	next()
	rig.Deliver("binh@example.test", message)
	rig.Deliver(user, message)
	c.Header.Set("Last-Event-ID", expect(next(), "1"))
	if more := next(); more != nil {
		t.Errorf("after the state: %v", more)
	}
	rig.Deliver(user, message)
	next = listen(t, c, "no", "0")
	next()
	c.Header.Set("Last-Event-ID", expect(next(), "2"))
	next = listen(t, c, "no", "1")
	next()
	if ping := next(); ping["event"] != "ping" || ping["data"] != `{"interval":1}` || ping["id"] != "" {
		t.Errorf("with nothing missed: %v", ping)
	}
}

func TestEventSourceEndsWithTheMajority(t *testing.T) {
	t.Parallel()
	rig, c := serve(t)
	next := listen(t, c, "no", "0")
	next()
	rig.CutOff()
	if event := next(); event != nil {
		t.Error(event)
	}
}

func TestStreamsOfAnAccountAreBounded(t *testing.T) {
	rig, c := serve(t)
	for range 50 {
		listen(t, c, "no", "0")
	}
	if listen(t, c, "no", "0")()["id"] != "" || listen(t, rig.Client("binh@example.test"), "no", "0")()["id"] == "" {
		t.Error("the 51st stream was served, or another account's was not")
	}
}

func dial(t *testing.T, c *jmaptest.Client) (*websocket.Conn, error) {
	conn, _, err := websocket.Dial(t.Context(), c.Session.Text("capabilities/"+jmap.WebSocket+"/url"),
		&websocket.DialOptions{HTTPClient: c.HTTP, HTTPHeader: c.Header, Subprotocols: []string{"jmap"}})
	return conn, err
}

// RFC 8887 §4.3.
func TestWebSocketAnswersAndPushes(t *testing.T) {
	rig, c := serve(t)
	conn, err := dial(t, c)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.CloseNow()
	exchange := func(messages ...string) jmaptest.Value {
		t.Helper()
		for _, m := range messages {
			if err := conn.Write(t.Context(), websocket.MessageText, []byte(m)); err != nil {
				t.Fatal(err)
			}
		}
		_, raw, _ := conn.Read(t.Context())
		return jmaptest.Parse(t, raw)
	}
	const echo = `{"@type": "Request", "id": "R1", "using": ["urn:ietf:params:jmap:core"], "methodCalls": [["Core/echo", {"high": 5}, "b3ff"]]}`
	exchange(echo).Is("@type", `"Response"`).Is("requestId", `"R1"`).Is("methodResponses", `[["Core/echo", {"high": 5}, "b3ff"]]`)
	exchange("The quick brown fox").Is("@type", `"RequestError"`).Is("type", `"urn:ietf:params:jmap:error:notJSON"`)
	exchange(`{"id": "R2"}`).Is("requestId", `"R2"`).Is("type", `"urn:ietf:params:jmap:error:notRequest"`)

	exchange(`{"@type": "WebSocketPushEnable", "dataTypes": ["Email"]}`, echo).Is("@type", `"Response"`)
	rig.Deliver(user, message)
	state := exchange().Is("changed", `{$1: {"Email": "1"}}`, c.AccountID).Text("pushState")
	exchange(`{"@type": "WebSocketPushDisable"}`, echo)
	rig.Deliver(user, message)
	exchange(echo).Is("@type", `"Response"`)
	exchange(`{"@type": "WebSocketPushEnable", "dataTypes": ["Email"], "pushState": "`+state+`"}`).Is("changed", `{$1: {"Email": "2"}}`, c.AccountID)
	exchange(`{"@type": "WebSocketPushDisable"}`, echo)
	rig.CutOff()
	exchange(echo).Is("status", "503")
}

func TestPageOfAnotherOriginGetsNoWebSocket(t *testing.T) {
	_, c := serve(t)
	c.Header.Set("Origin", "https://other.example")
	if conn, err := dial(t, c); err == nil {
		t.Error("it got one", conn.CloseNow())
	}
}

func TestTypesOfAStreamAreBounded(t *testing.T) {
	rig, _ := serve(t)
	if news, err := rig.Server.Follow(t.Context(), jmapd.User{Account: rig.Account(user)}, make([]string, 10_000), ""); err == nil {
		news.Close()
		t.Error("it keeps 10,000 names")
	}
}

func TestPanicOverNewsIsAnError(t *testing.T) {
	rig := jmaptest.New(t).Serve(jmapd.Module{Capability: jmap.Mail, States: func(context.Context, *jmapd.Call) (map[string]string, error) { panic("damage") }})
	if _, err := rig.Server.Follow(t.Context(), jmapd.User{Account: rig.Account(user)}, nil, ""); err == nil {
		t.Error("it went unnoticed")
	}
}
