package kv

import "syscall"

// A store keeps its least number of tables open for each filesPerShare files that the process may
// open, up to maxShares times. The three stores of a node then take about a tenth of the limit.
const (
	filesPerShare = 4096
	maxShares     = 16
)

// OpenFiles returns a value for PebbleConfig.MaxOpenFiles: least, or more if the process may open
// many files. Ten million messages take thousands of tables, and the mail of one account is spread
// over all of them. Opening a table costs many times more than a read from an open one.
func OpenFiles(least int) int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return least
	}
	return least * shares(limit.Cur)
}

func shares(fileLimit uint64) int { return int(min(max(fileLimit/filesPerShare, 1), maxShares)) }
