package imapd

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/mime"
)

const (
	// sortedBytes is how much of a text counts when messages are sorted. What is the same up to there stands in the order of the mailbox.
	sortedBytes = 256
	// sortBlock and maxSortBlocks bound the memory of one SORT, at 256 MiB: that is for some millions of messages. Over it: NO [LIMIT].
	sortBlock     = 1 << 20
	maxSortBlocks = 256
)

// sortKeys has a string of bytes for each message, made so that the strings sort as the messages do: number after text after number, each of
// a form whose end is known from its beginning, those of REVERSE turned over, and at last the message's UID.
type sortKeys struct {
	criteria []imap.SortCriterion
	blocks   [][]byte
	at       []uint32 // where each message's key begins: the block and the place in it
	key      []byte   // that is being made
}

// needHeader tells whether the mailbox's entries do not suffice.
func (k *sortKeys) needHeader() bool {
	return slices.ContainsFunc(k.criteria, func(c imap.SortCriterion) bool { return c.Key != imap.SortArrival && c.Key != imap.SortSize })
}

func (k *sortKeys) add(ctx context.Context, m *message) error {
	if err := k.encode(ctx, m); err != nil {
		return err
	}
	return k.keep()
}

// encode sets k.key to the key of a message.
func (k *sortKeys) encode(ctx context.Context, m *message) error {
	var h mime.Header
	if k.needHeader() {
		var err error
		if h, err = m.fields(ctx); err != nil {
			return err
		}
	}
	k.key = k.key[:0]
	for _, c := range k.criteria {
		start := len(k.key)
		k.append(c.Key, m, h)
		if c.Reverse {
			for i := start; i < len(k.key); i++ {
				k.key[i] = ^k.key[i]
			}
		}
	}
	k.key = binary.BigEndian.AppendUint32(k.key, m.uid)
	return nil
}

// append adds a message's value for one criterion.
func (k *sortKeys) append(what imap.SortKey, m *message, h mime.Header) {
	switch what {
	case imap.SortArrival:
		k.number(m.entry.GetInternalDateUnix())
	case imap.SortSize:
		k.number(m.entry.GetRawBytes())
	case imap.SortDate:
		k.number(sentDate(m, h).Unix())
	case imap.SortSubject:
		base, _ := mime.BaseSubject(mime.DecodeHeader(h.Get("Subject")))
		k.text(base)
	case imap.SortFrom:
		k.text(firstAddress(h, "From").Mailbox)
	case imap.SortTo:
		k.text(firstAddress(h, "To").Mailbox)
	case imap.SortCc:
		k.text(firstAddress(h, "Cc").Mailbox)
	case imap.SortDisplayFrom:
		k.text(displayed(firstAddress(h, "From")))
	case imap.SortDisplayTo:
		k.text(displayed(firstAddress(h, "To")))
	}
}

func (k *sortKeys) number(n int64) { k.key = binary.BigEndian.AppendUint64(k.key, uint64(n)^1<<63) }

// text ends with a zero, which nothing in it is.
func (k *sortKeys) text(s string) {
	s = mime.CaseMap(s)
	for i := range min(len(s), sortedBytes) {
		k.key = append(k.key, max(s[i], 1))
	}
	k.key = append(k.key, 0)
}

// keep puts the key that was made behind the others.
func (k *sortKeys) keep() error {
	n := len(k.blocks)
	if n == 0 || len(k.blocks[n-1])+len(k.key) > sortBlock {
		if n == maxSortBlocks {
			return no(imap.CodeLimit, "Too many messages to sort at once")
		}
		k.blocks = append(k.blocks, nil)
		n++
	}
	k.at = append(k.at, uint32((n-1)*sortBlock+len(k.blocks[n-1])))
	k.blocks[n-1] = append(k.blocks[n-1], k.key...)
	return nil
}

// sizeBytes is the memory of the keys so far, and of putting their messages in order.
func (k *sortKeys) sizeBytes() int64 {
	const messageBytes = 32
	last := len(k.blocks) - 1
	return int64(last*sortBlock + cap(k.blocks[last]) + messageBytes*len(k.at))
}

// order is the messages, by the order in which they were added, sorted.
func (k *sortKeys) order() []uint32 {
	order := make([]uint32, len(k.at))
	for i := range order {
		order[i] = uint32(i)
	}
	from := func(i uint32) []byte { return k.blocks[k.at[i]/sortBlock][k.at[i]%sortBlock:] }
	slices.SortFunc(order, func(a, b uint32) int { return bytes.Compare(from(a), from(b)) })
	return order
}

// fields are the fields of a message's header that sorting and threading look at.
func (m *message) fields(ctx context.Context) (mime.Header, error) {
	sum, err := m.stored(ctx)
	if err != nil {
		return nil, err
	}
	if len(sum.OmittedFields) == 0 {
		return mime.ParseHeader(sum.Fields), nil
	}
	raw, err := m.header(ctx)
	if err != nil {
		return nil, err
	}
	return mime.ParseHeader(raw), nil
}

// sentDate is the Date field's moment, or the internal date where that says none (RFC 5256 §2.2).
func sentDate(m *message, h mime.Header) time.Time {
	if t, err := mime.ParseDate(h.Get("Date")); err == nil {
		return t
	}
	return m.internalDate()
}

func firstAddress(h mime.Header, name string) mime.Address {
	if list := mime.ParseAddressList(h.Get(name)); len(list) > 0 {
		return list[0]
	}
	return mime.Address{}
}

// displayed is what a person sees of an address (RFC 5957 §3).
func displayed(a mime.Address) string {
	if name := mime.DecodeHeader(a.Name); name != "" {
		return name
	}
	if a.Mailbox != "" && a.Host != "" {
		return a.Mailbox + "@" + a.Host
	}
	return a.Mailbox
}
