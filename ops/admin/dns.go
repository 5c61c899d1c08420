package admin

// DNSRequest names a domain of the site (methods "dns.records", where none means all, and "dns.check").
type DNSRequest struct {
	Domain string `json:"domain"`
}

// DNSDomain is what should stand in the DNS for one domain.
type DNSDomain struct {
	Domain  string      `json:"domain"`
	Records []DNSRecord `json:"records"`
	Notes   []DNSNote   `json:"notes"`
	Parent  []DNSRecord `json:"parent,omitempty"`  // where the site has zones of its own: what the zones above these need
	Verdict string      `json:"verdict,omitempty"` // dns.check: the worst of the records that are not optional
}

// DNSNote says what the records alone do not put right.
type DNSNote struct {
	Reason string `json:"reason"` // no-dkim, no-client-name, unknown-node, smarthost, certificate, mta-sts
	Text   string `json:"text" admin:"text"`
}

// DNSRecord is all records of one name and type.
type DNSRecord struct {
	Purpose  string   `json:"purpose"` // mx, node, ptr, spf, dkim, dmarc, tlsrpt, mta-sts, clients, autoconfig, srv; for a zone above: delegation, glue, ds
	Need     string   `json:"need"`
	Name     string   `json:"name"` // in ASCII, without a final dot
	Type     string   `json:"type"`
	Values   []string `json:"values"`             // as a provider's form takes them; none: an address that the cluster does not know
	Zone     string   `json:"zone"`               // the same as a zone file has it
	Served   bool     `json:"served,omitempty"`   // it lies in a zone of the site's own name server
	Replaced bool     `json:"replaced,omitempty"` // and there records by hand take its place

	// Only from dns.check.
	Verdict string   `json:"verdict,omitempty"`
	Found   []string `json:"found,omitempty"`
	Reason  string   `json:"reason,omitempty"`              // absent, no-answer, elsewhere, lacks-nodes, also-elsewhere, several, invalid, other-key, allows-all, no-reports, old-id, lacks-mx
	Detail  string   `json:"detail,omitempty" admin:"text"` // the reason in English
}

// How much a record is needed.
const (
	DNSRequired    = "required"    // mail does not arrive without it, here or elsewhere
	DNSRecommended = "recommended" // some receivers distrust mail without it
	DNSOptional    = "optional"    // a convenience
)

// What a check says of a record, from the best to the worst.
const (
	DNSRight   = "ok"
	DNSUnknown = "unknown" // the DNS could not be asked
	DNSPartly  = "partly"  // it works, but not as well as it should
	DNSMissing = "missing"
	DNSWrong   = "wrong"
)
