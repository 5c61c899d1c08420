package sortkey

import (
	"bytes"
	"slices"

	"github.com/quorumail/quorumail/store"
)

// column has the keys of some emails for one field. It is immutable.
type column struct {
	ids    []store.EmailID // strictly ascending
	values []int64         // for each id: a number, or the index of a text in texts
	texts  texts           // strictly ascending; empty in a column of numbers
}

// texts is a list of byte strings without pointers.
type texts struct {
	data []byte
	ends []uint32
}

func (t *texts) len() int { return len(t.ends) }

func (t *texts) at(i int) []byte {
	if i == 0 {
		return t.data[:t.ends[0]]
	}
	return t.data[t.ends[i-1]:t.ends[i]]
}

// add appends a text and returns its index.
func (t *texts) add(text []byte) int64 {
	t.data = append(t.data, text...)
	t.ends = append(t.ends, uint32(len(t.data)))
	return int64(len(t.ends) - 1)
}

func newTexts(count, bytes int) texts {
	return texts{data: make([]byte, 0, bytes), ends: make([]uint32, 0, count)}
}

func (c *column) sizeBytes() int64 {
	const overheadBytes = 400 // the struct and its entry in the cache
	return int64(overheadBytes + 8*cap(c.ids) + 8*cap(c.values) + cap(c.texts.data) + 4*cap(c.texts.ends))
}

// lookUp sets values[i] to the value of ids[i], or to Missing, and reports whether it found all.
// ascending lists the indexes of ids by ascending id.
func (c *column) lookUp(ids []store.EmailID, ascending []uint32, values []int64) (complete bool) {
	complete = true
	row := 0
	for _, i := range ascending {
		for row < len(c.ids) && c.ids[row] < ids[i] {
			row++
		}
		if row < len(c.ids) && c.ids[row] == ids[i] {
			values[i] = c.values[row]
		} else {
			values[i], complete = Missing, false
		}
	}
	return complete
}

// merge returns a column with the rows of both.
func merge(a, b *column) *column {
	switch {
	case len(a.ids) == 0:
		return b
	case len(b.ids) == 0:
		return a
	}
	rows := len(a.ids) + len(b.ids)
	c := &column{ids: make([]store.EmailID, 0, rows), values: make([]int64, 0, rows)}
	var ranksA, ranksB []int64
	c.texts, ranksA, ranksB = mergeTexts(&a.texts, &b.texts)
	for i, j := 0, 0; i < len(a.ids) || j < len(b.ids); {
		if j == len(b.ids) || i < len(a.ids) && a.ids[i] < b.ids[j] {
			c.addRow(a, i, ranksA)
			i++
			continue
		}
		if i < len(a.ids) && a.ids[i] == b.ids[j] {
			i++
		}
		c.addRow(b, j, ranksB)
		j++
	}
	return c
}

// addRow appends a row of another column. ranks maps the indexes of its texts to those in c.
func (c *column) addRow(from *column, row int, ranks []int64) {
	value := from.values[row]
	if len(ranks) > 0 {
		value = ranks[value]
	}
	c.ids, c.values = append(c.ids, from.ids[row]), append(c.values, value)
}

// mergeTexts merges two sorted lists, and also returns the new index of each text.
func mergeTexts(a, b *texts) (merged texts, ranksA, ranksB []int64) {
	merged = newTexts(a.len()+b.len(), len(a.data)+len(b.data))
	ranksA, ranksB = make([]int64, a.len()), make([]int64, b.len())
	for i, j := 0, 0; i < a.len() || j < b.len(); {
		order := -1
		if i == a.len() {
			order = 1
		} else if j < b.len() {
			order = bytes.Compare(a.at(i), b.at(j))
		}
		if order > 0 {
			ranksB[j] = merged.add(b.at(j))
			j++
			continue
		}
		if ranksA[i] = merged.add(a.at(i)); order == 0 {
			ranksB[j] = ranksA[i]
			j++
		}
		i++
	}
	return merged, ranksA, ranksB
}

// only returns a column with just the rows of some ids, and the texts that these use.
func (c *column) only(ids []store.EmailID, ascending []uint32) *column {
	var rows []int
	ranks := make([]int64, c.texts.len()) // at first 1 for each text that is used
	for _, i := range ascending {
		if row, found := slices.BinarySearch(c.ids, ids[i]); found {
			if rows = append(rows, row); len(ranks) > 0 {
				ranks[c.values[row]] = 1
			}
		}
	}
	kept := &column{}
	for i, used := range ranks {
		if used != 0 {
			ranks[i] = kept.texts.add(c.texts.at(i))
		}
	}
	for _, row := range slices.Compact(rows) {
		kept.addRow(c, row, ranks)
	}
	return kept
}
