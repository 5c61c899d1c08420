package score

import (
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/internal/lookalike"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter/bayes"
)

// The features in this file describe who sent a message and how it was built. Their hashes are
// stored as training data: a feature whose name or value changes starts untrained.

// emit takes one feature.
type emit func(name, value string)

// maxFieldWords bounds the features from one header field.
const maxFieldWords = 20

// headerTokens returns the hashes of the header features, each once.
func (s *Sample) headerTokens() []uint32 {
	tokens := make([]uint32, 0, bayes.MaxHeaderTokens)
	s.headerFeatures(func(name, value string) {
		if len(tokens) < bayes.MaxHeaderTokens {
			tokens = append(tokens, bayes.Token(name, value))
		}
	})
	slices.Sort(tokens)
	return slices.Compact(tokens)
}

func (s *Sample) headerFeatures(add emit) {
	s.senderFeatures(add)
	s.alignmentFeatures(add)
	s.subjectFeatures(add)
	s.layoutFeatures(add)
	s.softwareFeatures(add)
	s.fieldOrderFeatures(add)
}

func (s *Sample) senderFeatures(add emit) {
	add("sender domain", s.from.Domain)
	add("sender top-level domain", s.from.Domain[strings.LastIndexByte(s.from.Domain, '.')+1:])
	add("sender local part", strings.ToLower(s.from.Local))
	add("form of the sender's local part", formOf(s.from.Local))
	add("form of the sender's name", formOf(s.fromName))
	for _, word := range first(wordsOf(s.from.Local+" "+s.from.Domain+" "+s.fromName), maxFieldWords) {
		add("word in From", word)
	}
	add("digits in From", yesNo(hasDigit(s.from.Local+s.from.Domain)))
}

// alignmentFeatures tell whether the parts of the message name the same sender. An organisation
// that sends under its own name links to its own domain; most spam does not.
func (s *Sample) alignmentFeatures(add emit) {
	domain := lookalike.Registered(s.from.Domain)
	brand, _, _ := strings.Cut(domain, ".")
	isOwn := func(host string) bool { return host == domain || strings.HasSuffix(host, "."+domain) }
	_, idHost, _ := strings.Cut(strings.ToLower(strings.Trim(s.header.Get("Message-ID"), "<> ")), "@")
	nameWords := slices.DeleteFunc(wordsOf(s.fromName), func(w string) bool { return len(w) < 3 })
	inName := strings.Contains(strings.Join(wordsOf(s.fromName+" "+s.subject), ""), brand)

	linked := slices.ContainsFunc(s.links, func(l link) bool { return isOwn(l.host) })
	named, inID := inName || strings.Contains(strings.Join(s.words, ""), brand), isOwn(idHost)
	add("has links, links to the sender's domain", yesNo(len(s.links) > 0, linked))
	add("text names the sender's domain", yesNo(named))
	add("Message-ID has the sender's domain", yesNo(inID))
	add("sender's domain in links, text, Message-ID", yesNo(linked, named, inID))
	add("places that have the sender's domain", strconv.Itoa(strings.Count(yesNo(linked, named, inID), "yes")))
	add("links to the sender's domain, digits in From", yesNo(linked, hasDigit(s.from.Local+s.from.Domain)))
	add("name or subject has the sender's domain", yesNo(inName))

	address, replyTo := strings.ToLower(s.from.Local+"@"+s.from.Domain), strings.ToLower(s.header.Get("Reply-To"))
	add("has Reply-To, in the sender's domain", yesNo(replyTo != "", strings.Contains(replyTo, domain)))
	add("address has the sender's name", yesNo(slices.ContainsFunc(nameWords, func(w string) bool { return strings.Contains(address, w) })))
	add("text has the sender's name", yesNo(slices.ContainsFunc(first(nameWords, 4), func(w string) bool { return slices.Contains(s.words, w) })))
}

func (s *Sample) subjectFeatures(add emit) {
	for _, word := range first(wordsOf(s.subject), maxFieldWords) {
		add("word in the subject", word)
	}
	for _, word := range first(strings.Fields(s.subject), maxFieldWords) {
		form := formOf(word)
		add("form of a word in the subject", clip(form, 6))
		for _, r := range form {
			if r < unicode.MaxASCII && r != 'a' && r != 'A' && r != '0' {
				add("symbol in the subject", string(r))
			}
		}
	}
	add("padded subject", yesNo(strings.Contains(s.subject, "   ")))
}

