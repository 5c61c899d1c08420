package main

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	budgetFile = "testdata/budget.json"

	// The sample has about the mean size of the mix, and every kind of attachment.
	budgetSeed, budgetMessages = 11, 32

	// A count may exceed its budget by this share, and by the slack of its phase.
	budgetTolerance = 0.1
	// A budget is too generous if a count is below this share of it.
	budgetLeastShare = 2.0 / 3
)

// workCounts are the totals of three nodes, by these names.
type workCounts map[string]float64

const (
	countProcesses = "processes started"
	countAllocated = "bytes allocated"
	countFsyncs    = "fsyncs"
	countWritten   = "bytes written"
	countSent      = "bytes sent between nodes"
	countCommands  = "Raft commands"
)

var countNames = []string{countProcesses, countAllocated, countFsyncs, countWritten, countSent, countCommands}

// TestBudget compares the work of three nodes with a budget. docs/benchmarks.md explains how the
// counts are made independent of the machine.
func TestBudget(t *testing.T) {
	needStrace(t)
	budgets := map[string]workCounts{}
	if err := durable.ReadJSON(budgetFile, &budgets); err != nil && !*clustertest.Update {
		t.Fatal(err)
	}
	c := startCountedCluster(t)
	c.sendSample() // fills the caches and pools, and starts the workers
	for _, phase := range []budgetPhase{
		// The first minute may include the first pass of the retention rules.
		// The slack is one tick of the replicated clock, and one extension of each log file.
		{name: "per idle minute", measure: c.idleMinute, attempts: 3, updates: 2, slack: workCounts{countCommands: 1, countFsyncs: 9, countWritten: 3 * 32 << 10}},
		// The slack is one new document worker on each node.
		{name: "per message", measure: c.sendSample, attempts: 5, updates: 3, slack: workCounts{countProcesses: 3.0 / budgetMessages}},
	} {
		if *clustertest.Update {
			budgets[phase.name] = phase.typical(t)
		} else if faults := phase.check(t, budgets[phase.name]); len(faults) > 0 {
			t.Errorf("%s\nIf that is intended, run this and give the reason in the commit message:\n\tgo test ./cmd/quorumail -run '^TestBudget$' -update",
				strings.Join(faults, "\n"))
		}
	}
	if *clustertest.Update {
		text, err := json.MarshalIndent(budgets, "", "  ")
		if err == nil {
			err = os.WriteFile(budgetFile, append(text, '\n'), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// budgetPhase is a measurement that has a budget.
type budgetPhase struct {
	name     string
	measure  func() workCounts
	attempts int        // at most, to meet the budget
	updates  int        // measurements for a new budget
	slack    workCounts // for counts that are too small for a share
}

func (p budgetPhase) attempt(t *testing.T, into map[string][]float64) {
	got := p.measure()
	for _, name := range countNames {
		into[name] = append(into[name], max(0, got[name]))
		t.Logf("%s %s: %.2f", name, p.name, got[name])
	}
}

// typical returns the median of each count, or the lower of the two in the middle.
func (p budgetPhase) typical(t *testing.T) workCounts {
	all, typical := map[string][]float64{}, workCounts{}
	for range p.updates {
		p.attempt(t, all)
	}
	for name, values := range all {
		slices.Sort(values)
		if typical[name] = math.Round(100*values[(len(values)-1)/2]) / 100; typical[name] > 1000 {
			typical[name] = math.Round(typical[name])
		}
	}
	return typical
}

// check describes the counts that miss their budget in every attempt. An election or an hourly job
// spoils one attempt, but a change in the code shows in all of them.
func (p budgetPhase) check(t *testing.T, budget workCounts) (faults []string) {
	all := map[string][]float64{}
	for range p.attempts {
		p.attempt(t, all)
		faults = nil
		for _, name := range countNames {
			if least := slices.Min(all[name]); least > budget[name]*(1+budgetTolerance)+p.slack[name] {
				faults = append(faults, fmt.Sprintf("%s %s rose to %.2f; the budget is %.2f", name, p.name, least, budget[name]))
			}
			if most := slices.Max(all[name]); most < budget[name]*budgetLeastShare-p.slack[name] {
				faults = append(faults, fmt.Sprintf("%s %s fell to %.2f; the budget of %.2f is too generous", name, p.name, most, budget[name]))
			}
		}
		if len(faults) == 0 {
			break
		}
	}
	return faults
}

func TestBudgetVerdicts(t *testing.T) {
	for _, tc := range []struct {
		fsyncs []float64
		want   string
	}{
		{fsyncs: []float64{10.5}},
		{fsyncs: []float64{30, 10}},
		{fsyncs: []float64{13, 12}, want: "fsyncs per message rose to 12.00; the budget is 10.00"},
		{fsyncs: []float64{6, 5}, want: "fsyncs per message fell to 6.00; the budget of 10.00 is too generous"},
	} {
		n := 0
		phase := budgetPhase{name: "per message", attempts: 2, measure: func() workCounts { n++; return workCounts{countFsyncs: tc.fsyncs[n-1]} }}
		if got := strings.Join(phase.check(t, workCounts{countFsyncs: 10}), "\n"); got != tc.want {
			t.Errorf("%v: got %q, want %q", tc.fsyncs, got, tc.want)
		}
	}
}
