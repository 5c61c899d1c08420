package cluster

import "testing"

func TestBootstrapContinuesAfterACrashBetweenTermAndLog(t *testing.T) {
	l := newLab(t, 0)
	m := &member{machine: &notes{}, id: "s0", dir: t.TempDir(), addr: freeAddress(t)}
	m.before = func(n *Node) error { return n.log.SetUint64([]byte("CurrentTerm"), 1) }
	l.members = append(l.members, m)
	l.start(m)
	for _, command := range []string{"first", "second"} { // the second call must change nothing
		if err := m.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		if err := m.Propose(inTime(t), []byte(command)); err != nil {
			t.Fatal(err)
		}
	}
	if term, err := m.log.GetUint64([]byte("CurrentTerm")); term < 2 || len(m.machine.list()) != 2 {
		t.Errorf("term %d, commands %q: %v", term, m.machine.list(), err)
	}
}
