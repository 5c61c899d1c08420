package thread

import "hash/maphash"

// Algorithm is how messages are put together.
type Algorithm uint8

const (
	// OrderedSubject puts messages with the same base subject together (RFC 5256 §3, ORDEREDSUBJECT).
	OrderedSubject Algorithm = iota + 1
	// References goes by References and In-Reply-To, then by base subjects (RFC 5256 §3, REFERENCES).
	References
	// Refs goes by References and In-Reply-To alone, and has the thread with the newest message last (draft-ietf-morg-inthread, REFS).
	Refs
)

const (
	// firstUnknown, and unknownEach more for each message, bound the messages that others refer to and that are not among those searched. Ids beyond it are
	// passed over. A header may name thousands.
	firstUnknown = 10_000
	unknownEach  = 20
	// maxSteps bounds the search for loops. Messages whose references were made to take longer than that become threads of their own.
	maxSteps = 1 << 28
)

// Message is what decides where a message stands, besides its ids.
type Message struct {
	Num     uint32 // what it is called in the answer
	Sent    int64  // RFC 5256 §2.2, in seconds of Unix time
	Arrived int64  // internal date, likewise
	Subject string // base subject, so that equal ones are to be compared as bytes
	Reply   bool   // the subject says that it is a reply or was forwarded
}

// none is no node; node 0 is the root of all threads.
const none = int32(-1)

// node is a message, or a dummy for one that others refer to.
type node struct {
	parent      int32 // while references are followed; then the last child
	child, next int32 // the first child and the next sibling; while references are followed, child counts the children
	num         uint32
	sent        int64
	arrived     int64
	subject     uint64 // its hash; 0: it is empty
	reply       bool
	dummy       bool
}

// Builder collects messages.
type Builder struct {
	how     Algorithm
	seed    maphash.Seed
	nodes   []node
	ids     map[uint64]int32 // the node of each message id, by hash
	unknown int
	steps   int
}

// NewBuilder returns a Builder without messages.
func NewBuilder(how Algorithm) *Builder {
	b := &Builder{how: how, seed: maphash.MakeSeed(), ids: map[uint64]int32{}}
	b.add(node{dummy: true})
	return b
}

// SizeBytes estimates the memory that the messages added so far take until their threads are built.
func (b *Builder) SizeBytes() int64 {
	const nodeBytes = 128 // the node, its id in the map, and room for both to grow
	return nodeBytes * int64(len(b.nodes))
}

func (b *Builder) add(n node) int32 {
	n.parent = none
	b.nodes = append(b.nodes, n)
	return int32(len(b.nodes) - 1)
}

// Add takes the next message of the mailbox. id is its message id, "" where it has none; references are those of its References field, oldest first, or
// the first of In-Reply-To where that has none.
func (b *Builder) Add(m Message, id string, references []string) {
	n := node{num: m.Num, sent: m.Sent, arrived: m.Arrived, reply: m.Reply}
	if m.Subject != "" {
		n.subject = max(maphash.String(b.seed, m.Subject), 1)
	}
	if b.how == OrderedSubject {
		b.add(n)
		return
	}
	cur := b.place(n, id)
	last := none
	for _, ref := range references {
		next := b.find(ref)
		if next == none {
			continue
		}
		// Step 1.A: "If a message already has a parent, don't change the existing link."
		if last != none && b.nodes[next].parent == none {
			b.link(last, next)
		}
		last = next
	}
	// Step 1.B: the last reference is the parent, whatever others made of this message.
	b.unlink(cur)
	if last != none {
		b.link(last, cur)
	}
}

// place gives a message its node: that which others referred to, or a new one. "If two or more messages have the same Message ID, then only use that
// Message ID in the first".
func (b *Builder) place(n node, id string) int32 {
	if id == "" {
		return b.add(n)
	}
	key := maphash.String(b.seed, id)
	at, known := b.ids[key]
	switch {
	case !known:
		at = b.add(n)
		b.ids[key] = at
	case !b.nodes[at].dummy:
		return b.add(n)
	default:
		b.unknown--
		n.parent, n.child = b.nodes[at].parent, b.nodes[at].child
		b.nodes[at] = n
	}
	return at
}

// find is the node of a message that another one refers to, a dummy while it was not met.
func (b *Builder) find(id string) int32 {
	key := maphash.String(b.seed, id)
	if at, known := b.ids[key]; known {
		return at
	}
	if messages := len(b.nodes) - 1 - b.unknown; b.unknown >= firstUnknown+unknownEach*messages {
		return none
	}
	b.unknown++
	at := b.add(node{dummy: true})
	b.ids[key] = at
	return at
}

// link makes a node the child of another, unless that would make a loop: "make sure that A is not a descendent of B".
func (b *Builder) link(parent, child int32) {
	if parent == child {
		return
	}
	if b.nodes[child].child > 0 { // without children it is nobody's ancestor
		for n := parent; n != none; n = b.nodes[n].parent {
			if b.steps++; n == child || b.steps > maxSteps {
				return
			}
		}
	}
	b.nodes[child].parent = parent
	b.nodes[parent].child++
}

func (b *Builder) unlink(n int32) {
	if p := b.nodes[n].parent; p != none {
		b.nodes[p].child--
		b.nodes[n].parent = none
	}
}
