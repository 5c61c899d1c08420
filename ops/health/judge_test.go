package health

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
)

// wellSite is three nodes with nothing to find.
func wellSite() Facts {
	now := time.Date(2027, 1, 4, 9, 0, 0, 0, time.UTC)
	backup := Backup{Taken: now.Add(-time.Hour), Target: "/backup/my mail", Node: "n1"}
	f := Facts{At: now, SeenBy: "n1", Backups: Backups{backup, backup}, Site: Site{Age: 90 * day, HasDomains: true, HasAccounts: true, Alerts: true},
		Limits: Limits{BackupAge: 2 * day, Delayed: 50}}
	f.grow(3)
	return f
}

func (f *Facts) grow(to int) {
	for len(f.Nodes) < to {
		name := fmt.Sprint("n", len(f.Nodes)+1)
		f.Nodes = append(f.Nodes, Node{ID: name, Name: name, Voter: true, Reached: true, Ready: true, Version: "1",
			Vitals: &Vitals{Quorum: true, Disk: Disk{TotalBytes: 100 << 30, FreeBytes: 50 << 30, ReserveBytes: 1 << 30}}})
	}
}

func (n *Node) kill() { n.Reached, n.Ready, n.Vitals = false, false, nil }
func (n *Node) fill() { n.Ready, n.Vitals.Disk.Full, n.Vitals.Disk.FreeBytes = false, true, 0 }

func (f *Facts) record(domain, kind, state string) {
	f.DNS = append(f.DNS, DomainDNS{domain, f.At, []DNSRecord{{Kind: kind, State: state}}})
}

func keys(r Report) string {
	var list []string
	for _, f := range r.Findings {
		list = append(list, strings.TrimSuffix(f.Key(), ":"))
	}
	return strings.Join(list, " ")
}

