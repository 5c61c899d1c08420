package takeout

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/store"
)

// Kind is the meaning of a label.
type Kind int

// The kinds of label. From Inbox to Category, they are in the order of the language table.
const (
	User Kind = iota
	Inbox
	Sent
	Drafts
	Spam
	Trash
	Archived
	Opened
	Unread
	Starred
	Important
	Chat
	Category
)

// KindOf returns the kind of the system label with an English name, such as "Inbox" or "Category".
func KindOf(name string) (Kind, bool) {
	if fold(name) == "category" {
		return Category, true
	}
	k := languages()[english].labels[fold(name)]
	return k, k != User
}

// isState reports whether Takeout adds the label on its own. Users hardly choose such a name, so
// it is good evidence for a language.
func (k Kind) isState() bool { return k == Opened || k == Unread }

// fold returns the form in which labels are compared.
func fold(label string) string {
	return strings.Join(strings.Fields(strings.ToLower(strings.ReplaceAll(norm.NFC.String(label), "’", "'"))), " ")
}

// Labels interprets the labels of one file.
type Labels struct {
	language *language
	given    map[string]Kind // by folded name
	problems []moving.Problem
}

// New determines the language of a file from the labels of all its messages. The labels in given
// have that meaning in any language.
func New(messages [][]string, given map[string]Kind) *Labels {
	l := &Labels{language: &languages()[english], given: map[string]Kind{}}
	for name, k := range given {
		l.given[fold(name)] = k
	}
	counts, several := map[string]int{}, false
	for _, labels := range messages {
		several = several || len(labels) > 1
		for _, label := range labels {
			counts[label]++
		}
	}
	l.detectLanguage(counts)
	l.review(counts, len(messages), several)
	l.reviewUnread(messages)
	return l
}

func (l *Labels) detectLanguage(counts map[string]int) {
	folded := map[string]int{}
	for label, n := range counts {
		folded[fold(label)] += n
	}
	best := 0
	for i := range languages() {
		score, evident := 0, false
		for label, n := range folded {
			switch k := languages()[i].labels[label]; {
			case k.isState():
				score, evident = score+4*n, true
			case k == Inbox || k == Sent:
				score, evident = score+2*n, true
			case k != User:
				score, evident = score+n, evident || k == Drafts || k == Trash || k == Archived
			}
		}
		if evident && score > best {
			l.language, best = &languages()[i], score
		}
	}
}

// Problems returns what is doubtful about the file's labels. The caller fills in Where.
func (l *Labels) Problems() []moving.Problem { return l.problems }

// review looks for signs that system labels were taken for folders, or the reverse.
func (l *Labels) review(counts map[string]int, messages int, several bool) {
	const enoughMessages = 10
	var own []string
	found := map[Kind]bool{}
	for _, label := range slices.Sorted(maps.Keys(counts)) {
		k := l.kind(label, l.language)
		if k == User && keyword(label) == "" {
			own = append(own, label)
		}
		if k != User && k != Spam && k != Chat { // many languages share these two
			found[k] = true
		}
		if _, certain := l.language.category(fold(label)); k == Category && !certain && l.given[fold(label)] == User && l.language != &languages()[english] {
			l.problems = append(l.problems, moving.Problem{Note: true, Reason: fmt.Sprintf(
				"the label %q is taken for one of Gmail's categories and gets no folder; to keep it, add --gmail-label %q", label, label+"=Folder")})
		}
	}
	slices.SortStableFunc(own, func(a, b string) int { return counts[b] - counts[a] })
	if len(own) == 0 {
		return
	}
	unknownLanguage := len(found) == 0 && several && len(own) > 1
	unknownOpened := l.language != &languages()[english] && !found[Opened] && messages >= enoughMessages && counts[own[0]] > messages/2
	if _, decided := l.given[fold(own[0])]; !decided && (unknownLanguage || unknownOpened) {
		l.problems = append(l.problems, moving.Problem{Doubtful: true, Reason: fmt.Sprintf(
			"some of Gmail's system labels were not recognized, so labels such as %q become folders; "+
				"give their English names with --gmail-label, as in --gmail-label NAME=Inbox", own[:min(len(own), 5)])})
	}
}

