package nemesis

import (
	"fmt"
	"slices"
	"strings"
)

// All is every fault that there is.
func All() []Fault {
	return slices.Concat(processFaults(), powerFaults(), networkFaults(), diskFaults(), rotFaults(), revertFaults(), clockFaults(), resourceFaults(), memberFaults(), addressFaults(), upgradeFaults(), aimedFaults(), nameServerFaults(), siteFaults(),
		scannerFaults(), maintenanceFaults(), witnessFaults(), replicaFaults(), tierFaults())
}

// sets are names for several faults.
var sets = map[string][]string{
	"none": {},
	"essential": {"kill leader", "power loss of one", "isolate leader", "power loss of all", "pause leader", "wipe and replace", "disk full on one",
		"witness elected", "witness's disk full", "store node down and then the other's disk lost", "replica's link is down",
		"object store hangs", "leader killed during commit", "object store loses objects"},
	"kill":      {"kill one", "kill leader", "kill two", "kill all", "kill again and again"},
	"pause":     {"pause one", "pause leader"},
	"power":     {"power loss of one", "power loss of the leader", "power loss of all", "power loss of a minority behind a partition"},
	"partition": {"halves", "bridge", "ring", "one way", "isolate leader", "isolate leader from peers", "isolate one"},
	"drain":     {"drain one", "drain leader and kill it", "restart one", "restart leader", "rolling restart"},
	"restart":   {"restart one", "restart leader", "rolling restart"},
	"clock":     {"clock jumps", "clock jumps by days", "clock strobes", "clock drifts"},
	"resources": {"CPU starved", "memory limited", "few file descriptors", "CPU of leader starved"},
	"rot":       {"rot in log", "rot in state", "rot in bodies", "rot in next leader"},
	"aimed":     {"pause leader until deposed", "snapshot sender killed", "log loses its end", "power loss of all and a disk lost", "laggard must lead", ownerKilledName},
	"dns":       {"name servers are silent", "name servers fail", "name servers refuse", "name servers are lame", "name servers know nothing", "name servers are slow", "name servers want TCP"},
	"scanner":   {"scanner dies", "scanner hangs", "scanner is slow"},
	"sites":     {"sites are down", "sites are busy", "sites do not answer the data", "sites are slow", "sites think while nodes restart", ownerKilledName},
	"disk": {"leader's log hangs", "leader's disk hangs", "fsync of leader's log fails", "fsync of the state fails", "fsync of the bodies fails", "writes fail", "reads of bodies fail",
		"no space at all", "slow disk", "reads of bodies get bits wrong", "disk full on one", "disk full on all", "kill all on full disks"},
	"network": {"leader hears nobody", "nobody hears leader", "lossy", "jitter", "slow network", "slow follower", "slow clients", "grey: no Raft", "grey: no gossip", "no gossip between any nodes",
		"back behind a line of 1 Mbit/s", "flapping links"},
	"revert":  namesOf(revertFaults()),
	"address": {"one node moves to another address", "all nodes move to other addresses"},
	"upgrade": {"upgrade or downgrade one", "rolling downgrade and upgrade", "rolling upgrade"},
	"witness": {"store node down and then the other's disk lost", "witness elected", "witness's disk full"},
	"replica": {"replica's link is down", "replica's link is congested"},
	"tier":    namesOf(tierFaults()),
	// The faults of the tier that take no longer than others: the rest wait for a repack or a backup.
	"tier-quick": {"object store hangs", "object store returns errors", "object store cuts bodies short", "leader killed after upload", "leader killed during commit"},
	"replace":    {"wipe and replace", "replace a running node"},
	"member":     {"wipe and replace", "replace a running node", "join and leave", "kill during join", "disks of a majority lost"},
}

func namesOf(faults []Fault) (out []string) {
	for _, f := range faults {
		out = append(out, f.Name)
	}
	return out
}

// Essential returns those of the faults that belong to the group "essential", in the group's order.
func Essential(faults []Fault) (out []Fault) {
	for _, name := range sets["essential"] {
		if i := slices.IndexFunc(faults, func(f Fault) bool { return f.Name == name }); i >= 0 {
			out = append(out, faults[i])
		}
	}
	return out
}

// Names lists the faults and the sets of faults.
func Names() (faults, groups []string) {
	for name := range sets {
		groups = append(groups, name)
	}
	slices.Sort(groups)
	return namesOf(All()), append([]string{"all"}, groups...)
}

// Parse finds faults by a list such as "kill,halves,clock jumps"; "all" is all of them.
func Parse(list string) ([]Fault, error) {
	byName := map[string]Fault{}
	for _, f := range All() {
		byName[f.Name] = f
	}
	var out []Fault
	add := func(name string) error {
		f, ok := byName[name]
		if !ok {
			faults, groups := Names()
			return fmt.Errorf("there is no fault %q: choose of %s, or of the groups %s", name, strings.Join(faults, ", "), strings.Join(groups, ", "))
		}
		if !slices.ContainsFunc(out, func(o Fault) bool { return o.Name == f.Name }) {
			out = append(out, f)
		}
		return nil
	}
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		members, isSet := sets[name]
		switch {
		case name == "all":
			members = namesOf(All())
		case name == "":
			continue
		case !isSet:
			members = []string{name}
		}
		for _, m := range members {
			if err := add(m); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}
