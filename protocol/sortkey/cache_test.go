package sortkey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/sync/semaphore"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

var testFields = []Field{
	{Name: "text", Header: "subject", Text: strings.ToUpper},
	{Name: "number", Header: "date", Number: func(value string) (int64, bool) {
		n, err := strconv.ParseInt(value, 10, 64)
		return n, err == nil
	}},
}

// testMail has an email for each id that is not a multiple of 1000.
type testMail struct{ reads atomic.Int64 }

func headerOf(id store.EmailID, name string) string {
	r := rand.New(rand.NewPCG(uint64(id), 0))
	if name == "date" {
		return []string{"none", fmt.Sprint(r.IntN(99) - 50)}[min(r.IntN(9), 1)]
	}
	text := strings.Repeat("x", r.IntN(3)*r.IntN(9))
	for range r.IntN(7) {
		text += []string{"a", "A", "b", "\x00", "\x07", "ệ"}[r.IntN(6)]
	}
	return text
}

func (m *testMail) request(ids []store.EmailID) *Request {
	return &Request{Total: len(ids), IDs: ids, Fields: testFields, Read: func(_ context.Context, ids []store.EmailID, visit func(store.EmailID, Header) error) error {
		for _, id := range ids {
			if m.reads.Add(1); id%1000 == 0 {
				continue
			}
			if err := visit(id, func(name string) (string, error) { return headerOf(id, name), nil }); err != nil {
				return err
			}
		}
		return nil
	}}
}

func idRange(first, last store.EmailID) (ids []store.EmailID) {
	for id := first; id <= last; id++ {
		ids = append(ids, id)
	}
	return ids
}

// check runs a request and compares its keys with the headers.
func check(t *testing.T, ctx context.Context, c *Cache, r *Request) {
	t.Helper()
	memory := membudget.From(ctx).Scratch()
	defer memory.Release()
	keys, err := c.Keys(ctx, &memory, r)
	if err != nil {
		t.Error(err)
		return
	}
	for f, field := range r.Fields {
		for i, id := range r.IDs {
			value, header := keys[f].Values[i], headerOf(id, field.Header)
			var right bool
			if id%1000 == 0 {
				right = value == Missing
			} else if field.Text != nil {
				right = string(keys[f].Text(value)) == field.Text(header) && (value == 0 || string(keys[f].Text(value-1)) < field.Text(header))
			} else {
				n, ok := field.Number(header)
				right = ok && value == n || !ok && value == NoNumber
			}
			if !right {
				t.Errorf("email %d has the %s %d for %q", id, field.Name, value, header)
				return
			}
		}
	}
}

func TestKeysMatchHeadersUnderConcurrentRequests(t *testing.T) {
	seed := rand.Uint64()
	t.Log("seed", seed)
	budget := membudget.New(256 << 20)
	c, mail := New(budget), &testMail{}
	c.helpers = semaphore.NewWeighted(4)
	var running sync.WaitGroup
	for n := range uint64(3) {
		running.Go(func() {
			r := rand.New(rand.NewPCG(seed, n))
			ctx, _ := budget.Lease(t.Context(), 1)
			for range 12 {
				ids := make([]store.EmailID, []int{0, 1, 30, 5000}[r.IntN(4)])
				for i := range ids {
					ids[i] = store.EmailID(r.IntN(20_000))
				}
				request := mail.request(ids)
				request.Fields = [][]Field{testFields, testFields[:1], testFields[1:]}[r.IntN(3)]
				check(t, ctx, c, request)
			}
		})
	}
	if running.Wait(); budget.Used() != 0 {
		t.Errorf("%d bytes were not released", budget.Used())
	}
}

