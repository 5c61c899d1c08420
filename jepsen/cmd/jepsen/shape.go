package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/history"
	"github.com/quorumail/quorumail/jepsen/nemesis"
)

// members returns the number of nodes of all roles.
func (o *options) members() int {
	n := o.nodes
	for _, present := range []bool{o.witness, o.replica} {
		if present {
			n++
		}
	}
	return n
}

// fitShape checks the options for the cluster's shape, and drops the faults that need another shape.
func (o *options) fitShape(faults []nemesis.Fault) ([]nemesis.Fault, error) {
	switch {
	case o.witness && o.nodes != 2:
		return nil, fmt.Errorf("--witness needs --nodes 2, and --nodes is %d", o.nodes)
	case (o.witness || o.replica) && (o.oldBin != "" || o.own.cluster != ""):
		return nil, errors.New("--witness and --replica cannot be combined with --old-bin or --cluster")
	case o.replica && o.frontEnd:
		return nil, errors.New("--replica cannot be combined with --frontend: the front end would not survive the loss of the main site")
	}
	fitting := slices.DeleteFunc(slices.Clone(faults), func(f nemesis.Fault) bool {
		return f.Needs == db.Witness && !o.witness || f.Needs == db.Replica && !o.replica
	})
	if len(fitting) == 0 && len(faults) > 0 {
		return nil, fmt.Errorf("the fault %q needs --%s", faults[0].Name, faults[0].Needs)
	}
	return fitting, nil
}

// possibleOrphans bounds the bodies that were uploaded for a command that was never applied. Nodes
// delete these only after 20 to 30 minutes. Each message that was sent and not acknowledged may have
// left one, and so may the rare upload that a node repeated by itself.
func possibleOrphans(h *history.History) int {
	const repeatedOneIn = 100
	acknowledged, unacknowledged := 0, 0
	for _, o := range h.Ops {
		switch {
		case o.Kind != history.Deliver && o.Kind != history.Accept && o.Kind != history.Append:
		case o.Outcome == history.OK:
			acknowledged++
		case o.Outcome == history.Unknown, o.Kind == history.Append && o.Session != 0, strings.Contains(o.Error, "final dot"):
			unacknowledged++
		}
	}
	return unacknowledged + acknowledged/repeatedOneIn
}
