package ui_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// hostileBodies are our own, and in the long form those of the collection beside the corpus.
func hostileBodies(t *testing.T, tracker string) []string {
	own, err := os.ReadFile("testdata/hostile.txt")
	must(t, err)
	bodies := strings.Split(strings.ReplaceAll(strings.TrimSpace(string(own)), "TRACKER", tracker), "\n")[1:]
	collection := filepath.Join(os.Getenv("QUORUMAIL_CORPUS"), "..", "cases", "html-mail.mjs")
	_, noNode := exec.LookPath("node")
	if _, err := os.Stat(collection); err != nil || noNode != nil || !long {
		return bodies
	}
	out, err := exec.Command("node", "-e", fmt.Sprintf("import(%q).then(m => console.log(JSON.stringify(Object.values(m.cases(%q)))))", collection, tracker)).Output()
	must(t, err)
	var more []string
	must(t, json.Unmarshal(out, &more))
	return append(bodies, more...)
}

// leftovers lists what the sanitizer should have removed, though the sandbox and the policy would stop it too.
const leftovers = `[...document.querySelectorAll('.message iframe')].flatMap(frame => [...frame.contentDocument.querySelectorAll('*')]).filter(e =>
	e.matches('script, iframe, frame, object, embed, form, input, svg, math, link, meta, base, [ping], [srcset], [background], [src]:not([src^="data:image/"])') ||
	e.matches('[href]:not([href^="http://127.0.0.1"][target=_blank][rel="noopener noreferrer"])') ||
	e.getAttributeNames().some(name => name.startsWith('on'))).map(e => e.outerHTML).join('\n')`

// A script that ran, and a request that the browser had to block, would both show on the console, which fails the test.
func TestHostileMailReachesNobody(t *testing.T) {
	p := parallelPage(t, inEnglish)
	var connections atomic.Int32
	tracker := httptest.NewUnstartedServer(http.NotFoundHandler())
	tracker.Config.ConnState = func(net.Conn, http.ConnState) { connections.Add(1) }
	tracker.Start()
	defer tracker.Close()
	p.allowImagesFrom(tracker) // the proxy would get through, if it were asked

	bodies := append(hostileBodies(t, tracker.URL), `<a href="`+tracker.URL+`">an honest link</a>`)
	markup := "<img src=" + tracker.URL + " onerror=console.log(1)>"
	for i, body := range bodies {
		p.put("inbox", officeMail(`"`+markup+`" <x@x.test>`, "Prize "+markup, body, fmt.Sprintf("Message-ID: <%d@x.test>", i), "References: <first@x.test>"))
	}
	p.open("search/prize")
	p.click(".thread a", markup)
	p.click("button", "More actions")
	p.click("button", "Expand all")
	p.wait(fmt.Sprint(`document.querySelectorAll('iframe[style][srcdoc][sandbox="allow-same-origin allow-popups allow-popups-to-escape-sandbox"]').length == `, len(bodies)))
	if left := p.eval(leftovers); left != "" {
		t.Errorf("not removed:\n%s", left)
	}
	p.keys("p", kb.ModifierCtrl)
	p.wait(fmt.Sprint(`document.querySelector('.paper').contentDocument.querySelectorAll('section').length == `, len(bodies)))
	p.unreadIn("inbox", 0)
	if n := connections.Load(); n != 0 {
		t.Errorf("the tracker heard from the reader %d times", n)
	}
	t.Logf("%d hostile messages", len(bodies)-1)

	p.eval(`rig.mail('an honest link').querySelector('a').focus()`)
	p.keys(kb.Enter)
	eventually(t, "a link that the user follows to reach the tracker", func() bool { return connections.Load() > 0 })
}
