package textindex

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
)

// Query says what is looked for.
type Query struct {
	Pattern *mime.Pattern
	Headers bool   // in the body and all headers (TEXT), else in the body alone (BODY)
	Field   string // in that header field alone
	// Attachments looks at the text of attached documents: alone, or with Headers in addition to TEXT.
	Attachments bool
}

// Found is what the index knows of the messages of a mailbox. What is in neither list does not match.
type Found struct {
	Below store.UID   // it knows the messages with smaller UIDs
	Has   []store.UID // they match, ascending
	May   []store.UID // they have to be read, ascending
}

// Find looks for the messages of a mailbox that match. Some of them may have been expunged.
func (x *Index) Find(ctx context.Context, account store.AccountID, mailbox store.MailboxID, q Query) (found Found, err error) {
	err = x.read(func(r kv.Reader) (err error) {
		found, err = x.find(ctx, r, boxKey(account, mailbox), q)
		if err != nil && ctx.Err() == nil {
			x.failed(err)
		}
		return err
	})
	return found, err
}

func (x *Index) find(ctx context.Context, s kv.Reader, box []byte, q Query) (Found, error) {
	m, err := readMeta(s, box)
	if err != nil || m.below == 0 {
		return Found{}, err
	}
	found := Found{Below: m.below}
	l := newLookup(q)
	err = x.eachSection(s, box, sectionMessages, func(first store.UID, raw []byte) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		list, err := readMessages(raw)
		if err != nil {
			return err
		}
		match, exact, err := l.look(len(list.uids), func(sec section) ([]byte, error) {
			raw, err := x.section(s, blockKey(box, sec, first), l.buf[:0])
			l.buf = raw
			return raw, err
		})
		if err != nil {
			return fmt.Errorf("block %d: %w", first, err)
		}
		for i, uid := range list.uids {
			switch {
			case list.open.has(i) || match.has(i) && !exact.has(i):
				found.May = append(found.May, uid)
			case match.has(i):
				found.Has = append(found.Has, uid)
			}
		}
		return nil
	})
	return found, err
}

// lookup is a query made ready.
type lookup struct {
	Query
	field int      // of indexedFields, or -1
	plain [][]byte // each must be in a word without its accents; zero bytes are the word's ends
	words [][][]byte
	exact bool   // a message where these are matches
	buf   []byte // for one section at a time
}

func newLookup(q Query) *lookup {
	l := &lookup{Query: q, field: slices.Index(indexedFields[:], strings.ToLower(q.Field))}
	p := q.Pattern
	l.plain, l.exact = wordsOf(p.Plain())
	accented, alone := p.Accented()
	for _, forms := range accented {
		var texts [][]byte
		for _, f := range forms {
			text, whole := cutLetters([]byte(f))
			l.exact = l.exact && whole
			texts = append(texts, text)
		}
		l.words = append(l.words, texts)
	}
	l.exact = l.exact && (len(accented) == 0 || alone)
	if q.Field != "" { // the words may be those of another field
		l.exact = false
		if p.Empty() {
			l.plain, _ = wordsOf(mime.FoldText(q.Field) + ":")
		}
	}
	return l
}

// wordsOf cuts a text where the index cuts those of messages. whole says that there was nothing to cut: a message with the one word has the text.
func wordsOf(text string) (words [][]byte, whole bool) {
	begin := -1 // of the present word
	end := func(i int, ends bool) {
		if begin < 0 {
			return
		}
		w, uncut := cutLetters([]byte(text[begin:i]))
		whole = uncut && begin == 0 && !ends
		if begin > 0 {
			w = append([]byte{0}, w...)
		}
		if ends && uncut {
			w = append(w, 0)
		}
		words, begin = append(words, w), -1
	}
	for i, r := range text {
		switch {
		case isSeparator(r):
			end(i, true)
		case begin < 0:
			begin = i
		}
	}
	end(len(text), false)
	return words, whole && len(words) == 1
}

