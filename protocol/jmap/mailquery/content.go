package mailquery

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/textindex"
)

// maxTerms bounds the words and phrases of one filter: each is a search of its own.
const maxTerms = 64

// onContent makes the test for a condition on what a message says; nil for another name.
func (q *Query) onContent(ctx context.Context, name string, raw json.RawMessage) (test, error) {
	switch name {
	case "hasAttachment":
		want, err := Value[bool](name, raw)
		return q.onMessage(ctx, func(ctx context.Context, m *Message) (bool, error) {
			has, err := m.hasAttachment(ctx)
			return has == want, err
		}), err
	case "header":
		words, err := Value[[]string](name, raw)
		if err != nil || len(words) == 0 || len(words) > 2 || words[0] == "" {
			return nil, jmap.InvalidArguments(`condition "header" must be a list of a field name and an optional text`)
		}
		return q.inField(ctx, strings.ToLower(words[0]), mime.NewPattern(strings.Join(words[1:], ""))), nil
	case "text", "body", "from", "to", "cc", "bcc", "subject", "attachmentName":
		text, err := Value[string](name, raw)
		var tests []test
		for _, p := range terms(text) {
			if q.terms++; q.terms > maxTerms {
				return nil, jmap.Fail("unsupportedFilter", "a search can have at most %d words", maxTerms)
			}
			tests = append(tests, q.onText(ctx, name, p))
		}
		return all(tests...), err
	}
	return nil, nil
}

func (q *Query) onText(ctx context.Context, where string, p *mime.Pattern) test {
	switch where {
	case "body":
		return some(q.inBody(ctx, p), q.inAttachments(ctx, p))
	case "attachmentName":
		return q.indexed(ctx, textindex.Query{Pattern: p, Headers: true}, q.inFileName(ctx, p), q.inFileName(ctx, p))
	case "text":
		return q.anywhere(ctx, p)
	}
	if where != "subject" && p.Anchor() == mime.WholeWords && wholeAddress().MatchString(p.Plain()) {
		return all(q.inField(ctx, where, p), q.hasAddress(ctx, where, p.Plain()))
	}
	return q.inField(ctx, where, p)
}

var wholeAddress = lazy.Regexp(`^[^\s@<>]+@[^\s@<>]+\.[^\s@<>]+$`)

// hasAddress tells an@example.org from tran.an@example.org, and from a display name.
func (q *Query) hasAddress(ctx context.Context, field, folded string) test {
	return q.onMessage(ctx, func(ctx context.Context, m *Message) (bool, error) {
		values, err := m.fieldValues(ctx, field)
		return slices.ContainsFunc(mime.ParseAddressList(strings.Join(values, ",")), func(a mime.Address) bool {
			return mime.FoldText(a.Mailbox+"@"+a.Host) == folded
		}), err
	})
}

// anywhere looks at what people see of a message. IMAP's TEXT looks at all header fields, whose signatures have almost every short word in them; but
// it rules most messages out with one look into the index.
func (q *Query) anywhere(ctx context.Context, p *mime.Pattern) test {
	var places []test
	for _, field := range []string{"subject", "from", "to", "cc", "bcc"} {
		places = append(places, q.inField(ctx, field, p))
	}
	somewhere := some(append(places, q.inBody(ctx, p), q.inAttachments(ctx, p), q.inFileName(ctx, p))...)
	return q.indexed(ctx, textindex.Query{Pattern: p, Headers: true, Attachments: true}, somewhere, somewhere)
}

func (q *Query) inFileName(ctx context.Context, p *mime.Pattern) test {
	return q.onMessage(ctx, func(ctx context.Context, m *Message) (bool, error) { return m.hasFileName(ctx, p) })
}

func (q *Query) inField(ctx context.Context, name string, p *mime.Pattern) test {
	t := q.onMessage(ctx, func(ctx context.Context, m *Message) (bool, error) {
		values, err := m.fieldValues(ctx, name)
		return slices.ContainsFunc(values, func(v string) bool { return p.Empty() || slices.ContainsFunc(mime.SearchedValues(name, v), p.In) }), err
	})
	return q.indexed(ctx, textindex.Query{Pattern: p, Field: name}, all(), t)
}

func (q *Query) inBody(ctx context.Context, p *mime.Pattern) test {
	searcher := mime.NewSearcher(p, false)
	return q.indexed(ctx, textindex.Query{Pattern: p}, all(), q.onMessage(ctx, func(ctx context.Context, m *Message) (bool, error) {
		structure, raw, err := m.parts(ctx)
		if err != nil {
			return false, err
		}
		return searcher.Find(structure, raw)
	}))
}

func (q *Query) onMessage(ctx context.Context, f func(context.Context, *Message) (bool, error)) test {
	return func(e mailindex.Email) bool { return read(ctx, q, e.ID(), f) }
}

// readWithoutIndex is how many messages are read before the index of texts is asked: that takes
// about as long. A body that is not on this node is never fetched before the index was asked.
const readWithoutIndex = 64

// indexed is askingIndex after the first few messages.
func (q *Query) indexed(ctx context.Context, what textindex.Query, confirm, otherwise test) test {
	if q.searcher.Texts == nil {
		return otherwise
	}
	tried, asking := 0, q.askingIndex(ctx, what, confirm, otherwise)
	return func(e mailindex.Email) bool {
		if tried++; tried <= readWithoutIndex {
			var matches bool
			if q.withLocalBodies(func() { matches = otherwise(e) }) {
				return matches
			}
		}
		return asking(e)
	}
}

// askingIndex lets the index of texts decide where it knows the message, and another test elsewhere.
// A message that the index finds must also pass confirm.
func (q *Query) askingIndex(ctx context.Context, what textindex.Query, confirm, otherwise test) test {
	of := map[store.MailboxID]*textindex.Found{}
	return func(e mailindex.Email) bool {
		found, uid := of[e[0].Mailbox], e[0].UID
		if found == nil {
			found = &textindex.Found{}
			if known, err := q.searcher.Texts.Find(ctx, q.account.Owner, e[0].Mailbox, what); err == nil { // else the messages are read
				*found = known
			}
			of[e[0].Mailbox] = found
		}
		if _, may := slices.BinarySearch(found.May, uid); may || uid >= found.Below {
			return otherwise(e)
		}
		_, has := slices.BinarySearch(found.Has, uid)
		return has && confirm(e)
	}
}
