package pipeline

// Sources lists every source.
var Sources []*Source

// The sources. Mail that is only copied into a mailbox, by IMAP APPEND, an import, a restore or a
// merge, is neither sent nor delivered and has none.
var (
	SMTP       = declare("SMTP and LMTP", nil)
	Submission = declare("SMTP submission", nil)
	JMAP       = declare("JMAP", nil)
	SendAPI    = declare("Send API", nil)
	Sendmail   = declare("sendmail", nil)
	Calendar   = declare("Calendar scheduling", nil)
	Fetch      = declare("Fetching", map[Stage]string{
		Normalize: "The provider has delivered it, so only its line endings are changed.",
		Authorize: "The recipient asked for it, and it has no sender to limit."})
	List = declare("Mailing list", map[Stage]string{
		Filter: "The post was filtered when it arrived. Rules about a member apply when that member is authorised."})
	Forward      = declare("Sieve redirect", nil)
	AutoReply    = declare("Sieve vacation and notify", map[Stage]string{Normalize: composed})
	Probe        = declare("Drill probe", map[Stage]string{Authorize: probe, Filter: probe})
	Notification = declare("Notification", systemSkips)
	Bounce       = declare("Bounce", systemSkips)
	Report       = declare("DMARC and TLS report", systemSkips)
)

const (
	composed = "The composer writes valid mail."
	system   = "The site is the author, and a limit, a rule or a failed scanner must not hide a failure or a warning."
	probe    = "It measures failover, and reaches only the drill's hidden account."
)

var systemSkips = map[Stage]string{Normalize: composed, Authorize: system, Filter: system}

func declare(name string, skips map[Stage]string) *Source {
	s := &Source{name, skips}
	Sources = append(Sources, s)
	return s
}
