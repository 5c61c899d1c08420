package blob

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

// Writers put, read and delete bodies of mixed sizes while holes are punched around them.
func TestReclaimUnderLoadKeepsEveryLiveBody(t *testing.T) {
	c := Config{Dir: t.TempDir(), SegmentBytes: 256 << 10, LargeBytes: 96 << 10}
	d := openDisk(t, c)
	const writers, bodies = 4, 60
	var live [writers][]sample
	var writing sync.WaitGroup
	for w := range writers {
		random := rand.New(rand.NewPCG(uint64(w), 1))
		var samples []sample
		for i := range bodies {
			samples = append(samples, makeSample(t, byte(w*bodies+i), 100+random.IntN(1<<(9+i%9))))
		}
		writing.Go(func() {
			for _, s := range samples {
				err := s.put(d, random.IntN(8) == 0)
				live[w] = append(live[w], s)
				i := random.IntN(len(live[w]))
				victim := live[w][i]
				switch err = errors.Join(err, victim.check(d)); random.IntN(3) {
				case 0:
					err = errors.Join(err, d.Delete(victim.id))
					live[w] = append(live[w][:i], live[w][i+1:]...)
				case 1: // as a repair does
					err = errors.Join(err, d.Delete(victim.id), victim.put(d, false))
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	done := make(chan struct{})
	go func() { writing.Wait(); close(done) }()
	for round, last := int64(0), false; !last; round++ {
		select {
		case <-done:
			last = true
		default:
		}
		if _, err := d.Reclaim(t.Context(), withRoom(round%4*(20<<10))); err != nil {
			t.Error(err)
		}
	}
	for _, rebuild := range []bool{false, true} {
		closeDisk(t, d)
		if rebuild {
			must(t, os.RemoveAll(filepath.Join(c.Dir, "index")))
		}
		d = openDisk(t, c)
		reclaim(t, d, withRoom(0))
		for _, own := range live {
			for _, s := range own {
				must(t, s.check(d))
			}
		}
		if d.corrupt.Load() != 0 {
			t.Errorf("%d bodies count as corrupt", d.corrupt.Load())
		}
	}
	closeDisk(t, d)
}
