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

// The new message has the highest UID, so a client that only remembers that would never get the others.
func TestSyncingClientsCatchUpAfterAnOutage(t *testing.T) {
	for program, config := range syncConfigs {
		t.Run(program, func(t *testing.T) {
			if _, err := exec.LookPath(program); err != nil {
				t.Skip(err)
			}
			st := &tieredStore{}
			ts := startServer(t, func(c *Config) { st.fakeStore, c.Store = c.Store.(*fakeStore), st })
			c := ts.login()
			for i, age := range []string{"old", "old", "old", "new"} {
				c.appendMessage("INBOX", agedMessage(age, i))
			}
			_, port, err := net.SplitHostPort(ts.addr)
			must(t, err)
			dir, configFile := t.TempDir(), filepath.Join(t.TempDir(), "config")
			must(t, os.WriteFile(configFile, []byte(strings.NewReplacer("PORT", port, "DIR", dir).Replace(config)), 0o600))
			args := map[string][]string{"mbsync": {"-c", configFile, "mail"}, "offlineimap": {"-c", configFile}}[program]
			for _, down := range []bool{true, false} {
				st.remote.Down.Store(down)
				out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
				files, globErr := filepath.Glob(filepath.Join(dir, "INBOX", "*", "*"))
				if must(t, globErr); down && len(files) > 1 || !down && (err != nil || len(files) != 4) {
					t.Fatalf("store down: %v; the client has %d messages: %v\n%s", down, len(files), err, out)
				}
			}
			if got := c.ok("a STATUS INBOX (MESSAGES UNSEEN)")[0]; !strings.Contains(got, "MESSAGES 4 UNSEEN 4") {
				t.Errorf("the server has %s", got)
			}
		})
	}
}
