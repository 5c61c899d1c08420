package config

import (
	"testing"
	"testing/fstest"
)

func TestMemoryIsWhatTheProcessMayUse(t *testing.T) {
	const gib = 1 << 30
	for _, tc := range []struct {
		name  string
		files map[string]string
		want  int64
	}{
		{"nothing is known", nil, 0},
		{"no groups", map[string]string{"proc/meminfo": "MemTotal:        4194304 kB\nMemFree: 1 kB\n"}, 4 * gib},
		{"no limit", map[string]string{"proc/meminfo": "MemTotal: 4194304 kB\n", "proc/self/cgroup": "0::/a/b\n", "sys/fs/cgroup/a/b/memory.max": "max\n"}, 4 * gib},
		{"the group's", map[string]string{"proc/meminfo": "MemTotal: 4194304 kB\n", "proc/self/cgroup": "0::/a/b\n", "sys/fs/cgroup/a/b/memory.max": "1073741824\n"}, gib},
		{"of the group above", map[string]string{"proc/meminfo": "MemTotal: 4194304 kB\n", "proc/self/cgroup": "0::/a/b\n", "sys/fs/cgroup/a/b/memory.max": "3221225472\n",
			"sys/fs/cgroup/a/memory.high": "2147483648\n"}, 2 * gib},
		{"more than there is", map[string]string{"proc/meminfo": "MemTotal: 4194304 kB\n", "proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "8589934592\n"}, 4 * gib},
		{"a container, version 1", map[string]string{"proc/meminfo": "MemTotal: 4194304 kB\n", "proc/self/cgroup": "5:cpu,cpuacct:/docker/x\n4:memory:/docker/x\n0::/docker/x\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "1073741824\n"}, gib},
		{"nonsense", map[string]string{"proc/meminfo": "MemTotal: much kB\n", "proc/self/cgroup": "x\n\n0::\n", "sys/fs/cgroup/memory.max": "-1\n"}, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			root := fstest.MapFS{}
			for name, text := range tc.files {
				root[name] = &fstest.MapFile{Data: []byte(text)}
			}
			if got := availableMemory(root); got != tc.want {
				t.Errorf("%d bytes, want %d", got, tc.want)
			}
		})
	}
}

func TestMemoryHasAFloorAndACeiling(t *testing.T) {
	for _, tc := range []struct {
		in              string
		available, want int64
	}{
		{"20%", 0, 64 << 20}, // unknown
		{"20%", 256 << 20, 64 << 20},
		{"20%", 1000 << 20, 200 << 20},
		{"20%", 1 << 40, 2 << 30},
		{"8GiB", 1 << 30, 8 << 30}, // whoever names a size is taken at his word
	} {
		m, err := parseMemory(tc.in)
		if got := m.Of(tc.available); err != nil || got != tc.want {
			t.Errorf("%s of %d: %d, %v, want %d", tc.in, tc.available, got, err, tc.want)
		}
	}
}

func TestRequestBudget(t *testing.T) {
	const mib = 1 << 20
	for _, tc := range []struct{ set, available, want int64 }{
		{0, 0, 256 * mib},
		{0, 512 * mib, 128 * mib},
		{0, 1000 * mib, 200 * mib},
		{0, 64_000 * mib, 256 * mib},
		{2000 * mib, 64_000 * mib, 2000 * mib},
	} {
		if got := (Limits{RequestMemoryBytes: tc.set}).RequestBudget(tc.available); got != tc.want {
			t.Errorf("%+v: got %d", tc, got)
		}
	}
}
