package frontend

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/protocol/pop3"
)

// dialect is the little that a front end knows of a protocol. In its texts "%s" is the host name.
type dialect struct {
	greeting    string // "": it tells what only the store node knows, and comes from there
	unavailable string
	busy        string
	denied      string
	rubbish     string // ends the connection
	unknown     func(tag string) string

	tagged    bool     // a command begins with a tag
	first     []string // the commands that a session may begin with
	opaque    []string // commands that are followed by something else than lines
	literals  bool     // so is a line that ends in "}"
	firstTime time.Duration
	lineBytes func(*gateway.Policy) int
}

func fixed(n int) func(*gateway.Policy) int { return func(*gateway.Policy) int { return n } }

var smtpDialect = &dialect{
	greeting: "220 %s ESMTP Service Ready", unavailable: "421 4.3.2 %s Service temporarily unavailable, try again later",
	busy: "421 4.7.0 %s Too many connections, try again later", denied: "554 5.7.1 %s Connections from your network are not allowed",
	rubbish: "421 4.7.0 %s Invalid SMTP command or line too long, closing connection", unknown: func(string) string { return "500 5.5.2 Command not recognised" },
	first:  []string{"EHLO", "HELO", "MAIL", "RCPT", "DATA", "BDAT", "RSET", "VRFY", "EXPN", "HELP", "NOOP", "QUIT", "STARTTLS", "AUTH"},
	opaque: []string{"DATA", "BDAT", "STARTTLS"}, firstTime: 5 * time.Minute, // RFC 5321 §4.5.3.2.7
	lineBytes: fixed(12288), // RFC 4954 §4
}

var pop3Dialect = &dialect{
	greeting: "+OK %s Quorumail POP3 ready", unavailable: "-ERR [SYS/TEMP] %s is temporarily unavailable, try again later",
	busy: "-ERR [SYS/TEMP] %s has too many connections, try again later", denied: "-ERR [SYS/PERM] Connections from your network to %s are not allowed",
	rubbish: "-ERR %s: invalid POP3 command or line too long", unknown: func(string) string { return "-ERR Log in first" },
	first: []string{"CAPA", "STLS", "USER", "PASS", "APOP", "AUTH", "UTF8", "LANG", "NOOP", "QUIT"}, opaque: []string{"STLS"},
	firstTime: time.Minute, lineBytes: fixed(pop3.MaxLineBytes),
}

// dialects are by the servers of gateway.Listeners.
var dialects = map[string]*dialect{
	"smtp": smtpDialect, "submission": smtpDialect, "submissions": smtpDialect,
	"imap": {
		greeting: "* OK %s Quorumail IMAP ready", unavailable: "* BYE [UNAVAILABLE] %s is temporarily unavailable, try again later",
		busy: "* BYE [UNAVAILABLE] %s has too many connections, try again later", denied: "* BYE Connections from your network to %s are not allowed",
		rubbish: "* BYE %s: invalid IMAP command or line too long", unknown: func(tag string) string { return tag + " BAD Log in first" },
		tagged: true, first: []string{"CAPABILITY", "NOOP", "LOGOUT", "ID", "STARTTLS", "LOGIN", "AUTHENTICATE"}, opaque: []string{"STARTTLS"}, literals: true,
		firstTime: time.Minute, lineBytes: func(p *gateway.Policy) int { return p.IMAPLineBytes },
	},
	"pop3": pop3Dialect,
	"managesieve": {
		unavailable: `BYE (TRYLATER) "%s is temporarily unavailable, try again later"`, busy: `BYE (TRYLATER) "%s has too many connections"`,
		denied: `BYE "Connections from your network to %s are not allowed"`, rubbish: `BYE "%s: invalid ManageSieve command or line too long"`,
		opaque: []string{"STARTTLS"}, literals: true, lineBytes: fixed(8 << 10),
	},
}

// command gives the first words of a line. The verb is in upper case; the tag is "*" where there is none that could be said again.
func (d *dialect) command(line []byte) (tag, verb string) {
	rest := bytes.TrimSpace(line)
	if tag = "*"; d.tagged {
		var word []byte
		if word, rest, _ = bytes.Cut(rest, []byte(" ")); len(word) > 0 && len(word) <= 64 && !bytes.ContainsFunc(word, func(r rune) bool { return r <= '+' || r > 'z' }) {
			tag = string(word)
		}
	}
	word, _, _ := bytes.Cut(rest[:min(len(rest), 16)], []byte(" "))
	return tag, strings.ToUpper(string(word))
}

// endsLines tells whether what follows a line may be something else than a line.
func (d *dialect) endsLines(line []byte) bool {
	_, verb := d.command(line)
	return slices.Contains(d.opaque, verb) || d.literals && bytes.HasSuffix(bytes.TrimSpace(line), []byte("}"))
}

// harmless tells whether what an IMAP client has sent changes nothing, however often it is acted on.
func harmless(sent []byte) bool {
	for line := range bytes.Lines(bytes.ToUpper(sent)) {
		words := strings.Fields(string(line))
		if len(words) == 1 && words[0] == "DONE" {
			continue
		}
		if len(words) > 2 && words[1] == "UID" {
			words = words[1:]
		}
		if len(words) < 2 || bytes.ContainsRune(line, '{') {
			return false
		}
		switch words[1] {
		case "CAPABILITY", "NOOP", "CHECK", "IDLE", "NAMESPACE", "LIST", "LSUB", "STATUS", "SELECT", "EXAMINE", "SEARCH", "SORT", "THREAD", "LOGOUT":
		case "FETCH": // RFC 9051 §6.4.5: without PEEK it sets \Seen
			items := strings.NewReplacer("RFC822.SIZE", "", "RFC822.HEADER", "").Replace(string(line))
			if strings.Contains(items, "BODY[") || strings.Contains(items, "BINARY[") || strings.Contains(items, "RFC822") {
				return false
			}
		default:
			return false
		}
	}
	return true
}
