package adapt

import (
	"context"

	"github.com/quorumail/quorumail/protocol/pop3/pop3d"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// POP3 adapts the replica to pop3d.Store.
func POP3(r *replica.Replica) pop3d.Store { return pop3Store{r} }

type pop3Store struct{ *replica.Replica }

func (s pop3Store) View() pop3d.View { return s.Replica.View() }

func (s pop3Store) OpenBody(ctx context.Context, id store.BodyID) (pop3d.BodyReader, error) {
	return s.Replica.OpenBody(ctx, id)
}
