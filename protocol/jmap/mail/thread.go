package mail

import (
	"context"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
)

// getThreads is RFC 8621 §3.1.
func (a *account) getThreads(_ context.Context, args *jmap.GetArgs) (*jmap.GetResult, error) {
	var found []jmap.Object
	for _, id := range args.IDs {
		if emails := a.Thread(store.ThreadID(a.number('T', id))); emails != nil {
			found = append(found, threadObject(emails))
		}
	}
	if args.IDs == nil {
		for emails := range a.Threads() {
			if found = append(found, threadObject(emails)); len(found) > jmap.MaxGet {
				break // Answer refuses so many
			}
		}
	}
	return args.Answer(a.State(a.Journal.Threads), found, []string{"emailIds"})
}

func threadObject(emails []mailindex.Email) jmap.Object {
	ids := make([]string, len(emails))
	for i, e := range emails {
		ids[i] = e.ID().String()
	}
	return jmap.Object{"id": emails[0][0].Thread.String(), "emailIds": ids}
}
