package sortkey

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

const (
	// chunkEmails is how many emails a worker reads at a time.
	chunkEmails = 256
	// workerEmails is the fewest emails that are worth another worker.
	workerEmails = 4 * chunkEmails
	maxWorkers   = 8
	// readBytes is reserved for the records that a worker reads, and for its next chunk of keys.
	readBytes = 512 << 10
)

// loader reads the keys that a request's columns lack.
type loader struct {
	request *Request
	fields  []int           // indexes in request.Fields
	ids     []store.EmailID // strictly ascending

	workers   []*worker
	taken     atomic.Int64 // ids that workers have begun to read
	keysBytes atomic.Int64 // of all workers
}

// worker reads chunks of ids until none is left.
type worker struct {
	memory  membudget.Scratch
	columns []*column // its result, for each of loader.fields
}

// run reads in the calling goroutine, and in as many helpers as are free and worthwhile.
func (l *loader) run(ctx context.Context, helpers *semaphore.Weighted) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	newWorker := func() *worker {
		w := &worker{memory: membudget.From(ctx).Scratch()}
		l.workers = append(l.workers, w)
		return w
	}
	work := func(w *worker, progress func(read, total int) error) {
		defer func() {
			if p := recover(); p != nil { // it must end the request, not the process
				cancel(fmt.Errorf("panic while reading sort keys: %v\n%s", p, debug.Stack()))
			}
		}()
		if err := l.work(ctx, w, progress); err != nil {
			cancel(err)
		}
	}
	own := newWorker()
	var running sync.WaitGroup
	for len(l.workers) < min(len(l.ids)/workerEmails, maxWorkers) && helpers.TryAcquire(1) {
		w := newWorker()
		running.Go(func() {
			defer helpers.Release(1)
			work(w, nil)
		})
	}
	work(own, l.request.Progress)
	running.Wait()
	return context.Cause(ctx)
}

func (l *loader) work(ctx context.Context, w *worker, progress func(read, total int) error) error {
	builders := make([]builder, len(l.fields))
	for n, f := range l.fields {
		builders[n].field = &l.request.Fields[f]
	}
	visit := func(id store.EmailID, header Header) error {
		for n := range builders {
			value, err := header(builders[n].field.Header)
			if err != nil {
				return err
			}
			builders[n].add(id, value)
		}
		return nil
	}
	for counted := int64(0); ; {
		start := int(l.taken.Add(chunkEmails)) - chunkEmails
		if start >= len(l.ids) {
			break
		}
		if progress != nil && start > 0 {
			if err := progress(start, len(l.ids)); err != nil {
				return err
			}
		}
		needBytes, keysBytes := int64(readBytes), int64(0)
		for n := range builders {
			needBytes, keysBytes = needBytes+builders[n].sizeBytes(), keysBytes+builders[n].rows.sizeBytes()
		}
		if l.keysBytes.Add(keysBytes-counted) > cmp.Or(l.request.MaxBytes, 1<<30) {
			return ErrTooLarge
		}
		counted = keysBytes
		if err := cmp.Or(ctx.Err(), w.memory.Need(needBytes)); err != nil {
			return err
		}
		if err := l.request.Read(ctx, l.ids[start:min(start+chunkEmails, len(l.ids))], visit); err != nil {
			return err
		}
	}
	keptBytes := int64(0)
	for n := range builders {
		w.columns = append(w.columns, builders[n].finish())
		keptBytes += w.columns[n].sizeBytes()
	}
	w.memory.Keep(keptBytes)
	return nil
}

// sizeBytes is the size of what was read for the nth of l.fields.
func (l *loader) sizeBytes(n int) (size int64) {
	for _, w := range l.workers {
		size += w.columns[n].sizeBytes()
	}
	return size
}

// column returns what was read for the nth of l.fields.
func (l *loader) column(n int) *column { return mergeWorkers(l.workers, n) }

func mergeWorkers(workers []*worker, n int) *column {
	if half := len(workers) / 2; half > 0 {
		return merge(mergeWorkers(workers[:half], n), mergeWorkers(workers[half:], n))
	}
	return workers[0].columns[n]
}

func (l *loader) release() {
	for _, w := range l.workers {
		w.memory.Release()
	}
}
