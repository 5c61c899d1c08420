package imapd

import "github.com/quorumail/quorumail/protocol/imap"

// partialFetch narrows the messages of a UID FETCH by its modifier PARTIAL (RFC 9394 §3.3). CHANGEDSINCE chooses among what is left (§3.4).
func partialFetch(cmd *imap.Command, ranges []seqRange, part imap.PartialRange) (out []seqRange, err error) {
	if !cmd.UID {
		return nil, bad("PARTIAL requires UID FETCH")
	}
	n := 0
	for _, r := range ranges {
		n += int(r.last-r.first) + 1
	}
	first, last := part.Cut(n)
	before := 0 // messages in the ranges that were looked at
	for _, r := range ranges {
		size := int(r.last-r.first) + 1
		if from, to := max(first-before, 0), min(last-before, size); from < to {
			out = appendRange(out, r.first+uint32(from), r.first+uint32(to)-1)
		}
		before += size
	}
	return out, nil
}
