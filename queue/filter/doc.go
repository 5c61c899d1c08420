// Package filter decides what becomes of a message before it is delivered or sent on: accept it, mark it, file it in Junk, put it off, hold it,
// quarantine it or refuse it.
//
// It has the seam behind which any check can stand (Checker, Chain, Beside, Guard), and two checks: the rules of the operator (RuleSet) and
// Attachments. The others are the packages below it.
//
// # Data flow
//
//	envelope, direction ─┐                              ┌─► Checker ───────────────────────────┐
//	                     ├─► Message ─► RuleSet ─► Beside                                      ├─► Verdict: the strongest action, all changes
//	content, on request ─┘                              └─► Guard ─► Program, at each Endpoint ┘
//
// A Guard answers for a program that is away, as its Absence says. Only that program's own failure is an absence: a message that cannot be read, a
// panic and the end of the caller's time leave the message undecided. A rule that allows a message ends the Chain; Allowed then asks what no rule overrules.
//
// A check before the 250 has a budget of time, the deadline of its context. When it ends without a verdict, the error says so, and the
// message rests in the queue until it has been checked again. Content is opened only when a check needs it (NeedsContent): without such
// checks nothing is spooled. Nothing here is durable and nothing is changed in the message: a Verdict says what is to be.
//
// A Verdict is about the whole message. Rules about one recipient among many are best asked at RCPT, with that recipient alone and with
// RuleSet.Envelope, so that one forbidden recipient does not take the message away from the others.
//
// # Rules
//
// A Rule has one or more conditions, each with a field to look at and a pattern, and an action. It matches when all its conditions hold, each of them
// anywhere in the message. The first rule of the list that allows the message ends the look: rules behind it
// do not count. Of those that matched before it the strongest action wins. The order otherwise changes nothing.
//
// An AllowAttachments rule also exempts the message from Attachments. It matches only if
// Message.Authenticate proves the sender, and otherwise leaves a note.
//
// Patterns of addresses (sender, recipient, from) are compared as smtp.Address compares: case, composition and A-labels do not matter.
//
//	an@example.org     that address
//	example.org        any address of that domain, also written @example.org
//	*.example.org      any address of its sub-domains at any depth, not of the domain itself
//	news*@example.org  * is any run of characters, ? is one character; before and after the @
//	<>                 the null sender
//	*                  any address but the null sender
//
// An address at an alias domain is compared both as it is written and at its primary domain (RuleSet.WithAliasDomains).
//
// Keywords (subject, header, body, attachment) are looked for in decoded text: encoded-words, transfer encodings, character sets and HTML
// undone, case folded as in searches (mime.FoldCase), characters that nobody sees left out, and any white space equal to one
// blank. So "Tiền thưởng" is found in "TIỀN THƯỞNG" and across a line break. Of HTML it is what a reader sees: neither the addresses behind links
// nor comments. Letters of other scripts that look alike are other letters.
//
//	hoa don            whole words; typed without diacritics, they match whatever diacritics the text has: "Hóa đơn"
//	hóa đơn            typed with some, a word matches the same diacritics, or none: "Hoá Đơn", "hoa don", not "hòa đơn"
//	"hóa đơn"          in quotes, it matches these diacritics alone, on all its words: "Hóa đơn", not "hoa don"
//	tiền * thưởng      * is any run of at most MaxGap characters within one text
//	trúng*             words that begin so; *thưởng those that end so; *thưởn* is found anywhere, also within a word
//	100\*              a backslash takes the meaning of a star, a quote or a backslash away
//
// Words are runs of letters, or of digits: "invoice" is found in "invoice2026.pdf" and not in "invoices". Scripts that put no blanks between words have no such
// bounds. Where Vietnamese put a tone in two ways (hoá, hóa), both are the same. Đ is a letter of its own: "đen" does not match "den", but
// "màu đen" does match "mau den", for there the text has no diacritics at all. Quotes around words without diacritics change nothing.
//
// A Legacy rule keeps the meaning that it had in the first release. Its keywords ignore all diacritics and are also found inside
// words. Quotes ask for whole words, which are runs of letters and digits together. It does not look at the names in archives.
//
// The texts are: each field of the message's own header (header, subject), each text part (body), each suggested file name and each name of a file in
// an attached archive (attachment; see package archive), also inside winmail.dat and opaque-signed S/MIME (mime.Unwrap).
// What is looked at is bounded: see the Max constants. What is beyond them is not looked at, which
// an Explanation tells.
//
// # Matching
//
// All keywords are compiled into one automaton (Aho-Corasick), through which each text passes once, in pieces, whatever the number of rules.
// It finds them without diacritics; where one is found, those of the text are compared. A message with rules about its body is read twice: once for its
// structure, once for its texts; and once more for archives, if rules are about attachments and it has some. Memory is bounded by the Max constants of
// this package and of mime.
//
// Goroutines: Beside starts one for each check but the last, and waits for them. Every Checker may be used by any number of them.
package filter
