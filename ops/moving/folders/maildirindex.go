package folders

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/uidl"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// maildirIndex is what Dovecot and Courier record about the messages of a Maildir.
type maildirIndex struct {
	uids     map[string]uint32   // by base name; nil without a server's list
	letters  [26]string          // Dovecot's keywords, from "a" to "z"
	keywords map[string][]string // Courier's, by base name
	pop3     *uidl.Maildir
}

func (t *Tree) readMaildirIndex(b *box, dir listing) (index maildirIndex) {
	read := func(e *entry) []byte {
		raw, err := readIndex(e)
		if err != nil {
			t.flagsLost(e, err)
		}
		if text, err := textfile.Decode(raw); err == nil && raw != nil {
			return text
		}
		return raw
	}
	dovecot := read(dir.find("dovecot-uidlist"))
	if dovecot != nil {
		index.uids = parseUIDs(string(dovecot))
	} else if courier := read(dir.find("courierimapuiddb")); courier != nil {
		index.uids = parseUIDs(string(courier))
	}
	index.letters = parseLetters(string(read(dir.find("dovecot-keywords"))))
	index.keywords = parseCourierKeywords(string(read(dir.subdir("courierimapkeywords").find(":list"))))
	if b.name == inbox {
		// Without the ids, keepUIDLs warns about the consequence.
		index.pop3, _ = uidl.ParseMaildir(read(dir.find("courierpop3dsizelist")), dovecot)
	}
	return index
}

// apply gives a message its flags, keywords and POP3 unique-id.
func (x *maildirIndex) apply(f maildirFile, m *found) {
	for _, c := range f.info {
		m.Flags |= maildirFlags[c]
		keyword := ""
		switch {
		case c == 'P':
			keyword = forwarded
		case c >= 'a' && c <= 'z':
			keyword = x.letters[c-'a']
		}
		if keyword != "" && !slices.Contains(m.Keywords, keyword) {
			m.Keywords = append(m.Keywords, keyword)
		}
	}
	m.Keywords = append(m.Keywords, x.keywords[f.base]...)
	m.UIDL = cmp.Or(x.pop3.Of(f.name), m.UIDL)
}

// parseUIDs reads Dovecot's or Courier's list: a header line, then a UID and a file on each line.
func parseUIDs(text string) map[string]uint32 {
	out := map[string]uint32{}
	_, text, _ = strings.Cut(text, "\n")
	for line := range strings.Lines(text) {
		uid, file, _ := strings.Cut(strings.TrimRight(line, "\r\n"), " ")
		if _, name, ok := strings.Cut(" "+file, " :"); ok {
			file = name
		}
		if n, err := strconv.ParseUint(uid, 10, 32); err == nil {
			out[baseOf(file)] = uint32(n)
		}
	}
	return out
}

// parseLetters reads dovecot-keywords, which has a number and a keyword on each line.
func parseLetters(text string) (letters [26]string) {
	for line := range strings.Lines(text) {
		number, keyword, _ := strings.Cut(strings.TrimSpace(line), " ")
		if n, err := strconv.Atoi(number); err == nil && n >= 0 && n < len(letters) {
			letters[n] = keyword
		}
	}
	return letters
}

// parseCourierKeywords reads the keywords, a blank line, and for each file its keywords' numbers.
func parseCourierKeywords(text string) map[string][]string {
	names, files, _ := strings.Cut(text, "\n\n")
	keywords := strings.Split(strings.TrimRight(names, "\n"), "\n")
	out := map[string][]string{}
	for line := range strings.Lines(files) {
		file, numbers, _ := lastCut(strings.TrimRight(line, "\n"), ":")
		for _, n := range strings.Fields(numbers) {
			if i, err := strconv.Atoi(n); err == nil && i >= 0 && i < len(keywords) {
				out[baseOf(file)] = append(out[baseOf(file)], keywords[i])
			}
		}
	}
	return out
}

// readSubscriptions returns the subscribed folders without an "INBOX/" prefix.
func readSubscriptions(dir listing) map[string]bool {
	names := map[string]bool{}
	for _, file := range []string{"subscriptions", "courierimapsubscribed"} {
		raw, _ := readIndex(dir.find(file)) // without a list, all folders are subscribed
		for line := range strings.Lines(string(raw)) {
			line = strings.TrimRight(line, "\r\n")
			if line == "" || strings.HasPrefix(line, "V\t") {
				continue
			}
			line = strings.ReplaceAll(line, "\t", "/") // the separator in Dovecot's version 2
			for _, name := range []string{line, strings.ReplaceAll(line, ".", "/")} {
				levels := strings.Split(name, "/")
				for i, l := range levels {
					levels[i] = moving.CleanLevel(decodeName(l))
				}
				names[strings.TrimPrefix(strings.Join(levels, "/"), inbox+"/")] = true
			}
		}
	}
	return names
}

// applySubscriptions unsubscribes the folders that the server's list does not have.
func (w *walker) applySubscriptions() {
	for _, b := range w.boxes {
		b.subscribed = len(w.subscribed) == 0 || b.name == inbox || w.subscribed[strings.TrimPrefix(b.name, inbox+"/")]
	}
}
