package bigstore

import (
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

// body is what a node computes when it accepts a message.
type body struct {
	from      string
	digest    [32]byte
	container []byte
	summary   []byte
	raw       []byte
}

// message is a body with the command that puts it into a folder.
type message struct {
	container []byte
	add       *storepb.AddMessage
	arrived   time.Time
}

// generator creates the messages of runs. It may be used concurrently.
type generator struct {
	seed     uint64
	total    int
	spoolDir string
	shared   sync.Map // size class → func() (*body, error)
	raw      sync.Map // digest → raw bytes of a shared body
}

const (
	// sharedBytes is the size above which compact messages are copies. They are a third of the
	// messages, but would take most of the time for hashing and parsing.
	sharedBytes = 32 << 10
	// sizeClasses is the number of different copied messages while the size grows by a factor of e.
	sizeClasses = 50
)

func (g *generator) messages(r run) ([]message, error) {
	messages := make([]message, r.count)
	for i := range messages {
		var err error
		if messages[i], err = g.message(r.folder, r.first+i, arrival(r.before+i, g.total)); err != nil {
			return nil, fmt.Errorf("generate message %d in %s of %s: %w", r.first+i, r.name, r.address, err)
		}
	}
	return messages, nil
}

// message generates message n of a folder. The caller completes the BodyRef.
func (g *generator) message(f *folder, n int, arrived time.Time) (message, error) {
	random := rand.New(rand.NewPCG(^f.seed, uint64(n)))
	b, threadKeys, err := g.body(bench.Stored{Seed: f.seed, N: n, To: f.address, Date: arrived, SizeBytes: bench.StoredSize(f.seed, n), Content: f.content}, random)
	if err != nil {
		return message{}, err
	}
	id := store.NewBodyID(b.digest, [store.NonceBytes]byte(binary.BigEndian.AppendUint64(nil, random.Uint64())))
	target := &storepb.Target{Account: f.account, Mailbox: f.mailbox, InternalDateUnix: arrived.Unix()}
	target.Flags, target.Keywords = chooseFlags(random)
	return message{container: b.container, arrived: arrived, add: &storepb.AddMessage{
		Body:    &storepb.BodyRef{Id: id[:], RawBytes: int64(len(b.raw)), EncodedBytes: int64(len(b.container))},
		Summary: b.summary, ThreadKeys: threadKeys, Targets: []*storepb.Target{target},
		QueueId: fmt.Sprintf("%016X", random.Uint64()), EnvelopeFrom: b.from,
	}}, nil
}

func (g *generator) body(s bench.Stored, random *rand.Rand) (b *body, threadKeys []uint64, err error) {
	if s.Content == bench.Compact && s.SizeBytes > sharedBytes {
		// The copies have one Message-ID, which would put them all into one thread.
		b, err = g.sharedBody(s.SizeBytes)
		return b, []uint64{random.Uint64() | 1<<63}, err
	}
	if b, err = g.encode(s); err != nil {
		return nil, nil, err
	}
	return b, replica.ThreadKeys(b.summary), nil
}

// sharedBody returns a message to all staff that has about the given size.
func (g *generator) sharedBody(sizeBytes int) (*body, error) {
	class := int(math.Log(float64(sizeBytes)) * sizeClasses)
	get, _ := g.shared.LoadOrStore(class, sync.OnceValues(func() (*body, error) {
		size := int(math.Exp(float64(class) / sizeClasses))
		b, err := g.encode(bench.Stored{Seed: g.seed + uint64(class), To: "staff@" + Domain, Date: arrival(0, g.total), SizeBytes: size})
		if err == nil {
			g.raw.Store(b.digest, b.raw)
		}
		return b, err
	}))
	return get.(func() (*body, error))()
}

func (g *generator) encode(s bench.Stored) (*body, error) {
	mail := s.Mail()
	encoder := blob.EncoderConfig{SpoolDir: g.spoolDir, DecodeBase64: s.Content == bench.Incompressible}.NewEncoder()
	defer encoder.Close()
	summarizer := mime.NewSummarizer()
	if _, err := io.MultiWriter(encoder, summarizer).Write(mail.Data); err != nil {
		return nil, err
	}
	encoded, err := encoder.Finish()
	if err != nil {
		return nil, err
	}
	defer encoded.Close()
	b := &body{from: mail.From, digest: encoded.Digest, raw: mail.Data, container: encoded.Bytes(), summary: summarizer.Summary().Marshal()}
	if b.container == nil { // it was spooled
		b.container, err = io.ReadAll(encoded.Open())
	}
	return b, err
}

func chooseFlags(random *rand.Rand) (flags uint32, keywords []string) {
	for _, f := range []struct {
		flag    store.Flags
		percent int
	}{{store.FlagSeen, 90}, {store.FlagAnswered, 12}, {store.FlagFlagged, 3}} {
		if random.IntN(100) < f.percent {
			flags |= uint32(f.flag)
		}
	}
	if random.IntN(100) < 4 {
		keywords = []string{"$Forwarded"}
	}
	return flags, keywords
}
