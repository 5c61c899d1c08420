package lists

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

var (
	// incidental matches what says nothing about the cause: mail addresses, and the remote server as
	// Postfix, Exim, qmail and Exchange introduce it.
	incidental = lazy.Regexp(`[^\s<>]+@[^\s<>]+|host \S+? ?\[[^]]+\]( said:|:| smtp error)|\S+ does not like recipient|giving up on \S+|remote server at \S+ \(\S+\)`)
	// senderFault matches block lists, and other complaints about the sending server.
	senderFault = lazy.Regexp(`(block|black|deny|ban)[ -]?list|\b(dnsbl|surbl|uribl|psbl|[cdrspx]bl|rdns|ptr|spf|helo|ehlo)\b|reputation|reverse (dns|lookup|host)|` +
		`spamhaus|spamcop|sorbs|uceprotect|abuseat|abusix|barracudacentral|senderscore|csi\.cloudmark|blocked (using|- see)|\b(is|are) listed\b|` +
		`spamrats|mailspike|backscatterer|invaluement|\blisted (at|by|in|on) \S+\.\w|` +
		`\b(sending|sender'?s?|banned|dynamic) ip|sender (address )?(rejected|refused|blocked|denied|verif)`)
	yourServer  = lazy.Regexp(`\b(your|client|source) (ip|(mail ?)?server|network|host)|\bip\b`)
	refusalWord = lazy.Regexp(`blocked|banned|denied|refused|rejected|listed|spam|not (allowed|permitted|accept|authori|welcome)|(mail|messages?|connections?) from`)
	unknownUser = lazy.Regexp(`(unknown|invalid|no such|bad|unroute?able) (local )?(user|recipient|mailbox|address|account)|no mailbox|` +
		`(user|recipient|mailbox|address|account) (is )?(unknown|not ?found|disabled|inactive)|does(n't| not) (exist|have a)`)
	addressLike = lazy.Regexp(`\b\d+(\.\d+){3,}|[0-9a-f]{4}:[0-9a-f:]+[0-9a-f]|::1\b`)
)

// blamesSender reports whether a rejection is about this site and not about the recipient. Many
// servers check the client only at RCPT, and use the same codes as for an unknown user. Behind NAT or
// a relay we do not know our own IP address, so any address is taken for ours, unless the reply also
// says that the recipient is unknown.
func blamesSender(status, reply string) bool {
	reply = strings.ToLower(strings.Join(strings.Fields(reply), " "))
	if strings.Contains(reply, "client host") || strings.Contains(reply, "your host") { // before incidental takes it for the remote server
		return true
	}
	reply = incidental().ReplaceAllString(reply, " ")
	isIP := func(s string) bool { _, err := netip.ParseAddr(s); return err == nil }
	switch {
	case senderFault().MatchString(strings.ReplaceAll(reply, "not listed", "")):
		return true
	case unknownUser().MatchString(reply), strings.Contains(" "+status+" "+reply, " 5.1.1 ") && !refusalWord().MatchString(reply):
		return false
	}
	return yourServer().MatchString(reply) || slices.ContainsFunc(addressLike().FindAllString(reply, -1), isIP)
}

var (
	diagnosticField = lazy.Regexp(`(?im)^Diagnostic-Code:(.*(?:\n[ \t].*)*)`)
	// explanationEnd matches the start of the report's fields, or of the returned post.
	explanationEnd = lazy.Regexp(`(?im)^(Reporting-MTA|Return-Path|Received|DKIM-Signature|Subject|List-Id):`)
)

// diagnosis returns the reply that a bounce quotes, or else its text for people.
func diagnosis(bounce string) string {
	if field := diagnosticField().FindStringSubmatch(bounce); field != nil {
		return field[1]
	}
	_, body, _ := strings.Cut(bounce, "\r\n\r\n")
	return explanationEnd().Split(body, 2)[0]
}
