package checker

import (
	"testing"

	"github.com/quorumail/quorumail/jepsen/history"
)

func TestVanishedMessageMustFitBetweenItsNeighbours(t *testing.T) {
	for uid, valid := range map[uint32]bool{3: false, 5: true, 7: false} {
		c := newCopied(&history.Mailbox{UIDNext: 5, Messages: []history.Message{{UID: 2}}})
		c.hear(&history.News{Event: history.Exists, Number: 3})
		c.hear(&history.News{Event: history.Shown, Number: 3, Message: &history.Message{UID: 6}})
		if _, wrong := c.vanish([][2]uint32{{uid, uid}}); (wrong == "") != valid {
			t.Errorf("VANISHED %d in [2 ? 6]: %q", uid, wrong)
		}
	}
}
