package admin

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/health"
)

// HealthRequest asks how the site is (method "health"; the answer is a health.Report).
type HealthRequest struct {
	Thorough bool `json:"thorough,omitempty"` // try every checker and ask the DNS now, which takes seconds
}

// Finding is a health.Finding in plain English.
type Finding struct {
	Topic    string          `json:"topic"` // one word, for scripts: checker, clock, member, ...
	Code     string          `json:"code"`
	Subject  string          `json:"subject,omitempty"`
	Severity health.Severity `json:"severity"`
	Problem  string          `json:"problem"`
	Remedy   string          `json:"remedy"` // what mends it, with the command
	Nodes    []string        `json:"nodes"`  // the names of those that found it
}

// Diagnosis is what is wrong at any node (method "doctor").
type Diagnosis struct {
	Verdict  string    `json:"verdict"`
	Examined []string  `json:"examined"` // the names of the nodes that answered
	Findings []Finding `json:"findings"`
	Advice   []Finding `json:"advice"` // nothing is broken, but it is worth doing

	Setup           health.Setup    `json:"setup,omitempty"`
	DataDirectories []DataDirectory `json:"data_directories,omitempty"`
}

// DataDirectory says whether a node's data is encrypted at rest.
type DataDirectory struct {
	Node       string `json:"node"`
	Path       string `json:"path"`
	Encryption string `json:"encryption"`       // "dm-crypt", "fscrypt", "none" or "unknown"
	Bodies     bool   `json:"bodies,omitempty"` // this is the node's body directory, on a disk of its own
}

// Diagnose words a report for the command line.
func Diagnose(r health.Report) Diagnosis {
	d := Diagnosis{Verdict: r.Verdict.Sentence.EN, Examined: []string{r.SeenBy}, Findings: []Finding{}, Advice: []Finding{}}
	d.Setup = r.Verdict.Setup
	for _, n := range r.Nodes {
		if v := n.Vitals; v != nil {
			for i, disk := range v.Disks() {
				d.DataDirectories = append(d.DataDirectories, DataDirectory{n.Name, disk.Path, cmp.Or(disk.Encryption, "unknown"), i > 0})
			}
		}
		if n.Reached && n.Name != r.SeenBy {
			d.Examined = append(d.Examined, n.Name)
		}
	}
	for _, f := range r.Findings {
		plain := Finding{Topic: f.Topic(), Code: f.Code, Subject: f.Subject, Severity: f.Severity, Problem: f.Problem.EN,
			Remedy: strings.ReplaceAll(f.Remedy.EN, "`", ""), Nodes: f.Nodes} // pasted into a shell, backquotes would run what the command prints
		if len(f.Nodes) == 0 {
			plain.Nodes = []string{r.SeenBy}
		}
		if f.Code == "disk.full" || f.Code == health.CodeNoMajority {
			plain.Topic = "ready" // by which scripts know every node that takes no mail
		}
		if f.Severity == health.Advice {
			d.Advice = append(d.Advice, plain)
		} else {
			d.Findings = append(d.Findings, plain)
		}
	}
	return d
}

// ShowStatus has the local listener answer browsers, without a token.
func (s *Server) ShowStatus(page http.Handler) {
	for _, path := range []string{"/{$}", "/status", "/status.json"} {
		s.mux.Handle("GET "+path, page)
	}
}

// WebhookRequest names where alerts are posted (method "alert.webhook").
type WebhookRequest struct {
	URL string `json:"url"` // "": nowhere
}

// Alerts says who is told of findings (methods "alert.…").
type Alerts struct {
	MailTo  []string `json:"mail_to"`
	Webhook string   `json:"webhook"` // its host alone; "": there is none

	// Only "alert.test" sets these.
	MailPath   string   `json:"mail_path,omitempty"`   // "queue", "reserve" or "direct"
	StoreError string   `json:"store_error,omitempty"` // why the path is "direct"
	NotMailed  []string `json:"not_mailed,omitempty"`  // local recipients, whom the direct path cannot reach
}

// The values of Alerts.MailPath.
const (
	AlertPathQueue   = "queue"   // stored like other mail
	AlertPathReserve = "reserve" // stored in the reserve, because the disk is too full for other mail
	AlertPathDirect  = "direct"  // sent by SMTP from memory
)

// MailCounts are how much mail came and went.
type MailCounts struct {
	In       int64 `json:"in"`       // messages accepted from other systems
	Out      int64 `json:"out"`      // recipients for whom other systems accepted a message
	Refused  int64 `json:"refused"`  // messages and recipients that were refused here for good
	Returned int64 `json:"returned"` // recipients whom other systems refused for good
}

// Week is the weekly report (method "alert.weekly").
type Week struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	MailCounts
	Availability float64     `json:"availability"` // the share of the time in which some node took mail, from 0 to 1
	DownSeconds  int64       `json:"down_seconds"`
	Text         health.Text `json:"text"`
}
