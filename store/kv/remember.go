package kv

// What a Memory keeps at most: so many keys, none with a longer value.
const (
	maxKept      = 8192
	maxKeptBytes = 1024
)

// Memory is what combined batches of one store, one after the other, know of the keys that they read: the few records that each of them reads
// are looked for once. Nothing else may change these keys. The zero value is ready.
type Memory struct {
	of       map[string]*pending
	lastKeys int // how many keys the last batch had; the next one starts with room for as many
}

// Combine is the function of that name, for a batch that begins when the one before it has ended.
func (m *Memory) Combine(b Batch) Batch {
	return &combined{b: b, memory: m, of: make(map[string]*pending, m.lastKeys), dirty: make([]*pending, 0, m.lastKeys)}
}

// learn takes over what a batch knows that was committed.
func (m *Memory) learn(c *combined) {
	m.lastKeys = len(c.of)
	if m.of == nil {
		m.of = map[string]*pending{}
	}
	if c.forgot || len(m.of) > maxKept {
		clear(m.of)
	}
	for k, p := range c.of {
		switch {
		case len(p.value) > maxKeptBytes:
			delete(m.of, k)
		case p.read || m.of[k] != nil:
			m.of[k] = p
		}
	}
}

// known returns what this batch knows of a key, or else what earlier batches knew, if that still holds.
func (c *combined) known(key []byte) *pending {
	if p := c.of[string(key)]; p != nil || c.forgot {
		return p
	}
	return c.memory.of[string(key)]
}
