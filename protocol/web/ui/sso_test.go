package ui_test

import (
	"bufio"
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
)

// identityProvider is npm's oidc-provider behind a TLS proxy that the nodes trust.
type identityProvider struct {
	issuer string
	// automatic is the address that logs in without the form, because the test cannot type in a pop-up window.
	automatic atomic.Pointer[string]
}

func startIdentityProvider(t *testing.T, redirectURI string) *identityProvider {
	server := httptest.NewUnstartedServer(nil)
	idp := &identityProvider{issuer: "https://" + server.Listener.Addr().String()}
	node := exec.Command("node", "testdata/oidcprovider/provider.js", idp.issuer, redirectURI)
	node.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := node.StdoutPipe()
	must(t, err)
	must(t, node.Start())
	t.Cleanup(func() { node.Process.Kill(); node.Wait() })
	port, listening := "", false
	for lines := bufio.NewScanner(out); !listening && lines.Scan(); {
		port, listening = strings.CutPrefix(lines.Text(), "port ")
	}
	if !listening {
		t.Fatal("oidc-provider did not start")
	}
	server.Config.Handler = &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetXForwarded()
		r.Out.URL.Scheme, r.Out.URL.Host = "http", "127.0.0.1:"+port
		if address := idp.automatic.Load(); address != nil && strings.HasPrefix(r.In.URL.Path, "/interaction/") {
			r.Out.URL.RawQuery = "address=" + url.QueryEscape(*address)
		}
	}}
	server.TLS = &tls.Config{Certificates: []tls.Certificate{trustedCertificate}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return idp
}

func TestSingleSignOn(t *testing.T) {
	if _, err := os.Stat("testdata/oidcprovider/node_modules/oidc-provider"); err != nil {
		t.Skip(`needs npm's oidc-provider, which ".ci/tools packages" installs`)
	}
	const domain, address = "sso.test", "moi@sso.test"
	p, user := newPage(t, inEnglish), newPage(t, inEnglish) // alone, because it changes the login form
	p.cluster.restartKilled(t)
	idp := startIdentityProvider(t, user.proxy.url+"/auth/oidc/callback/staff")
	p.run("domain", "add", domain)

	p.openAdmin("sso")
	p.press("Add identity provider", "")
	for name, value := range map[string]string{"name": "staff", "label": "Staff", "issuer": idp.issuer, "client_id": "webmail",
		"client_secret": "the secret", "domains": domain} {
		p.click("dialog input[name="+name+"]", "")
		p.insert(value)
	}
	p.inspect("sso-provider")
	p.submit()
	t.Cleanup(func() { p.run("oidc", "remove", "staff", "--yes") })
	p.press("Map a group to a role", "")
	p.click("dialog input[name=group]", "")
	p.insert("mail-admins")
	p.submit()
	p.see("tr", "Domain administrator")

	// Each login begins at the first node and finishes at the second.
	var finished atomic.Int32
	p = user
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		if r.URL.Path == "/auth/oidc/begin" {
			p.at.Store(0)
		} else if strings.HasPrefix(r.URL.Path, "/auth/oidc/callback/") {
			p.at.Store(1)
			finished.Add(1)
		}
		nodes.ServeHTTP(w, r)
	})
	p.visit("/")
	p.press("Log in with Staff", "")
	p.click("#at-provider", "")
	p.insert(address)
	p.keys("\r")
	p.see(".login .error", "no mail account")
	p.inspect("sso-login")

	p.run("oidc", "set", "staff", "--create-accounts")
	p.visit("/admin/#/sso")
	p.press("Log in with Staff", "") // the provider remembers the user
	p.see("tr", "Has a role from a group")
	p.inspect("sso-accounts")
	p.visit("/")
	p.see("nav", "Inbox")

	// The page stays while its session is renewed, and while the user confirms that they are present.
	idp.automatic.Store(new(address))
	p.eval("window.kept = true")
	p.run("account", "session", "revoke", address, "--all")
	p.press("Log in with Staff", "")
	p.gone(".gate", "")
	p.goTo("settings/security")
	p.press("Create app password", "")
	p.click("dialog input", "")
	p.insert("Phone")
	p.keys("\r")
	p.press("Confirm with Staff", "")
	eventually(t, "the app password exists", func() bool { return strings.Contains(string(p.run("account", "show", address, "--json")), "Phone") })
	p.wait("window.kept")
	if n := finished.Load(); n != 4 {
		t.Errorf("%d logins finished at another node, want 4", n)
	}
}
