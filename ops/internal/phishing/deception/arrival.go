package deception

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter/origin"
)

// Route is the way by which a message came into the store.
type Route string

// The routes.
const (
	Stored    Route = "stored"    // imported, or saved by a mail client
	Generated Route = "generated" // written by this site, such as a bounce
	Submitted Route = "submitted" // sent by a user who had logged in
	Received  Route = "received"  // sent by SMTP without a login
)

// Arrival is what this site recorded about a message when it arrived.
type Arrival struct {
	Route Route  `json:"route"`
	TLS   string `json:"tls"` // the version on the last hop; "": none, or unknown
	// SPF, DKIM and DMARC are empty if the sender was not checked, as on private networks.
	SPF   Result   `json:"spf,omitzero"`
	DKIM  []Result `json:"dkim,omitempty"`
	DMARC Result   `json:"dmarc,omitzero"`
	// OtherID is the queue id of a Received field that was ignored only because of that id.
	OtherID string `json:"-"`

	client               netip.Addr
	sendmail             bool        // from a program on one of the nodes
	forwarded, tolerated bool        // as in origin.Outcome
	sent                 mime.Header // the fields below this site's
}

// Result is the result of one authentication method (RFC 8601 §2.7).
type Result struct {
	Value  string `json:"value"`
	Domain string `json:"domain"`
}

// ownReceived matches the Received field of package smtpd, up to the part that a client can shape.
var ownReceived = lazy.Regexp(`^from \S+ \((?:local|\[(?:IPv6:)?([^\s\]]+)\])\)\s+by \S+(?: \(\S*\))? with (\w+)` +
	`(?:\s+\(version=(\S+) cipher=\S+\))?\s+id (\w+)`)

// ReadArrival reads the fields that this site wrote. queueID is the one that the store has for the
// message; it is empty unless the message passed this site's SMTP server or was generated here.
func ReadArrival(h mime.Header, queueID string) Arrival {
	at := slices.IndexFunc(h, func(f mime.Field) bool { return strings.EqualFold(f.Name, "Received") })
	if queueID == "" {
		return Arrival{Route: Stored}
	} else if at < 0 {
		return Arrival{Route: Generated}
	}
	match := ownReceived().FindStringSubmatch(strings.TrimSpace(h[at].Value()))
	if match == nil {
		return Arrival{Route: Stored}
	} else if match[4] != queueID {
		return Arrival{Route: Stored, OtherID: match[4]}
	}
	a := Arrival{Route: Received, TLS: match[3], sent: h[at+1:]}
	a.client, _ = netip.ParseAddr(match[1]) // "local" is no address
	a.sendmail = match[2] == "local" && !a.client.IsValid()
	// RFC 3848: an A at the end stands for a login.
	if protocol := match[2]; protocol == "HTTP" || strings.HasSuffix(protocol, "A") {
		a.Route = Submitted
	}
	for _, value := range h[:at].Values("Authentication-Results") {
		// A scanner may add a field too. Package origin's is the one that ends with iprev.
		if outcomes := origin.ParseResults(value); len(outcomes) > 0 && outcomes[len(outcomes)-1].Method == "iprev" {
			a.addOutcomes(outcomes)
			break
		}
	}
	return a
}

func (a *Arrival) addOutcomes(outcomes []origin.Outcome) {
	for _, o := range outcomes {
		switch o.Method {
		case "spf":
			a.SPF = Result{o.Value, o.Properties["smtp.mailfrom"] + o.Properties["smtp.helo"]}
		case "dkim":
			a.DKIM = append(a.DKIM, Result{o.Value, o.Properties["header.d"]})
		case "dmarc":
			a.DMARC, a.forwarded, a.tolerated = Result{o.Value, o.Properties["header.from"]}, o.Forwarded(), o.Tolerated()
		}
	}
}

func (a *Arrival) checked() bool { return a.DMARC.Value != "" }

// passed reports whether SPF or DKIM passed for a domain that f accepts.
func (a *Arrival) passed(f func(domain string) bool) bool {
	passes := func(r Result) bool { return r.Value == "pass" && f(r.Domain) }
	return passes(a.SPF) || slices.ContainsFunc(a.DKIM, passes)
}

// proves reports whether the message is known to come from the domain in its From field.
func (a *Arrival) proves(domain string) bool {
	switch {
	case a.Route == Generated:
		return true
	case a.Route == Submitted: // of a resent message, submission checks Resent-From and not From
		return len(a.sent.Values("Resent-From")) == 0
	case !a.checked() || a.DMARC.Domain != domain:
		return false
	}
	aligned := func(other string) bool { return dmarc.Within(other, domain) }
	return a.DMARC.Value == "pass" || a.forwarded || a.DMARC.Value == "none" && a.passed(aligned)
}

// ProvesExternal reports whether the message came without a login, and is known to come from the
// domain in its From field.
func (a *Arrival) ProvesExternal(domain string) bool { return a.Route == Received && a.proves(domain) }

// failed reports whether the domain in From, or that of the envelope sender, disowns the message.
func (a *Arrival) failed() bool {
	return a.DMARC.Value == "fail" || a.DMARC.Value == "permerror" && !a.passed(anyDomain) || a.SPF.Value == "fail" && !a.passed(anyDomain)
}

func anyDomain(string) bool { return true }

// Signed reports whether each of the fields occurs once, and one DKIM signature that this site found
// valid covers them all. A second field of the same name could have been added after signing.
func (a *Arrival) Signed(fields ...string) bool {
	if slices.ContainsFunc(fields, func(name string) bool { return len(a.sent.Values(name)) != 1 }) {
		return false
	}
	signatures := slices.DeleteFunc(slices.Clone(a.sent), func(f mime.Field) bool { return !strings.EqualFold(f.Name, "DKIM-Signature") })
	if len(a.DKIM) != min(len(signatures), dkim.MaxSignatures) {
		return false
	}
	for i, result := range a.DKIM { // the results are in the order of the signatures
		names := dkim.SignedNames(signatures[i : i+1])
		missing := func(name string) bool { return !slices.Contains(names, strings.ToLower(name)) }
		if result.Value == "pass" && !slices.ContainsFunc(fields, missing) {
			return true
		}
	}
	return false
}