func (s *Sample) layoutFeatures(add emit) {
	capitals := 0
	for i := range len(s.text) {
		if s.text[i]-'A' < 26 {
			capitals++
		}
	}
	add("length of the text", magnitude(len(s.text)))
	add("share of capitals", magnitude(40*capitals/(len(s.text)+1)))
	add("share of exclamation marks", magnitude(1000*strings.Count(s.text, "!")/(len(s.text)+1)))
	add("number of link hosts", magnitude(len(s.links)))
	add("has an image", yesNo(s.hasImage))
	add("number of recipients", magnitude(strings.Count(s.header.Get("To"), "@")+strings.Count(s.header.Get("Cc"), "@")))
	add("from a mailing list, has List-Unsubscribe", yesNo(s.header.Get("List-Id")+s.header.Get("List-Post") != "", s.header.Get("List-Unsubscribe") != ""))
}

// softwareFeatures identify the program that wrote the message.
func (s *Sample) softwareFeatures(add emit) {
	id, _, _ := strings.Cut(s.header.Get("Message-ID"), "@")
	add("form of the Message-ID", clip(formOf(id), 12))
	date := s.header.Get("Date")
	add("form of the date", formOf(date))
	if at := strings.LastIndexAny(date, "+-"); at >= 0 {
		add("time zone", clip(date[at:], len("+0700")))
	}
	mediaType, parameters := mime.ParseValue(s.header.Get("Content-Type"))
	add("Content-Type", mediaType)
	for _, p := range parameters[:min(len(parameters), 4)] {
		if p.Name == "boundary" {
			add("form of the MIME boundary", formOf(p.Value))
		} else if p.Name == "charset" {
			add("character set", strings.ToLower(p.Value))
		}
	}
	for _, field := range [...]string{"X-Mailer", "User-Agent", "Content-Transfer-Encoding", "X-Priority", "Precedence"} {
		words := strings.Fields(strings.ToLower(clip(s.header.Get(field), maxLineBytes)))
		if len(words) == 0 {
			add("missing field", field)
		}
		for _, word := range first(words, maxFieldWords/2) {
			add(field, word)
		}
	}
}

// senderFields are the fields that mail clients write. The fields that servers add are left out,
// because they differ between a message that arrives and one that was delivered or migrated.
var senderFields = strings.Fields(`From To Cc Subject Date Message-ID Reply-To MIME-Version Content-Type Content-Transfer-Encoding
	Content-Disposition X-Mailer User-Agent X-Priority X-MSMail-Priority X-MimeOLE Importance In-Reply-To References Organization Thread-Index`)

func (s *Sample) fieldOrderFeatures(add emit) {
	previous := "start"
	for _, f := range s.header {
		if i := slices.IndexFunc(senderFields, func(name string) bool { return len(name) == len(f.Name) && strings.EqualFold(name, f.Name) }); i >= 0 {
			add("field", f.Name)
			add("field order", previous+", "+senderFields[i])
			previous = senderFields[i]
		}
	}
}

// formOf replaces each run of capitals by A, of other letters by a, and of digits by 0.
func formOf(text string) string {
	form, last := make([]byte, 0, 32), rune(0)
	for _, r := range clip(text, maxLineBytes) {
		switch {
		case unicode.IsMark(r):
			continue
		case unicode.IsUpper(r):
			r = 'A'
		case unicode.IsLetter(r):
			r = 'a'
		case unicode.IsDigit(r):
			r = '0'
		case r > unicode.MaxASCII || r < ' ':
			r = '?'
		}
		if r != last {
			form, last = append(form, byte(r)), r
		}
	}
	return string(form)
}

func hasDigit(s string) bool { return strings.ContainsAny(s, "0123456789") }

func first(words []string, n int) []string { return words[:min(len(words), n)] }

// magnitude returns the greatest power of two up to n, or 0.
func magnitude(n int) string { return strconv.Itoa(1 << bits.Len(uint(n)) >> 1) }

func yesNo(answers ...bool) string {
	text := ""
	for _, yes := range answers {
		if yes {
			text += ", yes"
		} else {
			text += ", no"
		}
	}
	return text[len(", "):]
}
