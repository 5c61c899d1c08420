package dedup

// MaxSenders bounds the senders that a Filter remembers. If it has to forget one, a duplicate
// from that sender passes as new.
const MaxSenders = 256

// Filter remembers the recent message numbers of each sender. It is not safe for concurrent use.
type Filter[Sender comparable] map[Sender]*window

// window records the highest number from one sender, and the 63 below it.
type window struct {
	top  uint64
	seen uint64 // bit i: top-i
}

// IsNew records a message and reports whether it is new. One that is too old to tell is not.
func (f Filter[Sender]) IsNew(from Sender, number uint64) bool {
	w := f[from]
	if w == nil {
		if len(f) >= MaxSenders {
			for other := range f {
				delete(f, other)
				break
			}
		}
		w = &window{}
		f[from] = w
	}
	switch {
	case number > w.top:
		w.seen = w.seen<<min(number-w.top, 64) | 1
		w.top = number
		return true
	case w.top-number >= 64 || w.seen&(1<<(w.top-number)) != 0:
		return false
	}
	w.seen |= 1 << (w.top - number)
	return true
}
