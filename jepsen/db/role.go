package db

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/jepsen/client"
)

// Role is what a member does, spelled as in the product's status.
type Role string

// The roles. A node that replaces another one gets the same role.
const (
	Store   Role = "store"   // votes, holds all mail and serves clients
	Witness Role = "witness" // votes, and holds a message body only until the store nodes have it
	Replica Role = "replica" // holds all mail at another site, and does not vote
)

// Role returns the node's role.
func (n *Node) Role() Role {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.role
}

// initialRoles gives the last of the lab's nodes to the witness and the replica.
func (c Config) initialRoles() ([]Role, error) {
	var special []Role
	if c.Witness {
		special = append(special, Witness)
	}
	if c.Replica {
		special = append(special, Replica)
	}
	stores := len(c.Lab.Names()) - len(special)
	if stores < 1 {
		return nil, fmt.Errorf("a lab of %d nodes has no room for a store node", len(c.Lab.Names()))
	}
	return append(slices.Repeat([]Role{Store}, stores), special...), nil
}

// WithRole returns the members that have one of the roles.
func (c *Cluster) WithRole(roles ...Role) []*Node {
	return slices.DeleteFunc(c.Nodes(), func(n *Node) bool { return !slices.Contains(roles, n.Role()) })
}

// Stores returns the members that serve clients.
func (c *Cluster) Stores() []*Node { return c.WithRole(Store) }

// Voters returns the members at the main site.
func (c *Cluster) Voters() []*Node { return c.WithRole(Store, Witness) }

// hasMembers reports whether a status lists as many members and voters as the cluster should have.
func (c *Cluster) hasMembers(s client.Status) bool {
	voters := 0
	for _, m := range s.Members {
		if m.Voter {
			voters++
		}
	}
	return voters == len(c.Voters()) && len(s.Members) == len(c.Nodes())
}

// CheckRoles verifies, in a healthy cluster without load, that each node does what its role
// requires and no more. A witness may still hold up to orphans bodies, which no command refers to.
// It returns the violations.
func (c *Cluster) CheckRoles(ctx context.Context, orphans int) (violations []error) {
	if len(c.Stores()) == len(c.Nodes()) {
		return nil // the program may be a version without roles
	}
	for _, n := range c.Nodes() {
		checks := []func(context.Context) error{n.checkMembers}
		if n.Role() != Store {
			checks = append(checks, n.checkNoClients)
		}
		if n.Role() == Witness {
			checks = append(checks, func(ctx context.Context) error { return n.awaitBodiesReleased(ctx, orphans) })
		}
		for _, check := range checks {
			if err := check(ctx); err != nil {
				violations = append(violations, err)
			}
		}
	}
	return violations
}

// checkMembers compares the roles and votes that the node reports with those that were invited.
func (n *Node) checkMembers(ctx context.Context) error {
	s, err := n.Status(ctx)
	if err != nil {
		return err
	}
	for _, m := range s.Members {
		member, err := n.c.Node(m.Name)
		if err != nil {
			return fmt.Errorf("%s lists an unknown member: %w", n.name, err)
		}
		if want := member.Role(); Role(m.Role) != want || m.Voter != (want != Replica) {
			return fmt.Errorf("%s lists the %s %s with role %q and voter=%v", n.name, want, m.Name, m.Role, m.Voter)
		}
	}
	return nil
}

// checkNoClients verifies that the node's mail ports are closed.
func (n *Node) checkNoClients(ctx context.Context) error {
	for _, port := range []int{portSMTP, portSubmit, portIMAP, portPOP3} {
		if conn, err := n.c.cfg.Lab.DialContext(ctx, "tcp", n.at(port)); err == nil {
			conn.Close()
			return fmt.Errorf("the %s %s accepts connections on port %d", n.Role(), n.name, port)
		}
	}
	return nil
}

// releaseWait is how long a witness may keep bodies that both store nodes have.
const releaseWait = 3 * time.Minute

// awaitBodiesReleased waits until the witness holds no more message bodies than orphans.
func (n *Node) awaitBodiesReleased(ctx context.Context, orphans int) error {
	ctx, cancel := context.WithTimeout(ctx, releaseWait)
	defer cancel()
	held := -1
	err := n.waitStatus(ctx, "release bodies", func(s client.Status) bool {
		if s.Witness != nil {
			held = s.Witness.HeldBodies
		}
		return held >= 0 && held <= orphans
	})
	text := fmt.Sprintf("the witness holds %d message bodies, and failed uploads explain up to %d", held, orphans)
	if n.note(text); err != nil {
		return fmt.Errorf("%s: %w", text, err)
	}
	return nil
}