// cutLetters cuts a text to what is whole in one piece of a word.
func cutLetters(text []byte) (cut []byte, whole bool) {
	letters := 0
	for i, r := range string(text) {
		if isLetter(r) {
			if letters++; letters > exactLetters {
				return text[:i:i], false
			}
		}
	}
	return text[:len(text):len(text)], true
}

// look finds the messages of a block that match, and of which of them that is sure.
func (l *lookup) look(n int, read func(section) ([]byte, error)) (match, exact places, err error) {
	if l.field >= 0 {
		return l.lookInField(n, read)
	}
	for _, sec := range l.wordSections() {
		plain, accented, err := readVocabularies(read, sec)
		if err != nil {
			return match, exact, err
		}
		match.union(l.inWords(n, &plain, &accented))
	}
	if l.exact {
		exact = match
	}
	if l.Attachments {
		var attached places
		attached, err = l.lookInAttachments(n, read)
		match.union(attached)
		exact.union(attached)
	}
	return match, exact, err
}

// wordSections returns the sections of the message's own words that the query looks at.
func (l *lookup) wordSections() []section {
	switch {
	case l.Field != "": // a nested message's header is of the body, and no field is looked for there
		return []section{sectionHeader}
	case l.Headers:
		return []section{sectionHeader, sectionBody}
	case l.Attachments:
		return nil
	}
	return []section{sectionBody}
}

// readVocabularies returns the words of a section without their accents, and those with accents.
func readVocabularies(read func(section) ([]byte, error), sec section) (plain, accented vocabulary, err error) {
	raw, err := read(sec)
	if err == nil {
		plain, raw, err = cutVocabulary(raw)
	}
	if err == nil {
		accented, _, err = cutVocabulary(raw)
	}
	return plain, accented, err
}

// inWords finds the messages that have all words.
func (l *lookup) inWords(n int, plain, accented *vocabulary) places {
	var all places
	for i := range n {
		all.add(i)
	}
	anchor := mime.Anywhere
	if l.exact { // else the words are only parts of the pattern
		anchor = l.Pattern.Anchor()
	}
	for _, w := range l.plain {
		all.intersect(plain.find(w, anchor))
	}
	for _, forms := range l.words {
		var one places
		for _, w := range forms {
			one.union(accented.find(w, anchor))
		}
		all.intersect(one)
	}
	return all
}

// lookInField finds the messages whose field has the pattern in it; an empty one asks whether there is such a field.
func (l *lookup) lookInField(n int, read func(section) ([]byte, error)) (match, exact places, err error) {
	raw, err := read(sectionFields + section(l.field))
	if err != nil {
		return match, exact, err
	}
	for i := range n {
		values, known, rest, err := cutValues(raw)
		if err != nil {
			return match, exact, err
		}
		raw = rest
		if known {
			exact.add(i)
		}
		if !known || l.Pattern.Empty() && len(values) > 0 || !l.Pattern.Empty() && slices.ContainsFunc(values, l.Pattern.InFolded) {
			match.add(i)
		}
	}
	return match, exact, nil
}

// eachSection reads one section of all blocks of a mailbox, in the order of UIDs.
func (x *Index) eachSection(r kv.Reader, box []byte, sec section, f func(first store.UID, raw []byte) error) error {
	from := blockKey(box, sec, 0)
	it, err := r.Iter(from, blockKey(box, sec+1, 0))
	if err != nil {
		return err
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		raw, err := x.codec.dec.DecodeAll(it.Value(), nil)
		if err != nil {
			return errors.Join(errDamaged, err)
		}
		key := it.Key()
		if len(key) != len(from) {
			return errDamaged
		}
		if err := f(store.UID(binary.BigEndian.Uint32(key[len(key)-4:])), raw); err != nil {
			return err
		}
	}
	return it.Err()
}

// section reads one section of a block, into buf where it fits.
func (x *Index) section(r kv.Reader, key, buf []byte) ([]byte, error) {
	value, err := r.Get(key)
	if err != nil {
		return nil, err
	}
	raw, err := x.codec.dec.DecodeAll(value, buf)
	if err != nil {
		return nil, errors.Join(errDamaged, err)
	}
	return raw, nil
}
