package dmarc

import (
	"cmp"
	"slices"
	"strings"
)

// Policy is what a domain asks to be done with mail that is not its own. "" is none that was said.
type Policy string

// The policies.
const (
	None       Policy = "none"
	Quarantine Policy = "quarantine"
	Reject     Policy = "reject"
)

// milder is one level below, which is what a domain that tests its policy asks for.
func (p Policy) milder() Policy {
	if p == Reject {
		return Quarantine
	}
	return None
}

// Record is a DMARC policy record.
type Record struct {
	Policy     Policy   // of the domain
	Subdomains Policy   // of its sub-domains that exist; "" where Policy is theirs, too
	Missing    Policy   // of names below it that do not exist; "" where that of sub-domains is theirs, too
	StrictDKIM bool     // only the very same domain may sign
	StrictSPF  bool     // only the very same domain may send
	Testing    bool     // one level less is to be done
	PSD        string   // "y": others register names below it; "n": it is an organisation's own; "": it does not say
	Reports    []string // where daily reports are wanted (tag rua), as mail addresses
}

// ParseRecord reads a text of the DNS; ok is false if it is no DMARC record, or one that says nothing that could be done.
func ParseRecord(text string) (r *Record, ok bool) {
	tags := parseTags(text)
	if !isRecord(tags) {
		return nil, false
	}
	r = &Record{}
	valid := true
	policy := func(value string) Policy {
		p := Policy(strings.ToLower(value))
		valid = valid && slices.Contains([]Policy{None, Quarantine, Reject}, p)
		return p
	}
	for _, tag := range tags[1:] {
		switch value := tag[1]; tag[0] {
		case "p":
			r.Policy = policy(value)
		case "sp":
			r.Subdomains = policy(value)
		case "np":
			r.Missing = policy(value)
		case "adkim":
			r.StrictDKIM = strings.EqualFold(value, "s")
		case "aspf":
			r.StrictSPF = strings.EqualFold(value, "s")
		case "t":
			r.Testing = strings.EqualFold(value, "y")
		case "psd":
			if value = strings.ToLower(value); value == "y" || value == "n" {
				r.PSD = value
			}
		case "rua":
			r.Reports = MailAddresses(value)
		}
	}
	if !valid { // RFC 9989 §4.10.1: it may still want to hear of its mail
		r.Policy, r.Subdomains, r.Missing = None, "", ""
		return r, len(r.Reports) > 0
	}
	r.Policy = cmp.Or(r.Policy, None)
	return r, true
}

// isRecord tells whether tags are those of a DMARC record: others stand at the same name.
func isRecord(tags [][2]string) bool { return len(tags) > 0 && tags[0] == [2]string{"v", "DMARC1"} }

// Limits of a record. One message can have hundreds read, all written by its sender.
const (
	maxRecordBytes = 2048
	maxTags        = 32
)

// parseTags reads "a=b; c=d" (RFC 6376 §3.2). Of tags that come twice the first counts. A text beyond the limits has none.
func parseTags(text string) (tags [][2]string) {
	if len(text) > maxRecordBytes || strings.Count(text, ";") > maxTags {
		return nil
	}
	for part := range strings.SplitSeq(text, ";") {
		name, value, found := strings.Cut(part, "=")
		name = strings.ToLower(strings.TrimSpace(name))
		if !found || slices.ContainsFunc(tags, func(t [2]string) bool { return t[0] == name }) {
			continue
		}
		tags = append(tags, [2]string{name, strings.TrimSpace(value)})
	}
	return tags
}

// below is the policy for a name below the record's domain; exists: the DNS knows it.
func (r *Record) below(exists bool) Policy {
	if !exists && r.Missing != "" {
		return r.Missing
	}
	if r.Subdomains != "" {
		return r.Subdomains
	}
	return r.Policy
}
