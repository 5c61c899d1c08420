package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/cookiejar"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/bench"
)

// webmailTab makes the requests of a browser that shows the inbox. The comments name the files of
// protocol/web/ui/src that it follows.
type webmailTab struct {
	account  bench.Account
	client   *http.Client
	log      *officeLog
	arrivals officeArrivals

	// Set by start.
	id, inbox string
	using     []byte
	listeners []webListener

	mu      sync.Mutex
	rows    []webObject
	reading string // id of the open thread
}

// webListener reloads something when objects of a JMAP type have changed.
type webListener struct {
	kind  string
	stale chan struct{}
}

// webObject has the properties that the benchmark reads of mailboxes, threads and emails.
type webObject struct {
	ID, ThreadID, Role, Subject string
	EmailIDs                    []string
	Keywords                    map[string]bool
}

const webSummary = `"properties":["threadId","mailboxIds","keywords","from","hasAttachment","to","subject","receivedAt","preview"]`

// webPause is backOff of core/http.ts.
func webPause(attempt int) time.Duration {
	return time.Duration(float64(min(5*time.Second, 200*time.Millisecond<<min(attempt, 5))) * (0.75 + rand.Float64()/2))
}

func newWebmailTab(a bench.Account, route officeRoute, log *officeLog) *webmailTab {
	w := &webmailTab{account: a, client: route.httpClient(), log: log}
	w.client.Jar, _ = cookiejar.New(nil) // never fails
	return w
}

// start logs in, loads the inbox, and keeps it up to date until ctx ends.
func (w *webmailTab) start(ctx context.Context, running *sync.WaitGroup) error {
	if err := w.fetch(ctx, "/auth/login", fmt.Sprintf(`{"address":%q,"password":%q}`, w.account.Address, w.account.Password), nil); err != nil {
		return err
	}
	var session struct {
		Capabilities    map[string]any
		PrimaryAccounts map[string]string
	}
	if err := w.fetch(ctx, "/jmap/session", "", &session); err != nil {
		return err
	}
	w.id = session.PrimaryAccounts["urn:ietf:params:jmap:mail"]
	w.using, _ = json.Marshal(slices.Collect(maps.Keys(session.Capabilities))) // only strings
	const folders = `Mailbox/get "properties":["name","parentId","role","totalEmails","unreadEmails"]`
	lists, err := w.batchOnce(ctx, folders)
	if err != nil {
		return err
	}
	w.inbox = lists[0][slices.IndexFunc(lists[0], func(m webObject) bool { return m.Role == "inbox" })].ID

	follow := func(kind string, load func()) {
		l := webListener{kind, make(chan struct{}, 1)}
		w.listeners = append(w.listeners, l)
		running.Go(func() {
			for ctx.Err() == nil {
				select {
				case <-l.stale:
					load()
				case <-ctx.Done():
				}
			}
		})
	}
	follow("Email", func() { w.loadRows(ctx) })
	follow("Email", func() { w.loadThread(ctx) })
	for call, kind := range map[string]string{
		folders: "Mailbox", "Identity/get": "Identity", "Label/get": "Label", "Keyword/list": "Label", "Snooze/list": "Snooze",
		"VacationResponse/get": "VacationResponse", "Calendar/get": "CalendarEvent",
		`EmailSubmission/query "filter":{"undoStatus":"pending"}`: "EmailSubmission",
	} {
		follow(kind, func() { w.batch(ctx, call) })
	}
	running.Go(func() { w.listen(ctx) })
	first, cancel := context.WithTimeout(ctx, officePatience)
	defer cancel()
	if w.loadRows(first) == 0 {
		return errors.New("webmail shows no messages")
	}
	return nil
}

// request sends a POST if there is a body, and otherwise a GET.
func (w *webmailTab) request(ctx context.Context, path, body string) (io.ReadCloser, error) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(ctx, method, "https://localhost"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Sec-Fetch-Site", "same-origin")
	res, err := w.client.Do(req)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusOK {
		res.Body.Close()
		return nil, fmt.Errorf("%s: %s", path, res.Status)
	}
	return res.Body, nil
}

func (w *webmailTab) fetch(ctx context.Context, path, body string, result any) error {
	r, err := w.request(ctx, path, body)
	if err != nil {
		return err
	}
	defer r.Close()
	raw, err := io.ReadAll(r)
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(raw, result)
}

