package lru

import "testing"

func keys(c *Cache[string, int]) (oldestFirst string) {
	for e := c.order.Back(); e != nil; e = e.Prev() {
		oldestFirst += e.Value.(*entry[string, int]).key
	}
	return oldestFirst
}

func TestEviction(t *testing.T) {
	c := New[string, int](3)
	for _, step := range []struct {
		name string
		do   func()
		keys string
		size int64
	}{
		{"fill", func() { c.Add("a", 1); c.Add("b", 2); c.Add("c", 3) }, "abc", 3},
		{"Get marks as used", func() { c.Get("a") }, "bca", 3},
		{"Peek does not", func() { c.Peek("b") }, "bca", 3},
		{"Add evicts the oldest", func() { c.Add("d", 4) }, "cad", 3},
		{"replacing counts the new size only", func() { c.AddSized("a", 5, 2) }, "da", 3},
		{"Trim", func() { c.Trim(2) }, "a", 2},
		{"an oversized entry stays alone", func() { c.AddSized("e", 6, 9) }, "e", 9},
		{"and is evicted next", func() { c.Add("f", 7); c.Add("g", 8) }, "fg", 2},
		{"Remove", func() { c.Remove("g"); c.Remove("absent") }, "f", 1},
		{"Clear", func() { c.Clear(); c.RemoveOldest() }, "", 0},
	} {
		step.do()
		if keys(c) != step.keys || c.Size() != step.size || c.Len() != len(step.keys) {
			t.Fatalf("%s: keys %q, size %d; want %q, %d", step.name, keys(c), c.Size(), step.keys, step.size)
		}
	}
}

func TestGetReturnsTheLatestValue(t *testing.T) {
	c := New[string, int](2)
	c.Add("a", 1)
	c.Add("a", 2)
	if v, ok := c.Get("a"); v != 2 || !ok {
		t.Errorf("Get(a) = %d, %v", v, ok)
	}
	if _, ok := c.Get("b"); ok {
		t.Error("Get(b) found an entry")
	}
}
