package main

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
)

// roleText returns the role that a node reported. Older versions have only store nodes.
func roleText(role string) string { return cmp.Or(role, store.RoleStore.String()) }

// printRoleStatus prints a line for each witness and each replica.
func printRoleStatus(cmd *cobra.Command, r health.Report) {
	condition := "with one store node down"
	if len(r.WithRole(store.RoleStore)) == 1 {
		condition = "without a second store node"
	}
	for _, n := range r.WithRole(store.RoleWitness) {
		if n.Vitals != nil && n.Vitals.Witness != nil {
			w := n.Vitals.Witness
			say(cmd, "witness %s: %s, its disk would last %s; message bodies held: %d (%s)",
				n.Name, condition, w.Estimate().Text, w.HeldBodies, health.Size(w.HeldBytes))
		}
	}
	for _, n := range r.WithRole(store.RoleReplica) {
		say(cmd, "replica %s: recovery point: %s", n.Name, recoveryPointText(n))
	}
}

func recoveryPointText(n health.Node) string {
	switch age, ok := n.RecoveryPoint(); {
	case !ok:
		return "none yet"
	case age < 2*time.Minute:
		return fmt.Sprintf("%.1f seconds", age.Seconds())
	default:
		return fmt.Sprintf("%.0f seconds (%s)", age.Seconds(), health.Age(age).EN)
	}
}