// batchOnce makes calls of the form "method arguments" in one request, and returns the list of each.
func (w *webmailTab) batchOnce(ctx context.Context, calls ...string) ([][]webObject, error) {
	var encoded []string
	for i, call := range calls {
		method, args, _ := strings.Cut(call, " ")
		encoded = append(encoded, fmt.Sprintf(`[%q,{"accountId":%q%s},"%d"]`, method, w.id, strings.TrimSuffix(","+args, ","), i))
	}
	var res struct{ MethodResponses [][3]json.RawMessage }
	if err := w.fetch(ctx, "/jmap/api", fmt.Sprintf(`{"using":%s,"methodCalls":[%s]}`, w.using, strings.Join(encoded, ",")), &res); err != nil {
		return nil, err
	}
	lists := make([][]webObject, len(calls))
	for i, r := range res.MethodResponses {
		var result struct {
			List       []webObject
			NotUpdated map[string]any
		}
		if string(r[0]) == `"error"` || json.Unmarshal(r[1], &result) != nil || len(result.NotUpdated) > 0 {
			return nil, fmt.Errorf("%s: %.100s", strings.Fields(calls[i])[0], r[1])
		}
		lists[i] = result.List
	}
	return lists, nil
}

// batch repeats batchOnce until it succeeds. The lists are empty if ctx ends first.
func (w *webmailTab) batch(ctx context.Context, calls ...string) [][]webObject {
	lists := make([][]webObject, len(calls))
	w.log.retry(ctx, "webmail", webPause, func() error {
		got, err := w.batchOnce(ctx, calls...)
		copy(lists, got)
		return err
	})
	return lists
}

// listen follows core/push.ts.
func (w *webmailTab) listen(ctx context.Context) {
	defer w.client.CloseIdleConnections()
	for failures := 0; ; failures++ {
		events, err := w.request(ctx, "/jmap/events?types=*&closeafter=no&ping=30", "")
		if err == nil {
			failures, err = 0, w.readEvents(events)
		}
		if !task.Sleep(ctx, webPause(failures)) {
			return
		}
		w.log.failed("webmail push", err)
		for _, path := range []string{"/jmap/session", "/version"} {
			w.log.retry(ctx, "webmail", webPause, func() error { return w.fetch(ctx, path, "", nil) })
		}
	}
}

func (w *webmailTab) readEvents(events io.ReadCloser) error {
	defer events.Close()
	for _, l := range w.listeners {
		task.Wake(l.stale)
	}
	lines := bufio.NewScanner(events)
	for lines.Scan() {
		for _, l := range w.listeners {
			if strings.Contains(lines.Text(), `"`+l.kind+`":`) {
				task.Wake(l.stale)
			}
		}
	}
	return cmp.Or(lines.Err(), io.EOF)
}

// loadRows follows fetchRows of mail/rows.ts. It returns the number of rows.
func (w *webmailTab) loadRows(ctx context.Context) int {
	rows := w.batch(ctx,
		`Email/query "filter":{"inMailbox":"`+w.inbox+`"},"sort":[{"property":"receivedAt","isAscending":false}],`+
			`"collapseThreads":true,"calculateTotal":true,"position":0,"limit":55`,
		`Email/get "#ids":{"resultOf":"0","name":"Email/query","path":"/ids"},`+webSummary,
		`Thread/get "#ids":{"resultOf":"1","name":"Email/get","path":"/list/*/threadId"}`)[1]
	for _, row := range rows {
		if n, ok := numberIn(officeNumber, []byte(row.Subject)); ok {
			w.arrivals.note(n, time.Now())
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rows = rows
	return len(rows)
}

// loadThread follows loadThread of mail/rows.ts, if a thread is open.
func (w *webmailTab) loadThread(ctx context.Context) {
	w.mu.Lock()
	id := w.reading
	w.mu.Unlock()
	if id == "" {
		return
	}
	for _, thread := range w.batch(ctx, `Thread/get "ids":["`+id+`"]`)[0] {
		w.batch(ctx, `Email/get "ids":["`+strings.Join(thread.EmailIDs, `","`)+`"],`+webSummary)
	}
}

// open opens the newest unread message and marks it as read, like reader/Reader.tsx. It returns
// when the message could be shown, or the zero time.
func (w *webmailTab) open(ctx context.Context) time.Time {
	var row webObject
	w.mu.Lock()
	if len(w.rows) > 0 {
		row = w.rows[max(0, slices.IndexFunc(w.rows, func(e webObject) bool { return !e.Keywords["$seen"] }))]
	}
	w.reading = row.ThreadID
	w.mu.Unlock()
	w.loadThread(ctx)
	var check sync.WaitGroup
	check.Go(func() { w.batch(ctx, `MessageCheck/get "emailId":"`+row.ID+`"`) })
	get := `Email/get "ids":["` + row.ID + `"],`
	emails := w.batch(ctx, get+`"fetchHTMLBodyValues":true,"fetchTextBodyValues":true,"maxBodyValueBytes":500000`)[0]
	if check.Wait(); len(emails) != 1 || ctx.Err() != nil {
		return time.Time{}
	}
	shown := time.Now()
	w.batch(ctx, get+`"properties":["keywords","mailboxIds"]`)
	w.batch(ctx, `Email/set "update":{"`+row.ID+`":{"keywords/$seen":true}}`)
	return shown
}
