package reputation

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/quorumail/quorumail/store/record"
)

const (
	// The histories are spread over a fixed number of records, which bounds them to 16,384
	// subjects and 1 MiB.
	buckets    = 2048
	bucketSize = 8

	// historyDays is how long a day with deliveries is remembered.
	historyDays = 64
	// graceDays is how long users have to complain before a delivery counts in the sender's favour.
	graceDays = 2
)

// storedBuckets have a bucket's number as their key, and its histories as their value.
var storedBuckets = record.DeclareStrings("spam-history", record.OfSite, record.Transient).Expiring(historyDays * day)

// Tables lists the tables of this package.
var Tables = record.Tables{storedBuckets, storedReports}

func (s subject) bucket() string {
	return string(binary.BigEndian.AppendUint16(nil, uint16(s%buckets)))
}

// recipients is a set of accounts, as a bitmap of their ids modulo 256.
type recipients [4]uint64

func (r *recipients) add(account uint64) { r[account/64%4] |= 1 << (account % 64) }

func (r *recipients) merge(other recipients) {
	for i := range r {
		r[i] |= other[i]
	}
}

func (r recipients) count() (n uint16) {
	for _, word := range r {
		n += uint16(bits.OnesCount64(word))
	}
	return n
}

// history says when a subject's mail was delivered, and to whom. It does not count messages, so one
// large mailing earns no more than one message to each recipient.
type history struct {
	subject    subject
	days       uint64 // bit n: mail was delivered n days before lastDay
	lastDay    uint32 // on the cluster's clock
	earlier    uint16 // the number of recipients before lastDay
	recipients recipients
}

const historyBytes = 8 + 8 + 4 + 2 + 32

func (h *history) add(today uint32, to recipients) {
	if today > h.lastDay {
		h.days, h.lastDay, h.earlier = h.days<<(today-h.lastDay), today, h.recipients.count()
	}
	h.days |= 1
	h.recipients.merge(to)
}

// daysAsOf returns h.days with bit 0 for today.
func (h history) daysAsOf(today uint32) uint64 { return h.days << (today - min(today, h.lastDay)) }

// settled returns the number of days with deliveries and of recipients, without the latest mail.
func (h history) settled(today uint32) (days, recipients int) {
	days = bits.OnesCount64(h.daysAsOf(today) >> graceDays)
	if today < h.lastDay+graceDays {
		return days, int(h.earlier)
	}
	return days, int(h.recipients.count())
}

// addToBucket adds deliveries to a subject's history. In a full bucket, a new subject replaces the
// one with the fewest days, so a flood of new domains displaces mostly itself.
func addToBucket(bucket []history, today uint32, s subject, to recipients) []history {
	bucket = slices.DeleteFunc(bucket, func(h history) bool { return h.daysAsOf(today) == 0 })
	i := slices.IndexFunc(bucket, func(h history) bool { return h.subject == s })
	if i < 0 {
		slices.SortStableFunc(bucket, func(a, b history) int {
			return cmp.Or(bits.OnesCount64(b.daysAsOf(today))-bits.OnesCount64(a.daysAsOf(today)), cmp.Compare(b.lastDay, a.lastDay))
		})
		i = min(len(bucket), bucketSize-1)
		bucket = append(bucket[:i], history{subject: s})
	}
	bucket[i].add(today, to)
	return bucket
}

func marshalBucket(bucket []history) string {
	b := make([]byte, 0, len(bucket)*historyBytes)
	for _, h := range bucket {
		b = binary.BigEndian.AppendUint64(b, uint64(h.subject))
		b = binary.BigEndian.AppendUint64(b, h.days)
		b = binary.BigEndian.AppendUint32(b, h.lastDay)
		b = binary.BigEndian.AppendUint16(b, h.earlier)
		for _, word := range h.recipients {
			b = binary.BigEndian.AppendUint64(b, word)
		}
	}
	return string(b)
}

func unmarshalBucket(value string) (bucket []history) {
	for b := []byte(value); len(b) >= historyBytes; b = b[historyBytes:] {
		h := history{subject: subject(binary.BigEndian.Uint64(b)), days: binary.BigEndian.Uint64(b[8:]),
			lastDay: binary.BigEndian.Uint32(b[16:]), earlier: binary.BigEndian.Uint16(b[20:])}
		for i := range h.recipients {
			h.recipients[i] = binary.BigEndian.Uint64(b[22+8*i:])
		}
		bucket = append(bucket, h)
	}
	return bucket
}