// reviewUnread names the labels that may be an unknown translation of Unread: no message has a
// known one, and they never occur together with Opened.
func (l *Labels) reviewUnread(messages [][]string) {
	if l.language == &languages()[english] {
		return
	}
	withOpened, anyOpened := map[string]bool{}, false // has all of the user's labels
	for _, labels := range messages {
		var own []string
		opened := false
		for _, label := range labels {
			switch l.kind(label, l.language) {
			case Unread:
				return
			case Opened:
				opened, anyOpened = true, true
			case User:
				own = append(own, label)
			}
		}
		for _, label := range own {
			withOpened[label] = withOpened[label] || opened
		}
	}
	suspects := slices.DeleteFunc(slices.Sorted(maps.Keys(withOpened)), func(label string) bool {
		_, decided := l.given[fold(label)]
		return withOpened[label] || decided || keyword(label) != ""
	})
	if anyOpened && len(suspects) > 0 {
		l.problems = append(l.problems, moving.Problem{Note: true, Reason: fmt.Sprintf(
			"no label was recognized as Unread, so all messages are marked as read; if one of %q means Unread, add --gmail-label NAME=Unread",
			suspects[:min(len(suspects), 5)])})
	}
}

func (l *Labels) kind(label string, in *language) Kind {
	name := fold(label)
	if k, ok := l.given[name]; ok {
		return k
	}
	// IMAP clients create labels such as "[Imap]/Sent", and getmail writes "\Sent".
	for _, prefix := range []string{"[imap]/", "[gmail]/", "[google mail]/", `\\`, `\`} {
		name = strings.TrimPrefix(name, prefix)
	}
	for _, lang := range []*language{in, &languages()[english]} {
		if k := lang.labels[name]; k != User {
			return k
		}
		if is, _ := lang.category(name); is {
			return Category
		}
	}
	return User
}

// languageOf returns the file's language, unless a message clearly has another one. That happens
// when the exports of several accounts were concatenated.
func (l *Labels) languageOf(labels []string) *language {
	var names []string
	for _, label := range labels {
		names = append(names, fold(label))
	}
	matches, state := l.language.evidence(names)
	if state {
		return l.language
	}
	best, most := l.language, matches
	for i := range languages() {
		if n, state := languages()[i].evidence(names); n > most && (state || matches == 0 && n > 1) {
			best, most = &languages()[i], n
		}
	}
	return best
}

// Message is what the labels say about a message.
type Message struct {
	Folders  []Folder // at least one
	Flags    store.Flags
	Keywords []string
}

// Folder is a destination of a message.
type Folder struct {
	Name, Use string
	Labels    []string // the labels that lead here
}

var uses = map[Kind]string{Sent: moving.UseSent, Drafts: moving.UseDrafts, Spam: moving.UseJunk, Trash: moving.UseTrash}

// Of interprets the labels of one message. A message without a folder goes to Archive.
func (l *Labels) Of(labels []string) Message {
	m := Message{Flags: store.FlagSeen}
	language := l.languageOf(labels)
	for _, label := range labels {
		switch k := l.kind(label, language); {
		case k == Unread:
			m.Flags &^= store.FlagSeen
		case k == Starred:
			m.Flags |= store.FlagFlagged
		case k == Inbox:
			m.add("INBOX", "", label)
		case uses[k] != "":
			if k == Drafts {
				m.Flags |= store.FlagDraft
			}
			m.add(moving.NameOf(uses[k]), uses[k], label)
		case k != User:
		case keyword(label) != "":
			m.Keywords = append(m.Keywords, keyword(label))
		case FolderName(label) != "":
			m.add(FolderName(label), "", label)
		}
	}
	// A deleted message keeps its other labels, but Gmail shows it only in Trash. The same goes for spam.
	if i := slices.IndexFunc(m.Folders, func(f Folder) bool { return f.Use == moving.UseTrash || f.Use == moving.UseJunk }); i >= 0 {
		m.Folders = m.Folders[i : i+1]
	}
	if len(m.Folders) == 0 {
		m.Folders = []Folder{{moving.NameOf(moving.UseArchive), moving.UseArchive, labels}}
	}
	return m
}

func (m *Message) add(name, use, label string) {
	for i, f := range m.Folders {
		if f.Name == name {
			m.Folders[i].Labels = append(f.Labels, label)
			return
		}
	}
	m.Folders = append(m.Folders, Folder{name, use, []string{label}})
}

// keyword returns the IMAP keyword that a label such as "IMAP_$Forwarded" stands for, or "".
func keyword(label string) string {
	k, ok := strings.CutPrefix(label, "IMAP_")
	if !ok || strings.ContainsFunc(k, func(r rune) bool { return r <= ' ' || r > '~' || r == '/' }) {
		return ""
	}
	return k
}

// FolderName returns the folder for a user's label. Gmail nests labels with "/".
func FolderName(label string) string {
	var levels []string
	for level := range strings.SplitSeq(label, "/") {
		if level = moving.CleanLevel(level); level != "" {
			levels = append(levels, level)
		}
	}
	return strings.Join(levels, "/")
}

// IsView reports whether a name means Starred or Important in some language.
func IsView(name string) bool {
	name = fold(name)
	return slices.ContainsFunc(languages(), func(l language) bool { return l.labels[name] == Starred || l.labels[name] == Important })
}
