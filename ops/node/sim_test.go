package node

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/cryptotest"
	"time"
)

// The flags behind "make sim". docs/simulator.md explains them.
var (
	simSeeds  = flag.String("sim.seeds", "1-3", `the seeds to run: "7", "1-5000", "1-" or "random"`)
	simTime   = flag.Duration("sim.time", 0, "start no seed after this time; 0 is no limit")
	simOnly   = flag.String("sim.shapes", "", "the shapes to choose from, separated by commas; default: all")
	simRepeat = flag.Int("sim.repeat", 1, "run each seed this often, and report how often it fails")
	simJobs   = flag.Int("sim.jobs", 1, "how many seeds run at once")
	simSaveTo = flag.String("sim.histories", "", "keep the full history of each failed run in this directory")
	simTier   = flag.Bool("sim.tier", false, "use an object store in every seed, instead of in some of them")
	simChild  = flag.Bool("sim.child", false, "run the first seed in this process and print its history")
)

// TestSimulator runs seeds, each in a process of its own. A panic or a deadlock then costs only that
// seed, and no run depends on the runs before it.
func TestSimulator(t *testing.T) {
	first, last, err := parseSeeds(*simSeeds)
	if err != nil {
		t.Fatal(err)
	}
	shapes, err := parseShapes(*simOnly)
	if err != nil {
		t.Fatal(err)
	}
	if *simChild {
		runSeed(t, newSimPlan(first, shapes).mayTier(*simTier).withFeatures())
		return
	}
	var started, failed atomic.Uint64
	var jobs sync.WaitGroup
	began := time.Now()
	for range max(1, *simJobs) {
		jobs.Go(func() {
			for *simTime == 0 || time.Since(began) < *simTime {
				n := started.Add(1)
				if n-1 > last-first {
					started.Add(math.MaxUint64) // subtracts 1
					return
				}
				if !reportSeed(t, first+n-1) {
					failed.Add(1)
				}
				if n%100 == 0 {
					fmt.Printf("%d seeds, %d failed\n", n, failed.Load())
				}
			}
		})
	}
	jobs.Wait()
	fmt.Printf("ran %d seeds from %d on in %v: %d failed\n", started.Load(), first, time.Since(began).Round(time.Second), failed.Load())
}

func parseSeeds(text string) (first, last uint64, err error) {
	const unbounded = math.MaxUint64 / 2
	if text == "random" {
		return uint64(rand.Uint32()), unbounded, nil
	}
	from, to, isRange := strings.Cut(text, "-")
	first, err = strconv.ParseUint(from, 10, 63)
	switch {
	case !isRange:
		last = first
	case to == "":
		last = unbounded
	case err == nil:
		last, err = strconv.ParseUint(to, 10, 63)
	}
	if err != nil || last < first {
		return 0, 0, fmt.Errorf(`invalid seeds %q: use a number, a range such as "1-5000" or "1-", or "random"`, text)
	}
	return first, last, nil
}

func parseShapes(text string) (shapes []simShape, err error) {
	if text == "" {
		return simShapes, nil
	}
	var names []string
	for _, s := range simShapes {
		names = append(names, s.name)
	}
	for name := range strings.SplitSeq(text, ",") {
		i := slices.Index(names, name)
		if i < 0 {
			return nil, fmt.Errorf("unknown shape %q: the shapes are %s", name, strings.Join(names, ", "))
		}
		shapes = append(shapes, simShapes[i])
	}
	return shapes, nil
}

// runSeed is the child process.
func runSeed(t *testing.T, plan simPlan) {
	cryptotest.SetGlobalRandom(t, plan.seed) // keys and IDs
	var progress atomic.Int64
	go watchClock(&progress)
	simulate(t, plan, func(s *sim) {
		s.background.Go(func() {
			for s.sleep(time.Second + 1) { // the odd nanosecond avoids the moments at which others wake
				progress.Add(1)
				collectWhileIdle()
			}
		})
		s.runEpisodes()
		s.note(lineCheck, "passed: %d messages acknowledged, %d refused, %d unknown", s.ledger.count(acknowledged), s.ledger.count(refused), s.ledger.count(unknown))
	})
}

// collectWhileIdle collects the garbage at a moment when no other goroutine runs. A collection at any
// other moment would change their order.
func collectWhileIdle() {
	const limitBytes = 300 << 20
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	if metrics.Read(heap); heap[0].Value.Uint64() > limitBytes {
		runtime.GC()
	}
}

