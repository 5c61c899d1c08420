package mail

import (
	"context"

	"github.com/quorumail/quorumail/protocol/jmap"
)

// maxListedKeywords is the number of keywords after which Keyword/list stops looking for more.
const maxListedKeywords = 500

// listKeywords implements Keyword/list, from which webmail learns of the tags of other mail clients.
func (a *account) listKeywords(_ context.Context, args *accountArgs) (jmap.Object, error) {
	return jmap.Object{"accountId": args.AccountID, "list": jmap.List[string](a.KeywordsInUse(maxListedKeywords))}, nil
}
