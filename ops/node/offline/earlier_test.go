package offline

import (
	"bytes"
	"maps"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestR1EarlierVersionsHaveTheSameQueueIDAndText(t *testing.T) {
	m, err := state.Open(state.Config{Self: "a", Blobs: blob.NewMemory()})
	check(t, err)
	defer m.Close()
	for i, message := range [][2]string{
		{"q1", "Subject: one\r\n\r\ntext\r\n"},
		{"q1", "X-Spam-Flag: YES\r\nSubject: one\r\n\r\ntext\r\n"},
		{"q1", "Subject: an auto-reply\r\n\r\nanother text\r\n"},
		{"q2", "Subject: two\r\n\r\ntext\r\n"},
		{"q2", "X-Spam-Flag: YES\r\nSubject: two\r\n\r\ntext\r\n"},
	} {
		c, n := small(t, message[1]), uint64(i+1)
		summary, err := mime.Summarize(strings.NewReader(message[1]))
		check(t, err)
		add := c.GetAddMessage()
		add.QueueId, add.Summary, add.Targets = message[0], summary.Marshal(), nil
		add.Queued = []*storepb.QueueEntry{{Queue: uint32(store.QueueIn), Address: "an@example.test"}}
		c.Version, c.Incarnation, c.Seq, c.Lowest, c.Server = store.FormatQueues, bytes.Repeat([]byte{2}, 16), n, n, "a"
		raw, err := proto.Marshal(c)
		check(t, err)
		check(t, m.Apply([]state.Entry{{Index: n, Term: 1, Command: raw}}))
	}
	v := m.View()
	defer v.Close()
	got, err := earlierVersions(v, []store.EmailID{2, 3, 4, 5})
	if want := map[store.EmailID]store.EmailID{2: 1}; err != nil || !maps.Equal(got, want) {
		t.Errorf("%v, %v; want %v", got, err, want)
	}
}
