package backup

import (
	"context"
	"io"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// OneNode serves the tests of repositories too, which stand outside this package because they import it.
type OneNode = oneNode

var NewNode, Mail, Flip, Quiet = newNode, mail, flip, quiet

func (n *oneNode) Add(text string) *storepb.PlacedMessage { return n.add(text) }
func (n *oneNode) Lose(p *storepb.PlacedMessage)          { n.lose(p) }
func (n *oneNode) Mail() map[store.UID]string             { return mail(n.t, n.m, n.blobs) }

func (n *oneNode) OpenBody(_ context.Context, id store.BodyID) (io.ReadCloser, int64, error) {
	return n.blobs.OpenEncoded(id)
}

func (n *oneNode) Machine() *state.Machine               { return n.m }
func (n *oneNode) Do(c *storepb.Command) *storepb.Result { return n.do(c) }
func (n *oneNode) SetLost(ids ...store.BodyID)           { n.lost = ids }
