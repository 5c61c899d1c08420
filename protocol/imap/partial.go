package imap

import (
	"slices"
	"strconv"
)

// PartialRange is a part of a list (RFC 9394 §4, partial-range), counted from 1: from its begin, or from its end where FromEnd is set. The ends stand as the
// client wrote them; a range 500:400 means 400:500. The zero value is none.
type PartialRange struct {
	First, Last uint32
	FromEnd     bool
}

// String is the range as the client wrote it.
func (r PartialRange) String() string {
	sign := ""
	if r.FromEnd {
		sign = "-"
	}
	return sign + strconv.FormatUint(uint64(r.First), 10) + ":" + sign + strconv.FormatUint(uint64(r.Last), 10)
}

// Cut says which of n elements the range names: those from index first on and before index last.
func (r PartialRange) Cut(n int) (first, last int) {
	first, last = min(int(min(r.First, r.Last))-1, n), min(int(max(r.First, r.Last)), n)
	if r.FromEnd {
		first, last = n-last, n-first
	}
	return first, last
}

// partialRange: nz-number ":" nz-number, or both with a minus.
func (p *parser) partialRange() (r PartialRange) {
	r.FromEnd = p.accept('-')
	r.First = p.number32()
	p.expect(':')
	if r.FromEnd {
		p.expect('-')
	}
	r.Last = p.number32()
	if r.First == 0 || r.Last == 0 {
		p.fail("bad PARTIAL range")
	}
	return r
}

// searchPartial reads the range of the return option PARTIAL.
func (p *parser) searchPartial(args *SearchArgs) {
	p.sp()
	args.Partial = p.partialRange()
}

// checkPartial: RFC 9394 §3.1: "either one PARTIAL, one ALL, or neither PARTIAL nor ALL is allowed".
func (p *parser) checkPartial(opts []SearchReturn) {
	if slices.Contains(opts, ReturnPartial) && slices.Contains(opts, ReturnAll) {
		p.fail("PARTIAL and ALL are mutually exclusive")
	}
}
