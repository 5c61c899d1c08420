package config

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/store"
)

// Bounds of what a share of the memory comes to, and of a size that is named. Under 64 MiB, what is read for each message does not stay; above
// 2 GiB, the kernel's own cache makes as much of the same memory, and costs the garbage collector nothing.
const (
	leastMemory    = 64 << 20
	mostMemory     = 2 << 30
	mostNamedBytes = 1 << 40
	mostPercent    = 60
)

// Memory is an amount of memory: a share of what the node may use, or a number of bytes.
type Memory struct {
	Percent   int64 // 0: SizeBytes holds
	SizeBytes int64
}

// Of is the amount in bytes where the node may use available bytes.
func (m Memory) Of(available int64) int64 {
	if m.Percent == 0 {
		return m.SizeBytes
	}
	return min(max(available/100*m.Percent, leastMemory), mostMemory)
}

func parseMemory(s string) (m Memory, err error) {
	digits, isShare := strings.CutSuffix(s, "%")
	if !isShare {
		m.SizeBytes, err = input.Size(s)
		if err != nil {
			return m, fmt.Errorf("%q is not a percentage or a size: use a form such as \"20%%\" or \"512MiB\"", s)
		}
		if m.SizeBytes < leastMemory || m.SizeBytes > mostNamedBytes {
			return m, fmt.Errorf("%s is out of range: choose %s to %s", store.FormatSize(m.SizeBytes), store.FormatSize(leastMemory), store.FormatSize(mostNamedBytes))
		}
		return m, nil
	}
	m.Percent, err = strconv.ParseInt(digits, 10, 32)
	if err != nil || m.Percent < 1 || m.Percent > mostPercent {
		return m, fmt.Errorf("%q is out of range: choose 1%% to %d%%", s, mostPercent)
	}
	return m, nil
}

func memory(at func(*Config) *Memory) setter {
	return func(c *Config, v any) (err error) {
		*at(c), err = parseMemory(v.(string))
		return err
	}
}

// Bounds of the automatic budget for requests. The lower one lets a request handle a message of
// 50 MiB. The upper one is enough for ordinary use on any machine.
const (
	leastRequestMemory = 128 << 20
	mostRequestMemory  = 256 << 20
)

// RequestBudget returns the size of the memory budget for requests on a node that may use
// available bytes; 0 means that the amount is unknown.
func (l Limits) RequestBudget(available int64) int64 {
	switch {
	case l.RequestMemoryBytes > 0:
		return l.RequestMemoryBytes
	case available == 0:
		return mostRequestMemory
	}
	return min(max(available/5, leastRequestMemory), mostRequestMemory)
}

func requestMemory(c *Config, v any) error {
	if v == "" {
		c.Limits.RequestMemoryBytes = 0
		return nil
	}
	return size(func(c *Config) *int64 { return &c.Limits.RequestMemoryBytes }, leastRequestMemory, mostNamedBytes)(c, v)
}

// AvailableMemory is how many bytes this process may use: those of the machine, or fewer where a control group limits it, as containers and
// service managers do, or GOMEMLIMIT does. 0 where the system does not say.
func AvailableMemory() int64 {
	available := availableMemory(os.DirFS("/"))
	if os.Getenv("GOMEMLIMIT") == "" {
		return available
	}
	// A negative argument only reads the limit. "off" is the largest int64.
	if limit := debug.SetMemoryLimit(-1); limit < cmp.Or(available, math.MaxInt64) {
		return limit
	}
	return available
}

func availableMemory(root fs.FS) int64 {
	available := machineMemory(root)
	groups, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return available
	}
	for line := range strings.Lines(string(groups)) {
		// "0::/path" of version 2, "4:memory:/path" of version 1, cgroups(7).
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) < 3 {
			continue
		}
		switch {
		case parts[1] == "":
			available = lowestLimit(root, available, "sys/fs/cgroup", parts[2], "memory.max", "memory.high")
		case strings.Contains(","+parts[1]+",", ",memory,"):
			available = lowestLimit(root, available, "sys/fs/cgroup/memory", parts[2], "memory.limit_in_bytes")
		}
	}
	return available
}

func machineMemory(root fs.FS) int64 {
	info, err := fs.ReadFile(root, "proc/meminfo")
	if err != nil {
		return 0
	}
	for s := bufio.NewScanner(bytes.NewReader(info)); s.Scan(); {
		if f := strings.Fields(s.Text()); len(f) == 3 && f[0] == "MemTotal:" {
			kib, _ := strconv.ParseInt(f[1], 10, 53) // 0 for what is no number
			return kib << 10
		}
	}
	return 0
}

// lowestLimit goes from a group up to the root: each of them limits those below. In a container the path may be one of the host's, which is not
// there; what is at the root is the container's own group then.
func lowestLimit(root fs.FS, available int64, mount, group string, files ...string) int64 {
	for at := path.Join("/", group); ; at = path.Dir(at) {
		for _, name := range files {
			raw, err := fs.ReadFile(root, path.Join(mount, at, name))
			if err != nil {
				continue
			}
			limit, err := strconv.ParseInt(strings.TrimSpace(string(raw)), 10, 64)
			if err == nil && limit > 0 && (available == 0 || limit < available) { // "max" is no limit
				available = limit
			}
		}
		if at == "/" {
			return available
		}
	}
}