// watchClock ends the process when the fake clock stands still: it does while a goroutine spins or
// waits for a mutex. A busy machine does not trigger it, because a process that waits for the CPU has
// runnable goroutines and uses no CPU time.
func watchClock(progress *atomic.Int64) {
	busy := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/not-in-go:goroutines"}}
	last, since, blocked := int64(-1), time.Duration(0), 0
	time.Sleep(30 * time.Second) // most seeds have ended by then; waking up changes the order of their goroutines
	for range time.Tick(time.Second) {
		metrics.Read(busy)
		if blocked++; busy[0].Value.Uint64()+busy[1].Value.Uint64() > 0 {
			blocked = 0
		}
		if now := progress.Load(); now != last {
			last, since, blocked = now, cpuTime(), 0
		}
		if blocked >= 10 || cpuTime()-since > 30*time.Second {
			debug.SetTraceback("all")
			panic("the simulated clock stands still")
		}
	}
}

func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// runChild runs a seed in a new process, and returns its history.
func runChild(t *testing.T, seed uint64, env ...string) (history []byte, failed bool) {
	dir, err := os.MkdirTemp(scratchDir(), "quorumail-sim")
	if err != nil {
		return []byte(err.Error()), true
	}
	defer os.RemoveAll(dir)
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestSimulator$", "-test.v", "-sim.child", fmt.Sprint("-sim.seeds=", seed), "-sim.shapes="+*simOnly,
		fmt.Sprint("-sim.tier=", *simTier))
	// One thread, no concurrent garbage collection and a fixed seed for Raft's timeouts let a run repeat.
	// Post-quantum key exchange would only cost time.
	cmd.Env = slices.Concat(os.Environ(), env, []string{"TMPDIR=" + dir, "GOMAXPROCS=1", "GOGC=off", "GOMEMLIMIT=1GiB", "GODEBUG=randautoseed=0,asyncpreemptoff=1,tlsmlkem=0"})
	history, err = cmd.CombinedOutput()
	if err != nil {
		return fmt.Appendf(history, "%v\n", err), true
	}
	return history, false
}

// scratchDir prefers memory, because nodes fsync their few real files.
func scratchDir() string {
	if syscall.Access("/dev/shm", 2) == nil { // W_OK
		return "/dev/shm"
	}
	return os.TempDir()
}

// reportSeed runs a seed as often as the flags say, and reports whether it always passed.
func reportSeed(t *testing.T, seed uint64) bool {
	failures, distinct := 0, map[string]bool{}
	for range *simRepeat {
		history, failed := runChild(t, seed)
		distinct[strings.Join(eventLine.FindAllString(string(history), -1), "")] = true
		if !failed {
			continue
		}
		if failures++; failures == 1 {
			t.Fail()
			fmt.Printf("--- seed %d FAILED\n%s%sRepeat it with: %s\n\n", seed, summarize(history), saveHistory(seed, history), repeatCommand(seed))
		}
	}
	if *simRepeat > 1 {
		fmt.Printf("seed %d failed in %d of %d runs, which had %d different histories\n", seed, failures, *simRepeat, len(distinct))
	}
	return failures == 0
}

func repeatCommand(seed uint64) string {
	command := fmt.Sprintf("make sim SEEDS=%d", seed)
	if *simOnly != "" {
		command += " SHAPES=" + *simOnly
	}
	if *simTier {
		command += " TIER=1"
	}
	return command
}

func saveHistory(seed uint64, history []byte) (note string) {
	if *simSaveTo == "" {
		return ""
	}
	path := filepath.Join(*simSaveTo, fmt.Sprintf("seed-%d.txt", seed))
	if err := errors.Join(os.MkdirAll(*simSaveTo, 0o755), os.WriteFile(path, history, 0o644)); err != nil {
		return fmt.Sprintf("Failed to save the full history: %v\n", err)
	}
	return fmt.Sprintf("The full history is in %s\n", path)
}

var (
	eventLine   = regexp.MustCompile(`(?m)^ *[\d.]+ (` + lineClient + `|` + lineNode + `|` + lineCheck + `) [^/\n]*`) // up to a path
	detailLine  = regexp.MustCompile(`^ *[\d.]+ (` + lineClient + `|` + lineLog + `) `)
	failureLine = regexp.MustCompile(`^ *[\d.]+ ` + lineViolation + ` |^panic: |^fatal error: `)
	messageName = regexp.MustCompile(`\bm\d+\b`)
)

// firstFailure returns the lines of a history, and the index of the first that says what went wrong.
func firstFailure(history []byte) (lines []string, at int) {
	lines = strings.Split(strings.TrimSpace(string(history)), "\n")
	if at = slices.IndexFunc(lines, failureLine.MatchString); at < 0 {
		at = len(lines) - 1
	}
	return lines, at
}

// summarize shortens a history to the plan, the faults, what happened to the message that the failure
// names, and everything around the failure.
func summarize(history []byte) []byte {
	const around = 20
	lines, at := firstFailure(history)
	message := messageName.FindString(lines[at])
	var out bytes.Buffer
	for i, line := range lines[:min(len(lines), at+around)] {
		if i > at-around || !detailLine.MatchString(line) || message != "" && slices.Contains(messageName.FindAllString(line, -1), message) {
			fmt.Fprintln(&out, line)
		}
	}
	return out.Bytes()
}
