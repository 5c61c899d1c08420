package main

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
)

// davClient is a real client. In the phase "before", it discovers the account's collections,
// synchronizes, and creates an event and a contact with the title "own-1". In the phase "after", it
// synchronizes from its saved state, and changes those titles to "own-2". Each phase returns text
// that has the titles of all objects that the client has.
type davClient struct {
	name       string
	needs      []string // programs or files
	noContacts bool
	start      func(t *testing.T, d *davDesk) func(t *testing.T, phase string) string
}

var davClients = []davClient{
	{name: "vdirsyncer", needs: []string{"/usr/bin/vdirsyncer"}, start: startVdirsyncer},
	{name: "python3-caldav", needs: []string{"/usr/lib/python3/dist-packages/caldav"}, noContacts: true, start: davScript("/usr/bin/python3", "pythoncaldav.py")},
	{name: "tsdav", needs: []string{davScripts + "node_modules/tsdav"}, start: davScript("node", "tsdav.js")},
	{name: "cadaver", needs: []string{"/usr/bin/cadaver", "/usr/bin/script"}, start: startCadaver},
	{name: "Thunderbird", needs: []string{"/usr/bin/thunderbird"}, start: startThunderbird},
}

const davScripts = "testdata/davclients/"

// TestCalendarAndContactClients runs real clients with their default settings against the leader,
// kills it, and lets them continue at another node. Each client has its own account.
func TestCalendarAndContactClients(t *testing.T) {
	c := startCluster(t, 3, len(davClients)+3)
	leader := c.leader()
	next, third := (leader+1)%3, (leader+2)%3
	name := startSharedName(t, c.Nodes[leader].HTTPS)
	colleague, room := c.Accounts[len(c.Accounts)-1], "boardroom@example.test"
	if err := c.admin(leader, "room.add", admin.RoomRequest{Address: room, Name: &room}, nil); err != nil {
		t.Fatal(err)
	}

	after := map[string]func(*testing.T){}
	for i, client := range davClients {
		d := &davDesk{davUser: newDAVUser(t, c.CA, c.Nodes[third].HTTPS, c.Accounts[i+2]), url: name.url, ca: c.CA, home: t.TempDir(), colleague: colleague, room: room}
		whole := t // a client may keep running after its subtest
		t.Run(client.name+"/before", func(t *testing.T) {
			for _, path := range client.needs {
				if _, err := os.Stat(path); err != nil {
					t.Skipf(`needs %s, which ".ci/tools packages" installs`, path)
				}
			}
			d.seed(t, client)
			d.cleanup = whole.Cleanup
			run := client.start(t, d)
			d.expect(t, "the client", run(t, "before"), "doomed-1", "own-1", "seeded-1")
			d.expect(t, "the server", d.stored(t), "doomed-1", "own-1", "seeded-1")
			d.change(t)
			after[client.name] = func(t *testing.T) {
				d.expect(t, "the client", run(t, "after"), "own-2", "seeded-2")
				d.expect(t, "the server", d.stored(t), "own-2", "seeded-2")
			}
		})
	}

	c.kill(leader)
	name.node.Store(c.Nodes[next].HTTPS)
	for _, i := range []int{next, third} {
		u := newDAVUser(t, c.CA, c.Nodes[i].HTTPS, colleague)
		c.until(c.Nodes[i].Name+" serves again", func() bool {
			_, err := u.list("PROPFIND", "/dav/calendars/"+u.Address+"/", propfindTypes)
			return err == nil
		})
	}
	for _, client := range slices.Sorted(maps.Keys(after)) {
		t.Run(client+"/after", after[client])
	}
}

// davDesk is the account and the home directory of one client. Its davUser is the same user's other
// device, which talks to a third node.
type davDesk struct {
	*davUser
	url, ca, home string
	colleague     dev.Account
	room          string
	kinds         []davKind
	cleanup       func(func()) // runs a function after both phases
}

// davKind describes events or contacts.
type davKind struct {
	name, extension, mediaType, format string
	path                               string // of the collection
}

// object returns an object whose title is the kind's name, the UID and a version.
func (k davKind) object(uid string, version int) string {
	return strings.ReplaceAll(fmt.Sprintf(k.format, uid, fmt.Sprintf("%s-%s-%d Hà Nội", k.name, uid, version)), "\n", "\r\n")
}

