package sortkey

import (
	"math/bits"
	"slices"
)

// Identity returns the order 0, 1, …, n-1.
func Identity(n int) []uint32 {
	order := make([]uint32, n)
	for i := range order {
		order[i] = uint32(i)
	}
	return order
}

// Sort sorts order, which is a permutation of the indexes of values, by these values. It is stable
// in both directions, so sorting by several criteria is sorting by each, from the last to the first.
func Sort[V ~int64 | ~uint64](order []uint32, values []V, descending bool) {
	if len(order) < 2 {
		return
	}
	// This is an LSD radix sort of the distance from the value that comes first.
	first, flip := uint64(slices.Min(values)), uint64(0)
	width := bits.Len64(uint64(slices.Max(values)) - first)
	if descending {
		first, flip = ^uint64(slices.Max(values)), ^flip
	}
	const digitBits, digitMask = 11, 1<<11 - 1
	from, to := order, make([]uint32, len(order))
	for shift := 0; shift < width; shift += digitBits {
		var next [digitMask + 1]uint32 // for each digit, its next position in to
		for _, v := range values {
			next[((uint64(v)^flip)-first)>>shift&digitMask]++
		}
		start := uint32(0)
		for digit, count := range &next {
			next[digit], start = start, start+count
		}
		for _, i := range from {
			digit := ((uint64(values[i]) ^ flip) - first) >> shift & digitMask
			to[next[digit]] = i
			next[digit]++
		}
		from, to = to, from
	}
	copy(order, from)
}
