package filter

import (
	"slices"
	"unicode/utf8"

	"github.com/quorumail/quorumail/protocol/mime"
)

// walk is the way of texts through a dictionary, one after the other: which keywords are found in them.
//
// Keywords of several segments need memory: for each segment but the last, where it was found with all those before it. Only ends within
// reach of a later segment are kept: twice MaxGap and that segment's length of them at most.
type walk struct {
	dict  *dictionary
	found func(keyword int) // called when one was found, once in a text

	state    int32
	pos      int32     // characters of this text seen
	text     []rune    // the last ones with their accents: at least a segment, and the one before it
	blank    bool      // the last one was a blank
	waiting  []int32   // keywords found, if their last word ends here
	done     []bool    // by keyword: found, or of no interest
	progress [][]int32 // by slot: where the segment ended, ascending
	touched  []int32   // slots with progress
}

func newWalk(d *dictionary, found func(int)) *walk {
	return &walk{dict: d, found: found, done: make([]bool, len(d.keywords)), progress: make([][]int32, d.slots)}
}

// startText starts a new text, in which the keywords that are wanted matter. It begins as if a blank stood before it, so that leading ones are
// passed over.
func (w *walk) startText(want func(keyword int) bool) {
	w.state, w.pos, w.text, w.blank, w.waiting = 0, 0, w.text[:0], true, w.waiting[:0]
	for k := range w.done {
		w.done[k] = !want(k)
	}
	for _, slot := range w.touched {
		w.progress[slot] = w.progress[slot][:0]
	}
	w.touched = w.touched[:0]
}

// rune takes the next character of a text that went through mime.FoldCase. Runs of white space are one blank; what nobody sees is passed over, and
// so are marks that stand alone.
func (w *walk) rune(r rune) {
	if isInvisible(r) {
		return
	}
	if isBlank(r) {
		if w.blank {
			return
		}
		r = ' '
	}
	if r < utf8.RuneSelf {
		w.letter(r, r)
		return
	}
	for _, plain := range mime.PlainLetter(r) {
		w.letter(r, plain)
	}
}

// maxWalkText is where the text that is kept is cut: seldom, for that costs a copy.
const maxWalkText = 4 * MaxPatternBytes

// letter takes a character, and what it is without accents.
func (w *walk) letter(r, plain rune) {
	w.blank = r == ' '
	w.decideWaiting(r)
	if len(w.text) == maxWalkText {
		w.text = w.text[:copy(w.text, w.text[maxWalkText-MaxPatternBytes-1:])]
	}
	w.text = append(w.text, r)
	w.pos++
	var b [utf8.UTFMax]byte
	for _, c := range utf8.AppendRune(b[:0], plain) {
		w.state = w.dict.step(w.state, c)
	}
	for at := w.state; at != 0; at = w.dict.nodes[at].next {
		for _, h := range w.dict.nodes[at].hits {
			w.hit(h)
		}
	}
}

// endText says that the text is over.
func (w *walk) endText() { w.decideWaiting(' ') }

// decideWaiting decides those that waited for what follows.
func (w *walk) decideWaiting(next rune) {
	for _, k := range w.waiting {
		if !w.dict.keywords[k].joined(w.text[len(w.text)-1], next) {
			w.complete(k)
		}
	}
	w.waiting = w.waiting[:0]
}

// hit takes a segment that ends here.
func (w *walk) hit(h hit) {
	if w.done[h.keyword] {
		return
	}
	k, start := &w.dict.keywords[h.keyword], w.pos-int32(h.runes)
	at := len(w.text) - h.runes
	switch {
	case h.segment > 0 && !w.reached(h.slot-1, start):
		return
	case h.segment == 0 && k.wordStart && start > 0 && k.joined(w.text[at-1], w.text[at]):
		return
	case !k.segments[h.segment].isMeantBy(w.text[at:]):
		return
	}
	switch {
	case int(h.segment) < len(k.segments)-1:
		w.remember(h.slot, MaxGap+len(k.segments[h.segment+1].plain))
	case k.wordEnd:
		w.waiting = append(w.waiting, h.keyword)
	default:
		w.complete(h.keyword)
	}
}

// reached tells whether the segment ended at start or at most MaxGap before it.
func (w *walk) reached(slot, start int32) bool {
	ends := w.progress[slot]
	i, _ := slices.BinarySearch(ends, start+1) // behind the last that is not too late
	return i > 0 && ends[i-1] >= start-MaxGap
}

// remember keeps that the segment ended here. Now and then it forgets ends that are out of reach.
func (w *walk) remember(slot int32, reach int) {
	ends := w.progress[slot]
	if len(ends) == 0 {
		w.touched = append(w.touched, slot)
	}
	if len(ends) >= 2*reach {
		i, _ := slices.BinarySearch(ends, w.pos-int32(reach))
		ends = ends[:copy(ends, ends[i:])]
	}
	w.progress[slot] = append(ends, w.pos)
}

func (w *walk) complete(k int32) {
	if !w.done[k] {
		w.done[k] = true
		w.found(int(k))
	}
}
