package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"net/smtp"
	"regexp"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/dev"
)

// officeRoute is how a client reaches the servers.
type officeRoute struct {
	addresses []string // tried in turn, like those of a DNS name
	// from is sent in a PROXY header, because loopback is exempt from the limits per address.
	from string
}

func (r officeRoute) dial(ctx context.Context) (c net.Conn, err error) {
	var d net.Dialer
	if r.from != "" {
		d.LocalAddr = &net.TCPAddr{IP: net.ParseIP(proxyHost)}
	}
	for _, address := range r.addresses {
		if c, err = d.DialContext(ctx, "tcp", address); err == nil {
			break
		}
	}
	if err == nil && r.from != "" {
		fmt.Fprintf(c, "PROXY TCP4 %s 192.0.2.25 40000 993\r\n", r.from) // an error shows at the next read
	}
	return c, err
}

func (r officeRoute) httpClient() *http.Client {
	return &http.Client{Transport: &http.Transport{TLSClientConfig: deviceTLS(), ForceAttemptHTTP2: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return r.dial(ctx) }}}
}

// deviceTLS returns the configuration of one device, which resumes its TLS sessions.
func deviceTLS() *tls.Config {
	return &tls.Config{InsecureSkipVerify: true, ServerName: "localhost", CurvePreferences: []tls.CurveID{tls.X25519},
		ClientSessionCache: tls.NewLRUClientSessionCache(1)}
}

// clientPause is how long a client waits after a failed attempt. It repeats the first at once,
// because a dying node may have accepted that connection.
func clientPause(attempt int) time.Duration { return time.Duration(min(attempt, 1)) * 5 * time.Second }

// deliver sends a message like a remote server, which tries the next MX after an error.
func (d *officeDay) deliver(ctx context.Context, n int, due time.Time) {
	m := d.mail[n]
	m.due = due
	d.log.retry(ctx, "SMTP", clientPause, func() error {
		route := officeRoute{from: m.Server.Address.String()}
		for _, node := range nodeOrder(n + m.attempts) {
			route.addresses = append(route.addresses, d.cluster.Nodes[node].SMTP)
		}
		m.attempts++
		return m.send(ctx, route)
	})
	d.log.add(rowDeliver, due, due, m.acknowledged)
}

