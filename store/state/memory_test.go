package state

import (
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"testing"

	"github.com/quorumail/quorumail/store"
)

// What Apply takes of memory depends on the largest command, not on how many come at once.
func TestMemoryOfLargeCommands(t *testing.T) {
	if os.Getenv("QUORUMAIL_SOAK") != "1" {
		t.Skip("writes 1.5 GB: set QUORUMAIL_SOAK=1")
	}
	const part, mostMiB = 5000, 600 // less than the keywords of all moves take
	b := newBench(t, t.TempDir())
	an := b.account("an@example.test")
	inbox := b.crowd(an, part).Id
	b.label(an, inbox, part, longKeywords())
	peakMiB(t)
	rest := peakMiB(t)
	var entries []Entry
	for i := range store.UID(20) {
		b.index++
		entries = append(entries, Entry{Index: b.index, Term: 1, Command: b.command(copyOf(an, inbox, inbox, (i+1)*part, true))})
	}
	if err := b.Apply(entries); err != nil {
		t.Fatal(err)
	}
	peak := peakMiB(t)
	t.Logf("%d moves of %d messages with the longest keywords: %d MiB, and %d MiB before", len(entries), part, peak, rest)
	if peak-rest > mostMiB {
		t.Errorf("that is more than %d MiB", mostMiB)
	}
}

// peakMiB is the most memory that this process had since the last call.
func peakMiB(t *testing.T) (kib int) {
	t.Helper()
	raw, err := os.ReadFile("/proc/self/status")
	found := regexp.MustCompile(`VmHWM:\s+(\d+)`).FindSubmatch(raw)
	if err != nil || found == nil {
		t.Skip("this system does not tell: ", err)
	}
	if _, err := fmt.Sscan(string(found[1]), &kib); err != nil {
		t.Fatal(err)
	}
	debug.FreeOSMemory()
	if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0); err != nil {
		t.Skip("the peak cannot be reset: ", err)
	}
	return kib >> 10
}