var (
	davEvents = davKind{name: "event", extension: ".ics", mediaType: "text/calendar", format: "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:-//Quorumail//test//EN\n" +
		"BEGIN:VEVENT\nUID:%s\nDTSTAMP:20260101T000000Z\nDTSTART:20400102T090000Z\nDTEND:20400102T100000Z\nSUMMARY:%s\nEND:VEVENT\nEND:VCALENDAR\n"}
	davContacts = davKind{name: "contact", extension: ".vcf", mediaType: "text/vcard", format: "BEGIN:VCARD\nVERSION:3.0\nUID:%s\nFN:%s\nN:;;;;\nEND:VCARD\n"}
	davTitle    = regexp.MustCompile(`(event|contact)-[a-z]+-\d Hà Nội`)
)

func (d *davDesk) seed(t *testing.T, client davClient) {
	events, contacts := davEvents, davContacts
	events.path, contacts.path = d.firstCollection(t, "calendars"), d.firstCollection(t, "addressbooks")
	if d.kinds = []davKind{events, contacts}; client.noContacts {
		d.kinds = d.kinds[:1]
	}
	for _, k := range d.kinds {
		d.must(t, "PUT", k.path+"seeded"+k.extension, k.mediaType, k.object("seeded", 1))
		d.must(t, "PUT", k.path+"doomed"+k.extension, k.mediaType, k.object("doomed", 1))
	}
}

// change makes the changes that the client must find after the failover.
func (d *davDesk) change(t *testing.T) {
	for _, k := range d.kinds {
		d.must(t, "PUT", k.path+"seeded"+k.extension, k.mediaType, k.object("seeded", 2))
		d.must(t, "DELETE", k.path+"doomed"+k.extension, k.mediaType, "")
	}
}

func (d *davDesk) must(t *testing.T, method, path, mediaType, body string) string {
	t.Helper()
	raw, err := d.do(method, path, mediaType, body)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// stored returns the text of all objects on the server.
func (d *davDesk) stored(t *testing.T) (text string) {
	t.Helper()
	for _, k := range d.kinds {
		list, err := d.list("REPORT", k.path, syncCollection(""))
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range list.Responses {
			text += d.must(t, "GET", r.Href, k.mediaType, "")
		}
	}
	return text
}

// expect checks that the text has exactly these titles of each kind.
func (d *davDesk) expect(t *testing.T, who, text string, titles ...string) {
	t.Helper()
	var want []string
	for _, k := range d.kinds {
		for _, title := range titles {
			want = append(want, k.name+"-"+title+" Hà Nội")
		}
	}
	got := davTitle.FindAllString(text, -1)
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(slices.Compact(got), want) {
		t.Fatalf("%s has %q, want %q:\n%s", who, got, want, text)
	}
}

// environment has nothing of the test's own, so no proxy and no configuration apply.
func (d *davDesk) environment() []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + d.home, "LANG=C.UTF-8", "REQUESTS_CA_BUNDLE=" + d.ca, "NODE_EXTRA_CA_CERTS=" + d.ca,
		"DAV_URL=" + d.url, "DAV_USER=" + d.Address, "DAV_PASSWORD=" + d.Password,
		"DAV_COLLEAGUE=" + d.colleague.Address, "DAV_COLLEAGUE_PASSWORD=" + d.colleague.Password, "DAV_ROOM=" + d.room,
		"DAV_EVENT=" + davEvents.object("own", 1), "DAV_CONTACT=" + davContacts.object("own", 1)}
}

// run runs a program in the home directory, and returns its standard output.
func (d *davDesk) run(t *testing.T, input, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithDeadline(t.Context(), givesUp(t))
	defer cancel()
	var stderr bytes.Buffer
	cmd := endWithTests(exec.CommandContext(ctx, program, args...))
	cmd.Dir, cmd.Env, cmd.Stdin, cmd.Stderr = d.home, d.environment(), strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s%s", program, args, err, out, stderr.Bytes())
	}
	return string(out)
}

func (d *davDesk) write(t *testing.T, name, text string) {
	t.Helper()
	path := filepath.Join(d.home, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// read returns the text of the files in the home directory that match a pattern.
func (d *davDesk) read(t *testing.T, pattern string) string {
	return string(bytes.Join(collect(t, filepath.Join(d.home, pattern)), nil))
}
