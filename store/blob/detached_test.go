package blob

import (
	"context"
	"errors"
	"os"
	"testing"
)

func TestVerifyFileRescuesAnOpenSegmentThatWasDeletedOrReplaced(t *testing.T) {
	for name, replace := range map[string]bool{"deleted": false, "replaced": true} {
		t.Run(name, func(t *testing.T) {
			c := Config{Dir: t.TempDir()}
			d := openDisk(t, c)
			first, second, later := makeSample(t, 1, 5000), makeSample(t, 2, 5000), makeSample(t, 3, 5000)
			must(t, first.put(d, true))
			must(t, second.put(d, true))
			must(t, d.VerifyFile(t.Context(), first.id)) // the segment stays open
			path := d.segmentPath(d.head.number)
			must(t, os.Remove(path))
			if replace {
				must(t, os.WriteFile(path, nil, 0o600))
			}
			cancelled, cancel := context.WithCancel(t.Context())
			cancel()
			must(t, d.VerifyFile(cancelled, first.id))
			must(t, later.put(d, true))
			must(t, d.Close())

			d = openDisk(t, c)
			defer closeDisk(t, d)
			for _, s := range []sample{first, second, later} {
				must(t, d.Verify(s.id))
			}
		})
	}
}

func TestRepairDoesNotGoIntoADeletedSegment(t *testing.T) {
	d := openDisk(t, Config{Dir: t.TempDir()})
	defer closeDisk(t, d)
	s := makeSample(t, 1, 5000)
	must(t, s.put(d, true))
	must(t, os.Remove(d.segmentPath(d.head.number)))
	if err := d.VerifyFile(t.Context(), s.id); !errors.Is(err, ErrCorrupt) {
		t.Fatalf("got %v", err)
	}
	must(t, s.put(d, true))
	must(t, d.VerifyFile(t.Context(), s.id))
}
