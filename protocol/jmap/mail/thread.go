package mail

import (
	"context"
	"iter"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
)

// getThreads is RFC 8621 §3.1.
func (a *account) getThreads(_ context.Context, args *jmap.GetArgs) (*jmap.GetResult, error) {
	const emailBytes = 100 // its place in the thread, its id, and that as JSON
	var found []jmap.Object
	scratch, need := a.call.Memory().Scratch(), int64(0)
	for emails := range a.threads(args.IDs) {
		need += emailBytes * int64(len(emails))
		if err := scratch.Need(need); err != nil {
			return nil, err
		}
		if found = append(found, threadObject(emails)); len(found) > jmap.MaxGet {
			break // Answer refuses so many
		}
	}
	return args.Answer(a.State(a.Journal.Threads), found, []string{"emailIds"})
}

// threads walks the threads that exist among ids, or all if ids is nil.
func (a *account) threads(ids []string) iter.Seq[[]mailindex.Email] {
	if ids == nil {
		return a.Threads()
	}
	return func(yield func([]mailindex.Email) bool) {
		for _, id := range ids {
			if emails := a.Thread(store.ThreadID(a.number('T', id))); emails != nil && !yield(emails) {
				return
			}
		}
	}
}

func threadObject(emails []mailindex.Email) jmap.Object {
	ids := make([]string, len(emails))
	for i, e := range emails {
		ids[i] = e.ID().String()
	}
	return jmap.Object{"id": emails[0][0].Thread.String(), "emailIds": ids}
}