func (m *officeMail) send(ctx context.Context, route officeRoute) error {
	conn, err := route.dial(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	c, err := smtp.NewClient(conn, "localhost")
	if err != nil {
		return err
	}
	// Client.Data would spend as much CPU time on dot-stuffing as the server on receiving.
	exchange := func(data []byte, code int) error {
		_, _ = c.Text.W.Write(data) // Flush returns the error
		if err := c.Text.W.Flush(); err != nil {
			return err
		}
		_, _, err := c.Text.ReadResponse(code)
		return err
	}
	for _, step := range []func() error{
		func() error { return c.Hello(m.Server.Name) },
		func() error { return c.StartTLS(mixTLS()) },
		func() error { return c.Mail(m.From) },
		func() error { return c.Rcpt(m.To) },
		func() error { return exchange([]byte("DATA\r\n"), 354) },
		func() error { return exchange(m.Data, 250) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	m.acknowledged = time.Now()
	_ = c.Quit() // the message is accepted in any case
	return nil
}

// idleClient is a mail client that idles in INBOX and fetches the header of each new message.
type idleClient struct {
	account  bench.Account
	route    officeRoute
	tls      *tls.Config
	log      *officeLog
	work     chan func() error // interrupts IDLE; repeated on a new connection if it fails
	arrivals officeArrivals

	// The rest belongs to the goroutine of stayConnected. Nothing is expunged, so sequence numbers last.
	wire      *wireClient
	hangUp    func()
	announced []time.Time // when EXISTS first included each message
	listed    int         // messages whose headers were fetched
}

func newIdleClient(a bench.Account, route officeRoute, log *officeLog) *idleClient {
	return &idleClient{account: a, route: route, tls: deviceTLS(), log: log, work: make(chan func() error)}
}

// connectAll connects clients, and keeps them connected until ctx ends.
func connectAll(ctx context.Context, running *sync.WaitGroup, clients ...*idleClient) error {
	for _, c := range clients {
		if err := c.connect(ctx); err != nil {
			return err
		}
		running.Go(func() { c.stayConnected(ctx) })
	}
	return nil
}

func (c *idleClient) connect(ctx context.Context) error {
	raw, err := c.route.dial(ctx)
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { raw.Close() })
	conn := tls.Client(raw, c.tls)
	c.wire, c.hangUp = &wireClient{Conn: conn, r: bufio.NewReader(conn)}, func() { stop(); raw.Close() }
	_, err = c.wire.r.ReadSlice('\n')
	for _, command := range []string{fmt.Sprintf("LOGIN %q %q", c.account.Address, c.account.Password), `LIST "" "*"`, "SELECT INBOX", "UID FETCH 1:* (FLAGS)"} {
		if err == nil {
			err = c.command(command, nil)
		}
	}
	if err == nil {
		err = c.listNew()
	}
	if err != nil {
		c.hangUp()
	}
	return err
}

// fillInbox stores the old mail of account i, in a session of its own.
func (c *idleClient) fillInbox(ctx context.Context, i int) error {
	if err := c.connect(ctx); err != nil {
		return err
	}
	defer c.hangUp()
	count := numberFromEnv("QUORUMAIL_INBOX", 2)
	if usesWebmail(i) {
		count *= 10
	}
	for n := range count {
		if err := c.wire.appendMessage("INBOX", "", folderMessage(i*count+n, 2<<10)); err != nil {
			return err
		}
	}
	return nil
}

func (c *idleClient) stayConnected(ctx context.Context) {
	var job func() error
	for {
		var err error
		for err == nil {
			if job == nil {
				job, err = c.idle()
			} else if err = job(); err == nil {
				job = nil
			}
		}
		c.hangUp()
		if c.log.retry(ctx, "IMAP", clientPause, func() error { return c.connect(ctx) }).IsZero() {
			return
		}
		c.log.reconnected(c, err)
	}
}

// responseLines passes each line that wireClient.await reads to a function.
type responseLines func(line []byte)

func (f responseLines) Write(line []byte) (int, error) { f(line); return len(line), nil }

var (
	existsResponse = regexp.MustCompile(`^\* (\d+) EXISTS`)
	fetchResponse  = regexp.MustCompile(`^\* (\d+) FETCH`)
)

func (c *idleClient) command(command string, each responseLines) error {
	return c.await(c.wire.send(command), each)
}

func (c *idleClient) await(tag string, each responseLines) error {
	_, err := c.wire.await(tag, responseLines(func(line []byte) {
		if line[0] == '*' {
			for n, _ := numberIn(existsResponse, line); len(c.announced) < n; {
				c.announced = append(c.announced, time.Now())
			}
		}
		if each != nil {
			each(line)
		}
	}))
	return err
}

// idle idles until there is something to do, and returns that.
func (c *idleClient) idle() (job func() error, err error) {
	if c.listed < len(c.announced) {
		return c.listNew, nil
	}
	tag := c.wire.send("IDLE")
	_ = c.wire.SetDeadline(time.Time{}) // an error shows at the read
	news, ended := make(chan struct{}, 1), make(chan error, 1)
	go func() {
		ended <- c.await(tag, func([]byte) {
			if c.listed < len(c.announced) {
				task.Wake(news)
			}
		})
	}()
	select {
	case err := <-ended:
		return nil, err
	case job = <-c.work:
	case <-news:
	case <-time.After(29 * time.Minute): // RFC 2177
	}
	_, _ = io.WriteString(c.wire, "DONE\r\n") // an error also ends the read
	return job, <-ended
}

// list fetches a range of headers, and calls found for each message of the schedule.
func (c *idleClient) list(first, last int, found func(seq, number int)) error {
	if first > last {
		return nil
	}
	seq := 0
	const items = "(UID FLAGS RFC822.SIZE BODYSTRUCTURE BODY.PEEK[HEADER.FIELDS (From To Cc Subject Date Message-ID References)])"
	return c.command(fmt.Sprintf("FETCH %d:%d %s", first, last, items), func(line []byte) {
		if n, ok := numberIn(fetchResponse, line); ok {
			seq = n
		} else if n, ok := numberIn(officeNumber, line); ok {
			found(seq, n)
		}
	})
}

func (c *idleClient) listNew() error {
	last := len(c.announced)
	err := c.list(c.listed+1, last, func(seq, number int) { c.arrivals.note(number, c.announced[seq-1]) })
	if err == nil {
		c.listed = last
	}
	return err
}

// do interrupts IDLE for a job, and returns when that succeeded, or the zero time.
func (c *idleClient) do(ctx context.Context, job func() error) time.Time {
	done := make(chan time.Time, 1)
	timed := func() error {
		err := job()
		if err == nil {
			done <- time.Now()
		}
		return err
	}
	for work := c.work; ; work = nil {
		select {
		case work <- timed:
		case at := <-done:
			return at
		case <-ctx.Done():
			return time.Time{}
		}
	}
}

// openNewest downloads a message with its attachments and marks it as read. It returns the end of the download.
func (c *idleClient) openNewest(ctx context.Context) time.Time {
	shown := c.do(ctx, func() error {
		got := false
		err := c.command("FETCH * (UID BODY.PEEK[])", func(line []byte) { got = got || bytes.Contains(line, []byte("BODY[] {")) })
		if err == nil && !got {
			return errors.New("FETCH returned no body")
		}
		return err
	})
	c.do(ctx, func() error { return c.command(`STORE * +FLAGS (\Seen)`, nil) })
	return shown
}

// copies counts the inbox's messages by number. It returns nil if ctx ends first.
func (c *idleClient) copies(ctx context.Context) map[int]int {
	copies := map[int]int{}
	if c.do(ctx, func() error {
		clear(copies)
		return c.list(1, len(c.announced), func(_, number int) { copies[number]++ })
	}).IsZero() {
		return nil
	}
	return copies
}

// calendarPhone synchronises a calendar over CalDAV, with a new connection each time.
type calendarPhone struct {
	mu    sync.Mutex
	dav   davUser
	token string
}

func newCalendarPhone(a bench.Account, route officeRoute) *calendarPhone {
	client := route.httpClient()
	client.Timeout = time.Minute
	return &calendarPhone{dav: davUser{Account: dev.Account{Address: a.Address, Password: a.Password}, base: "https://localhost", client: client}}
}

// sync lists the calendars, uploads a new event if asked to, and downloads what has changed.
func (p *calendarPhone) sync(upload bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.dav.client.CloseIdleConnections()
	home, err := p.dav.list("PROPFIND", "/dav/calendars/"+p.dav.Address+"/",
		`<propfind xmlns="DAV:"><prop><resourcetype/><displayname/><sync-token/><current-user-privilege-set/></prop></propfind>`)
	if err != nil {
		return err
	}
	for _, r := range home.Responses {
		if r.Calendar != nil {
			return p.syncCalendar(r.Href, upload)
		}
	}
	return errors.New("the account has no calendar")
}

func (p *calendarPhone) syncCalendar(path string, upload bool) error {
	if upload {
		uid := rand.Text()
		event := fmt.Sprintf("BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:phone\r\nBEGIN:VEVENT\r\nUID:%s\r\nDTSTAMP:%s\r\nDTSTART:%[2]s\r\n"+
			"DURATION:PT1H\r\nSUMMARY:Meeting\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n", uid, time.Now().UTC().Format("20060102T150405Z"))
		if _, err := p.dav.do("PUT", path+uid+".ics", "text/calendar", event); err != nil {
			return err
		}
	}
	changes, err := p.dav.list("REPORT", path, syncCollection(p.token))
	if err != nil || len(changes.Responses) == 0 {
		return err
	}
	get := `<C:calendar-multiget xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav"><prop><getetag/><C:calendar-data/></prop>`
	for _, r := range changes.Responses {
		get += "<href>" + html.EscapeString(r.Href) + "</href>"
	}
	if _, err = p.dav.list("REPORT", path, get+"</C:calendar-multiget>"); err == nil {
		p.token = changes.Token
	}
	return err
}
