package imapd

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// syncConfigs are two-way configurations of real clients, by program.
var syncConfigs = map[string]string{
	"mbsync": `IMAPStore far
Host 127.0.0.1
Port PORT
User an@example.test
Pass secret
SSLType None
AuthMechs LOGIN

MaildirStore near
Inbox DIR/INBOX

Channel mail
Far :far:
Near :near:
Create Near
Expunge Both
SyncState *
`,
	"offlineimap": `[general]
accounts = mail
metadata = DIR/metadata
[Account mail]
localrepository = near
remoterepository = far
[Repository near]
type = Maildir
localfolders = DIR
[Repository far]
type = IMAP
remotehost = 127.0.0.1
remoteport = PORT
remoteuser = an@example.test
remotepass = secret
ssl = no
starttls = no
folderfilter = lambda name: name == "INBOX"
`,
}

// startSyncing starts a server with messages of some ages. sync runs the program once, and returns
// how many messages it has then.
func startSyncing(t *testing.T, program string, ages ...string) (st *tieredStore, c *client, sync func() (int, []byte, error)) {
	if _, err := exec.LookPath(program); err != nil {
		t.Skip(err)
	}
	st = &tieredStore{}
	ts := startServer(t, func(c *Config) { st.fakeStore, c.Store = c.Store.(*fakeStore), st })
	c = ts.login()
	for i, age := range ages {
		c.appendMessage("INBOX", agedMessage(age, i))
	}
	_, port, err := net.SplitHostPort(ts.addr)
	must(t, err)
	dir, configFile := t.TempDir(), filepath.Join(t.TempDir(), "config")
	must(t, os.WriteFile(configFile, []byte(strings.NewReplacer("PORT", port, "DIR", dir).Replace(syncConfigs[program])), 0o600))
	args := map[string][]string{"mbsync": {"-c", configFile, "mail"}, "offlineimap": {"-c", configFile}}[program]
	return st, c, func() (int, []byte, error) {
		out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
		files, globErr := filepath.Glob(filepath.Join(dir, "INBOX", "*", "*"))
		must(t, globErr)
		return len(files), out, err
	}
}

func TestMbsyncGetsPastALostBody(t *testing.T) {
	_, _, sync := startSyncing(t, "mbsync", "new", "lost", "new")
	if n, out, err := sync(); n != 2 {
		t.Errorf("the client has %d messages, want 2: %v\n%s", n, err, out)
	}
}

// The new message has the highest UID, so a client that only remembers that would never get the others.
func TestSyncingClientsCatchUpAfterAnOutage(t *testing.T) {
	for program := range syncConfigs {
		t.Run(program, func(t *testing.T) {
			st, c, sync := startSyncing(t, program, "old", "old", "old", "new")
			for _, down := range []bool{true, false} {
				st.remote.Down.Store(down)
				if n, out, err := sync(); down && n > 1 || !down && (err != nil || n != 4) {
					t.Fatalf("store down: %v; the client has %d messages: %v\n%s", down, n, err, out)
				}
			}
			if got := c.ok("a STATUS INBOX (MESSAGES UNSEEN)")[0]; !strings.Contains(got, "MESSAGES 4 UNSEEN 4") {
				t.Errorf("the server has %s", got)
			}
		})
	}
}
