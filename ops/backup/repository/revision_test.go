package repository

import "testing"

func FuzzSplitRevision(f *testing.F) {
	for _, seed := range []string{labelName, labelName + ".r12", "a.r0", "a.r01", "a.r-1", "a.r+1", ".r", "a.r1.r2"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, stored string) {
		if name, revision := splitRevision(stored); revision < 0 || revisionName(name, revision) != stored {
			t.Errorf("%q is split into %q and %d", stored, name, revision)
		}
	})
}
