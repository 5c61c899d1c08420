package folders

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// A Zimbra export has a file for each item, and beside it a JSON file with the item's properties.
const zimbraMeta = ".meta"

var (
	zimbraName = lazy.Regexp(`^\d{10}(-.*)?\.eml$`)
	// Zimbra starts a new directory after every 500 items: Inbox, Inbox!1, Inbox!2.
	zimbraChunk = lazy.Regexp(`![1-9]\d*$`)
)

func isZimbraDirectory(files listing) bool {
	return slices.ContainsFunc(files, func(e *entry) bool {
		return strings.HasSuffix(e.name, ".eml"+zimbraMeta) || zimbraName().MatchString(e.name)
	})
}

// zimbraChild ignores the directory's number. It can differ between two exports of a message.
func (f folder) zimbraChild(dir string) folder {
	out := f.child(zimbraChunk().ReplaceAllString(dir, ""))
	if former := f.child(dir).key; former != out.key {
		out.former = former
	}
	return out
}

// zimbraItem is the contents of a .meta file.
type zimbraItem struct {
	Type     int   `json:"type"`
	Date     int64 `json:"date"` // in seconds or milliseconds
	Unread   int   `json:"unread"`
	Flags    any   `json:"flags"` // a bit mask, or letters
	FlagStr  string
	TagNames string
	TagStr   string
}

// Types of item.
const (
	zimbraFolder       = 1
	zimbraSearch       = 2
	zimbraTag          = 3
	zimbraConversation = 4
	zimbraMessage      = 5
	zimbraMountpoint   = 13
)

func readZimbraItem(meta *entry) (item zimbraItem, err error) {
	raw, err := readIndex(meta)
	if err != nil {
		return item, err
	}
	if text, err := textfile.Decode(raw); err == nil {
		raw = text
	}
	return item, json.Unmarshal(raw, &item)
}

// zimbraFile handles a .meta file, or an item that is not mail. It returns false for other files.
func (w *walker) zimbraFile(e *entry, siblings listing) bool {
	name, isMeta := strings.CutSuffix(e.name, zimbraMeta)
	if !isMeta {
		meta := siblings.find(e.name + zimbraMeta)
		if meta == nil || hasMessageExtension(e.name) {
			return false
		}
		item, err := readZimbraItem(meta)
		if err != nil || item.Type == zimbraMessage || item.Type == 0 {
			return false
		}
		w.notMail(e)
		return true
	}
	if siblings.find(name) != nil {
		return true
	}
	item, err := readZimbraItem(e)
	switch {
	case err != nil:
		return false
	case item.Type == zimbraMessage:
		w.refuse(e, "the export has this message's properties, but not the message; export the account again")
	case !slices.Contains([]int{zimbraFolder, zimbraSearch, zimbraTag, zimbraConversation, zimbraMountpoint}, item.Type):
		w.notMail(e)
	}
	return true
}

// zimbraFlags lists the letter and the bit of each flag.
var zimbraFlags = []struct {
	letter rune
	bit    int64
	flag   store.Flags
}{{'r', 1 << 2, store.FlagAnswered}, {'w', 1 << 3, 0}, {'f', 1 << 5, store.FlagFlagged}, {'d', 1 << 6, store.FlagDraft}, {'x', 1 << 7, store.FlagDeleted}}

func readZimbraRecord(meta *entry) (*record, error) {
	item, err := readZimbraItem(meta)
	if err != nil {
		return nil, err
	}
	letters, _ := item.Flags.(string)
	bits, _ := item.Flags.(float64)
	letters += item.FlagStr
	r := &record{date: time.Unix(item.Date, 0)}
	if item.Date > 1e11 {
		r.date = time.UnixMilli(item.Date)
	}
	if item.Unread == 0 && !strings.ContainsRune(letters, 'u') {
		r.flags = store.FlagSeen
	}
	for _, f := range zimbraFlags {
		if !strings.ContainsRune(letters, f.letter) && int64(bits)&f.bit == 0 {
			continue
		}
		if r.flags |= f.flag; f.letter == 'w' {
			r.keywords = append(r.keywords, forwarded)
		}
	}
	if !strings.HasPrefix(item.TagStr, ":") { // it lists tag numbers, not names
		item.TagStr = ""
	}
	r.keywords = append(r.keywords, zimbraTags(cmp.Or(item.TagNames, item.TagStr))...)
	return r, nil
}

var (
	zimbraTagName = lazy.Regexp(`(?s)(\\.|[^:\\])+`)
	zimbraEscape  = lazy.Regexp(`(?s)\\(.)`)
)

// zimbraTags splits a list at the colons that do not follow a backslash.
func zimbraTags(list string) (tags []string) {
	for _, tag := range zimbraTagName().FindAllString(list, -1) {
		tags = append(tags, zimbraEscape().ReplaceAllString(tag, "$1"))
	}
	return tags
}