func TestRules(t *testing.T) {
	const well, one = "Healthy. The cluster can tolerate 1 node failure.", "1 problem needs attention. The cluster can tolerate 1 node failure."
	waits := func(n int, since time.Duration, answers bool) func(*Facts) {
		return func(f *Facts) {
			f.Queue.Destinations = []Destination{{Domain: "far.test", Delayed: n, Oldest: f.At.Add(-since), Answers: answers}}
		}
	}
	for name, c := range map[string]struct {
		change         func(*Facts)
		sentence, keys string
	}{
		"three":              {func(*Facts) {}, well, ""},
		"four":               {func(f *Facts) { f.grow(4) }, well, ""},
		"five":               {func(f *Facts) { f.grow(5) }, "Healthy. The cluster can tolerate 2 node failures.", ""},
		"two":                {func(f *Facts) { f.Nodes = f.Nodes[:2] }, "Running without redundancy: a node failure would stop the service.", "setup.machines"},
		"one dead":           {func(f *Facts) { f.Nodes[2].kill() }, "Mail is flowing, but n3 is down. Another node failure would stop the service.", "member.unreachable:n3"},
		"one of four dead":   {func(f *Facts) { f.grow(4); f.Nodes[2].kill() }, "Another node failure would stop", "member.unreachable:n3"},
		"two dead":           {func(f *Facts) { f.Nodes[1].kill(); f.Nodes[2].kill() }, "No quorum", "cluster.no-majority member.unreachable:n2 member.unreachable:n3"},
		"a stuck third":      {func(f *Facts) { f.Nodes[2].Voter, f.Nodes[2].Waiting = false, "bodies" }, "Running without redundancy", "member.waiting:n3"},
		"not ready":          {func(f *Facts) { f.Nodes[1].Ready = false }, "n2 is not ready. Another node", "ready.no:n2"},
		"a broken link":      {func(f *Facts) { f.Nodes[1].Vitals.Unreached = []string{"n3"} }, "Running without redundancy", "member.link:n2/n3"},
		"a full disk":        {func(f *Facts) { f.Nodes[1].fill() }, "the disk of n2 is full. Another node", "disk.full:n2"},
		"two full disks":     {func(f *Facts) { f.Nodes[0].fill(); f.Nodes[1].fill() }, "Not accepting mail: n1 and n2 are low on disk space.", "disk.full:n1 disk.full:n2"},
		"full and not ready": {func(f *Facts) { f.Nodes[0].fill(); f.Nodes[1].Ready = false }, "Not accepting mail: too few nodes are ready.", "disk.full:n1 ready.no:n2"},
		"little room":        {func(f *Facts) { f.Nodes[0].Vitals.Disk.FreeBytes = 9 << 30 }, one, "disk.filling:n1"},
		"a huge disk":        {func(f *Facts) { f.Nodes[0].Vitals.Disk.TotalBytes = 4 << 40 }, well, ""},
		"body disk filling": {func(f *Facts) {
			f.Nodes[0].Vitals.BodyDisk = &Disk{TotalBytes: 4 << 40, FreeBytes: 1 << 40, DailyBytes: 100 << 30}
		}, one, "disk.filling:n1/bodies"},
		"filling fast":      {func(f *Facts) { f.Nodes[0].Vitals.Disk.DailyBytes = 5 << 30 }, one, "disk.filling:n1"},
		"hearsay":           {func(f *Facts) { f.Nodes[1].Slow = true }, "Running without redundancy", "member.slow:n2"},
		"backups not read":  {func(f *Facts) { f.Partial, f.Backups = true, Backups{} }, well, ""},
		"lag":               {func(f *Facts) { f.Nodes[1].Lag = 5000 }, one, "member.lag:n2"},
		"bodies":            {func(f *Facts) { f.Nodes[1].Vitals.MissingBodies = 3 }, one, "bodies.missing:n2"},
		"versions":          {func(f *Facts) { f.Nodes[1].Version = "2" }, one, "version.skew"},
		"a busy queue":      {func(f *Facts) { f.Queue.Remote = 5000 }, well, ""},
		"a growing queue":   {func(f *Facts) { f.Queue.Delayed = 50 }, one, "queue.growing"},
		"greylisting":       {waits(3, 10*time.Minute, true), well, ""},
		"a mistyped domain": {waits(1, day, false), well, ""},
		"put off for long":  {waits(1, 2*time.Hour, true), one, "destination.delays:far.test"},
		"much for one":      {waits(20, 0, false), one, "destination.delays:far.test"},
		"an old backup":     {func(f *Facts) { f.At = f.At.Add(3 * day) }, one, "backup.old"},
		"no backup":         {func(f *Facts) { f.Backups = Backups{} }, "1 problem needs attention. Set-up incomplete (missing: backup).", "backup.none"},
		"none yet":          {func(f *Facts) { f.Backups, f.Site.Age = Backups{}, day }, "Redundant, but set-up incomplete (missing: backup).", "backup.none"},
		"none wanted":       {func(f *Facts) { f.Backups, f.Limits.BackupAge = Backups{}, 0 }, well, ""},
		"not verified":      {func(f *Facts) { f.Backups.Verified = Backup{} }, well, "backup.unverified"},
		"no SPF":            {func(f *Facts) { f.record("a.test", "SPF", DNSMissing) }, "1 problem needs attention. Set-up incomplete (missing: SPF).", "dns.spf:a.test"},
		"no name server":    {func(f *Facts) { f.record("a.test", "MX", DNSUnknown) }, "Redundant, but the DNS records are not verified.", ""},
		"a new site":        {func(f *Facts) { f.Site = Site{} }, "Redundant, but set-up incomplete (missing: domain).", "setup.domain setup.alerts"},
		"spam filter off":   {func(f *Facts) { f.Site.Spam = SpamFilterOff }, well, "spam.unprotected"},
		"no junk score":     {func(f *Facts) { f.Site.Spam = SpamThresholdOff }, well, "spam.unprotected"},
		"only spam rules":   {func(f *Facts) { f.Site.Spam, f.Site.Alerts = SpamRulesOnly, false }, well, "setup.alerts spam.unprotected"},
		"ignored":           {func(f *Facts) { f.record("a.test", "PTR", DNSWrong); f.Limits.Ignore = []string{"dns.ptr"} }, well, ""},
		"not to be ignored": {func(f *Facts) { f.Nodes[1].fill(); f.Limits.Ignore = []string{"disk"} }, "is full", "disk.full:n2"},
		"a certificate":     {func(f *Facts) { f.Nodes[0].Findings = []Finding{CertificateEnds("n1", "soon", f.At.Add(day), f.At)} }, one, "certificate.ending:n1"},
		"seen by two": {func(f *Facts) {
			wrong := WrongClocks(map[string]time.Duration{"n1": 0, "n2": 0, "n3": time.Hour})
			f.Nodes[0].Findings, f.Nodes[1].Findings = wrong, wrong
		}, one, "clock.skew:n3"},
	} {
		f := wellSite()
		c.change(&f)
		checkReport(t, name, Judge(f), c.sentence, c.keys)
	}
}

