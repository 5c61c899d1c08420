package node

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/storepb"
)

// modelSeedsVariable selects other seeds, such as "7" or "1-100", and all pairs of events.
const modelSeedsVariable = "QUORUMAIL_MODEL_SEEDS"

const modelSteps = 200

// TestModel runs random operations of all features and random lifecycle events on a real node, and
// checks the invariants after each. The seed decides the requests, but not the timing of the node's jobs.
func TestModel(t *testing.T) {
	first, last, err := parseSeeds(cmp.Or(os.Getenv(modelSeedsVariable), "1"))
	if err != nil {
		t.Fatal(err)
	}
	for seed := first; seed <= last && !t.Failed(); seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { startModel(t).walk(rand.New(rand.NewPCG(seed, 0))) })
	}
}

func (m *model) walk(rng *rand.Rand) {
	operations := modelOperations()
	start := modelNames{user: "an@one.test", peer: "binh@one.test", group: "team@one.test", domain: "one.test"}
	m.provide(start)
	m.fill(start)
	tried, succeeded := map[string]int{}, map[string]int{}
	var times []time.Time // of the steps
	for step := range modelSteps {
		times = append(times, time.Now())
		names, class := randomNames(rng), "operations"
		m.provide(names)
		var err error
		if rng.IntN(6) == 0 {
			class, err = "events", m.randomEvent(rng, names, pick(rng, times[max(0, step-30):]...))
		} else {
			err = m.perform(pick(rng, operations...), names)
		}
		if tried[class]++; err == nil {
			succeeded[class]++
		}
		if m.check(); step%50 == 49 {
			m.ok(m.node.machine.Check())
		}
	}
	m.t.Logf("tried %v, succeeded %v", tried, succeeded)
	for class, n := range tried {
		if succeeded[class] < n*2/3 {
			m.t.Errorf("only %d of %d %s succeeded", succeeded[class], n, class)
		}
	}
}

// randomNames chooses from few names, so that each gets several holders.
func randomNames(rng *rand.Rand) modelNames {
	users := []string{"an@one.test", "binh@one.test", "chi@two.test", "dung@two.test"}
	order := rng.Perm(len(users))
	n := modelNames{user: users[order[0]], peer: users[order[1]], group: pick(rng, "team@one.test", "team@two.test")}
	n.domain = admin.DomainOf(pick(rng, n.user, n.group))
	n.who, n.scope = pick(rng, n.peer, n.group), pick(rng, n.user, n.group, n.domain)
	return n
}

func (m *model) randomEvent(rng *rand.Rand, n modelNames, earlier time.Time) error {
	on := func(method, address string) error { return m.try(method, `{"address":%q}`, address) }
	choice := rng.Int() // drawn here, so that the state has no effect on later choices
	return pick(rng,
		func() error { return m.removeDomain(n.domain) },
		func() error { return on("group.remove", n.group) },
		func() error { return on("account.remove", n.user) },
		func() error { return on("account.secure", n.user) },
		func() error { return m.rollBack(n.user, earlier) },
		func() error { return m.erase(n.user) },
		func() error { return errors.Join(on("account.remove", n.peer), m.rename(n.user, n.peer)) },
		func() error {
			m.ok(on("account.remove", n.user))
			if choice%3 == 0 { // the account returns to a new group with the address of its old one
				m.ok(on("group.remove", n.group))
				m.provide(modelNames{user: n.peer, peer: n.peer, group: n.group, domain: n.domain})
			}
			removed := slices.DeleteFunc(m.removedAccounts(), func(r *storepb.RemovedAccount) bool {
				return r.Account.Address != n.user && r.Account.Address != n.peer
			})
			a := removed[choice%len(removed)].Account
			return m.try("undelete.restore", `{"address":%q,"id":%d,"as":%q}`, a.Address, a.Id, n.user)
		},
	)()
}

func (m *model) rollBack(user string, since time.Time) error {
	return m.try("account.rollback", `{"address":%q,"since":%q}`, user, since.Format(time.RFC3339Nano))
}

func (m *model) erase(user string) error {
	var holds []admin.LegalHold
	m.ok(m.root.Call(m.t.Context(), "legal-hold.list", admin.Empty{}, &holds))
	for _, hold := range holds {
		m.must("legal-hold.release", `{"name":%q}`, hold.Name)
	}
	id := m.accountID(user)
	m.must("account.remove", `{"address":%q}`, user)
	return m.try("account.erase", `{"address":%q,"id":%d}`, user, id)
}

// rename does what SCIM does, and then frees the former address, which has become an alias.
func (m *model) rename(from, to string) error {
	m.history = append(m.history, fmt.Sprintf("rename %s to %s", from, to))
	if err := m.node.directory.RenameAccount(m.t.Context(), from, to); err != nil {
		return err
	}
	return m.try("alias.remove", `{"address":%q}`, from)
}
