package rejections

import (
	"slices"
	"sort"
)

// minShareBytes is what a source keeps regardless of the others. It holds the largest record.
// Without it, very many sources would evict each other's newest records instead of the oldest ones.
const minShareBytes = 32 << 10

// evict returns a new slice with records of at most limitBytes in all, and their size. All sources
// get the same share and keep their newest records, so a flood evicts only its own. If that is not
// enough, the oldest records go.
func evict(records []*record, limitBytes int) (kept []*record, bytes int) {
	used := map[string]int{}
	for _, r := range records {
		used[r.Source] += r.size()
	}
	share := max(minShareBytes, fairShare(used, limitBytes))
	clear(used)
	for _, r := range slices.Backward(records) {
		size := r.size()
		if used[r.Source] += size; used[r.Source] > share {
			continue
		}
		if bytes+size > limitBytes {
			break
		}
		kept, bytes = append(kept, r), bytes+size
	}
	slices.Reverse(kept)
	return kept, bytes
}

// fairShare returns the largest share with which all sources together stay within limitBytes.
func fairShare(used map[string]int, limitBytes int) int {
	sizes := make([]int, 0, len(used))
	for _, n := range used {
		sizes = append(sizes, n)
	}
	return sort.Search(limitBytes, func(share int) bool {
		total := 0
		for _, n := range sizes {
			total += min(n, share+1)
		}
		return total > limitBytes
	})
}