// checkReport also checks that each finding is translated and is in the manual.
func checkReport(t *testing.T, name string, r Report, sentence, wantKeys string) {
	t.Helper()
	manual, err := os.ReadFile("../../docs/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(r.Verdict.Sentence.EN, sentence) || keys(r) != wantKeys {
		t.Errorf("%s: %q with %q; want %q with %q", name, r.Verdict.Sentence.EN, keys(r), sentence, wantKeys)
	}
	for _, found := range r.Findings {
		if strings.Contains(fmt.Sprint(found, r.Verdict), "%!") || found.Problem.VI == found.Problem.EN || commands(found.Remedy.EN) == "" || commands(found.Remedy.EN) != commands(found.Remedy.VI) {
			t.Errorf("%s: not worded in both languages, with the same commands: %+v", name, found)
		}
		if !bytes.Contains(manual, []byte("`"+found.Code+"`")) {
			t.Errorf("%s is not in the manual", found.Code)
		}
	}
}

func TestTextOfAMessage(t *testing.T) {
	text := Age(3 * day)
	raw, err := json.Marshal(text)
	if want := `{"en":"3 days","vi":"3 ngày","message":{"code":"health.days","args":[{"text":"3"}],"text":"3 days"}}`; string(raw) != want || err != nil {
		t.Errorf("got %s, %v", raw, err)
	}
	if older := (Text{EN: "en", VI: "vi"}); older.In("vi") != "vi" || older.In("en") != "en" || older.In("fr") != "en" {
		t.Error("a text without a message loses a language")
	}
}

func commands(remedy string) string {
	return strings.Join(regexp.MustCompile("`.*?`").FindAllString(remedy, -1), "")
}

func TestEachSeesWhatIsTheirs(t *testing.T) {
	f := wellSite()
	f.Nodes[2].kill()
	f.record("own.test", "MX", DNSWrong)
	f.record("other.test", "MX", DNSWrong)
	f.Queue.Destinations = []Destination{{Domain: "other.test", Delayed: 99}}
	f.Nodes[0].Findings = []Finding{AccountStopped("an@own.test", f.At, Text{}), AccountStopped("binh@other.test", f.At, Text{})}
	for _, c := range []struct {
		report       Report
		keys, hidden string
	}{
		{Judge(f).ForDomains(func(d string) bool { return d == "own.test" }), "account.stopped:an@own.test dns.mx:own.test", `other\.test|n[123]|backup`},
		{Judge(f).WithoutLogin(), "member.unreachable:n3", `\.test|backup`},
	} {
		if raw, err := json.Marshal(c.report); err != nil || keys(c.report) != c.keys || regexp.MustCompile(c.hidden).Match(raw) {
			t.Errorf("want %s and no %s: %s, %v", c.keys, c.hidden, raw, err)
		}
	}
}

func TestSilenceEndsNoFinding(t *testing.T) {
	f := wellSite()
	f.Nodes[1].fill()
	f.record("a.test", "MX", DNSWrong)
	f.Nodes[0].Vitals.Unreached = []string{"n2"}
	before := Judge(f).Findings
	f.Nodes[1].kill()
	f.DNS[0].Records[0].State = DNSUnknown
	for _, found := range before {
		if !Judge(f).Unknown(found) || !Judge(Facts{Partial: true}).Unknown(found) || Judge(wellSite()).Unknown(found) {
			t.Errorf("%s must last while nothing is known of it, and only then", found.Key())
		}
	}
}