func TestOnlyNewEmailsAreRead(t *testing.T) {
	c, mail := New(nil), &testMail{}
	for _, step := range []struct {
		first, last store.EmailID
		reads       int64
	}{{1, 900, 900}, {1, 900, 0}, {1, 901, 1}, {2, 901, 0}, {800, 902, 1}} {
		check(t, t.Context(), c, mail.request(idRange(step.first, step.last)))
		if reads := mail.reads.Swap(0); reads != step.reads {
			t.Errorf("emails %d to %d: %d reads, want %d", step.first, step.last, reads, step.reads)
		}
	}
	if rows := len(c.get(columnKey{field: "text"}).ids); rows != 103 {
		t.Errorf("%d rows are left for 103 emails", rows)
	}
}

func TestCacheIsBounded(t *testing.T) {
	const budgetBytes = 400 << 10
	budget := membudget.New(budgetBytes)
	c, mail := New(budget), &testMail{}
	small := func(owner store.AccountID) *Request {
		r := mail.request(idRange(1, 200))
		r.Scope.Owner = owner
		return r
	}
	for owner := range store.AccountID(60) {
		check(t, t.Context(), c, small(owner))
	}
	if c.Bytes() > budgetBytes/2 || c.Bytes() < budgetBytes/4 {
		t.Errorf("the cache has %d bytes", c.Bytes())
	}
	check(t, t.Context(), c, mail.request(idRange(1, 15_000)))
	mail.reads.Store(0)
	if check(t, t.Context(), c, small(59)); mail.reads.Load() != 0 || c.Bytes() > budgetBytes/2 {
		t.Errorf("after a request that is larger than the cache: %d reads, %d bytes", mail.reads.Load(), c.Bytes())
	}
	other := New(budget)
	check(t, t.Context(), other, small(1))
	for owner := range store.AccountID(2) {
		if _, lease := budget.Lease(t.Context(), owner); lease.Grow(170<<10) != nil {
			t.Fatal("the cache kept a request from its memory")
		}
	}
	if cached := c.Bytes() + other.Bytes(); cached > budgetBytes-budget.Used() || cached == 0 {
		t.Errorf("the caches keep %d bytes while requests hold %d", cached, budget.Used())
	}
}

func TestFailedRequestCachesNothing(t *testing.T) {
	failure := errors.New("test failure")
	read := func(f func() error) func(*Request) {
		return func(r *Request) {
			r.Read = func(context.Context, []store.EmailID, func(store.EmailID, Header) error) error { return f() }
		}
	}
	for want, change := range map[string]func(*Request){
		"test failure":      read(func() error { return failure }),
		"panic":             read(func() error { panic("in a test") }),
		"too many messages": func(r *Request) { r.MaxBytes = 10_000 },
		"client left": func(r *Request) {
			r.IDs, r.Progress = r.IDs[:600], func(int, int) error { return errors.New("client left") }
		},
	} {
		budget := membudget.New(64 << 20)
		c, r := New(budget), new(testMail).request(idRange(1, 3000))
		change(r)
		ctx, lease := budget.Lease(t.Context(), 1)
		memory := lease.Scratch()
		_, err := c.Keys(ctx, &memory, r)
		if memory.Release(); err == nil || !strings.Contains(err.Error(), want) || c.Bytes() != 0 || budget.Used() != 0 {
			t.Errorf("%s: error %v, %d bytes cached, %d held", want, err, c.Bytes(), budget.Used())
		}
	}
}

func TestSortIsStable(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for round := range 400 {
		values, width, base := make([]int64, r.IntN(60)), r.IntN(65), int64(r.Uint64())>>r.IntN(64)
		for i := range values {
			values[i] = base + int64(r.Uint64()>>width)
			if round%8 == 0 {
				values[i] = []int64{math.MinInt64, -1, 0, math.MaxInt64}[r.IntN(4)]
			}
		}
		got, sign := Identity(len(values)), 1-2*r.IntN(2)
		r.Shuffle(len(got), func(i, j int) { got[i], got[j] = got[j], got[i] })
		want := slices.Clone(got)
		slices.SortStableFunc(want, func(a, b uint32) int { return sign * cmp.Compare(values[a], values[b]) })
		if Sort(got, values, sign < 0); !slices.Equal(got, want) {
			t.Fatalf("%v times %d: got %v, want %v", values, sign, got, want)
		}
	}
}
