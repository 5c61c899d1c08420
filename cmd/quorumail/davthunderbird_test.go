package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// thunderbirdPrefs send everything except localhost to a proxy that refuses it. No calendar or
// address book setting is changed.
const thunderbirdPrefs = `user_pref("marionette.port", 0);
user_pref("network.proxy.type", 1);
user_pref("network.proxy.http", "127.0.0.1");
user_pref("network.proxy.http_port", %[1]d);
user_pref("network.proxy.ssl", "127.0.0.1");
user_pref("network.proxy.ssl_port", %[1]d);
user_pref("network.proxy.failover_direct", false);
user_pref("network.proxy.allow_bypass", false);
user_pref("network.trr.mode", 5);
user_pref("network.dns.native_https_query", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.manage-offline-status", false);
user_pref("offline.autoDetect", false);
user_pref("mail.provider.suppress_dialog_on_startup", true);
user_pref("mail.shell.checkDefaultClient", false);
user_pref("mailnews.start_page.enabled", false);
user_pref("devtools.console.stdout.chrome", true);
`

// startThunderbird starts Thunderbird without a display. It keeps running through the failover.
func startThunderbird(t *testing.T, d *davDesk) func(*testing.T, string) string {
	proxy := httptest.NewServer(http.NotFoundHandler())
	d.cleanup(proxy.Close)
	d.write(t, "profile/user.js", fmt.Sprintf(thunderbirdPrefs, proxy.Listener.Addr().(*net.TCPAddr).Port))
	log, err := os.Create(filepath.Join(d.home, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command("/usr/lib/thunderbird/thunderbird", "--headless", "--no-remote", "--marionette", "--profile", filepath.Join(d.home, "profile"))
	cmd.Env = append(d.environment(), "MOZ_REMOTE_ALLOW_SYSTEM_ACCESS=1", "MOZ_CRASHREPORTER_DISABLE=1", "MOZ_DISABLE_NONLOCAL_CONNECTIONS=1")
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	d.cleanup(func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL); _ = cmd.Wait() })

	m := dialMarionette(t, d, cmd.Process.Pid)
	m.call(t, "WebDriver:NewSession", map[string]any{"timeouts": map[string]any{"script": 180_000}})
	m.call(t, "Marionette:SetContext", map[string]any{"value": "chrome"})
	script := string(collect(t, davScripts+"thunderbird.js")[0])
	return func(t *testing.T, phase string) string {
		titles := m.call(t, "WebDriver:ExecuteScript", map[string]any{"script": script, "args": []string{phase}})
		if titles == "" { // Marionette abandons a script when a dialog opens
			t.Fatalf("Thunderbird asks: %s\n%s", m.call(t, "WebDriver:GetAlertText", map[string]any{}), d.read(t, "log"))
		}
		return titles
	}
}

// marionette is a connection to Thunderbird's remote control. Each packet is its length, a colon and JSON.
type marionette struct {
	conn    net.Conn
	packets *bufio.Reader
	desk    *davDesk
}

func dialMarionette(t *testing.T, d *davDesk, pid int) *marionette {
	t.Helper()
	var port string
	await(t, "Thunderbird listens", func() bool {
		port = strings.TrimSpace(d.read(t, "profile/MarionetteActivePort"))
		return port != "" || isZombie(pid)
	})
	if port == "" {
		t.Fatalf("Thunderbird has exited:\n%s", d.read(t, "log"))
	}
	conn, err := net.Dial("tcp", "127.0.0.1:"+port)
	if err != nil {
		t.Fatal(err)
	}
	d.cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(givesUp(t))
	m := &marionette{conn: conn, packets: bufio.NewReader(conn), desk: d}
	m.receive(t, new(any)) // the greeting
	return m
}

func (m *marionette) receive(t *testing.T, into any) {
	t.Helper()
	var length int64
	_, err := fmt.Fscanf(m.packets, "%d:", &length)
	if err == nil {
		err = json.NewDecoder(io.LimitReader(m.packets, length)).Decode(into)
	}
	if err != nil {
		t.Fatalf("read from Thunderbird: %v\n%s", err, m.desk.read(t, "log"))
	}
}

// call returns the result of a command, if that is a string.
func (m *marionette) call(t *testing.T, command string, parameters map[string]any) string {
	t.Helper()
	packet, err := json.Marshal([]any{0, 1, command, parameters})
	if err == nil {
		_, err = fmt.Fprintf(m.conn, "%d:%s", len(packet), packet)
	}
	if err != nil {
		t.Fatal(err)
	}
	var response [4]any // type, id, error, result
	if m.receive(t, &response); response[2] != nil {
		t.Fatalf("%s: %v\n%s", command, response[2], m.desk.read(t, "log"))
	}
	result, _ := response[3].(map[string]any)
	text, _ := result["value"].(string)
	return text
}
