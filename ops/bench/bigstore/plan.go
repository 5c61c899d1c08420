package bigstore

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/bench"
)

// The accounts of a generated store.
const (
	Domain = "bigstore.test"
	// Password is that of every account.
	Password = "password of the big store"
	// ProbeAddress has Options.ProbeMessages with full text, scattered over the whole store.
	ProbeAddress = "probe@" + Domain
	// LargeAddress has 5% of all messages in its INBOX.
	LargeAddress = "large@" + Domain
)

// Address returns the address of an ordinary account, for 0 <= i < Options.Accounts. The first is
// the largest.
func Address(i int) string { return fmt.Sprintf("user%d@%s", i, Domain) }

// folderShares says how an account's messages are spread over its folders.
var folderShares = []struct {
	name  string
	share float64
}{{"INBOX", 45}, {"Archive", 25}, {"Sent", 15}, {"Projects", 8}, {"Lists", 4}, {"Trash", 2}, {"Junk", 1}}

// runMessages is the size of a block of the search index, so that the index never merges blocks.
const runMessages = 256

// The mail arrives during mailAge, and the last message at the Unix time lastArrival, the end of 2025.
const (
	mailAge     = 3 * 365 * 24 * time.Hour
	lastArrival = 1767225600
)

// folder is a mailbox with the mail that it will get.
type folder struct {
	address, name string
	messages      int
	seed          uint64
	content       bench.Content

	account, mailbox uint64 // set when the mailbox is created
}

// run is successive messages of one folder that arrive together.
type run struct {
	*folder
	first, count int     // positions in the folder
	when         float64 // from 0 to 1; it orders the runs
	before       int     // messages in earlier runs
}

// planFolders divides the messages among accounts and folders.
func planFolders(o Options) []*folder {
	seeds := rand.New(rand.NewPCG(o.Seed, 0))
	var all []*folder
	addAccount := func(address string, messages int, content bench.Content) {
		for i, n := range divide(messages, len(folderShares), func(i int) float64 { return folderShares[i].share }) {
			all = append(all, &folder{address: address, name: folderShares[i].name, messages: n, seed: seeds.Uint64(), content: content})
		}
	}
	addAccount(ProbeAddress, o.ProbeMessages, max(o.Content, bench.FullText))
	all = append(all, &folder{address: LargeAddress, name: "INBOX", messages: o.LargeMessages(), seed: seeds.Uint64(), content: o.Content})
	zipf := func(rank int) float64 { return 1 / float64(rank+20) }
	for i, n := range divide(o.Messages-o.ProbeMessages-o.LargeMessages(), o.Accounts, zipf) {
		addAccount(Address(i), n, o.Content)
	}
	return all
}

// divide splits total into parts that are proportional to their weights, and add up exactly.
func divide(total, parts int, weight func(int) float64) []int {
	sum := 0.0
	for i := range parts {
		sum += weight(i)
	}
	sizes := make([]int, parts)
	given, passed := 0, 0.0
	for i := range parts - 1 {
		passed += weight(i)
		sizes[i] = int(float64(total)*passed/sum) - given
		given += sizes[i]
	}
	sizes[parts-1] = total - given
	return sizes
}

// planRuns spreads the mail of each folder evenly over the time.
func planRuns(folders []*folder) []run {
	var runs []run
	for _, f := range folders {
		length := runMessages
		if f.address == ProbeAddress {
			length = 1
		}
		count, offset := (f.messages+length-1)/length, float64(f.seed>>11)/(1<<53)
		for i := range count {
			runs = append(runs, run{folder: f, first: i * length, count: min(length, f.messages-i*length), when: (float64(i) + offset) / float64(count)})
		}
	}
	slices.SortStableFunc(runs, func(a, b run) int { return cmp.Compare(a.when, b.when) })
	for i := 1; i < len(runs); i++ {
		runs[i].before = runs[i-1].before + runs[i-1].count
	}
	return runs
}

// arrival returns when message n of the store's total arrives.
func arrival(n, total int) time.Time {
	age := time.Duration(float64(mailAge) * float64(total-1-n) / float64(total))
	return time.Unix(lastArrival, 0).Add(-age).UTC()
}
