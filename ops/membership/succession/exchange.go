package succession

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
)

const (
	// exchangeTimeout is also the longest that an unreachable member delays the start of a node.
	exchangeTimeout = 1500 * time.Millisecond
	// answerTimeout replaces it where no start is waiting. It allows for a slow link between two sites.
	answerTimeout   = 10 * time.Second
	maxMessageBytes = 4 << 10
)

// Peer is another member of a cluster.
type Peer struct {
	ID        cluster.ServerID `json:"id"`
	Name      string           `json:"name,omitempty"`
	Addresses []string         `json:"addresses"` // the likeliest first
}

// The roles in which a node speaks.
const (
	roleMember     = "member"     // an ordinary member
	roleSuccessor  = "successor"  // the sender was recovered into a new cluster
	roleSuperseded = "superseded" // the sender has stopped because another node was recovered
)

// message is what each side of a connection sends, once.
type message struct {
	Role string `json:"role"`
	Name string `json:"name,omitempty"` // of the sender
	// Notice describes the recovery. With roleMember, it is one that the sender is checking.
	Notice Notice `json:"notice,omitzero"`
	// Confirmed means that an administrator has declared the successor to be no rehearsal.
	Confirmed bool `json:"confirmed,omitempty"`
	// OriginalAlive means that the sender reaches the node that the successor claims to replace.
	OriginalAlive bool `json:"original_alive,omitempty"`
	// OriginalRemoved means that the original in the notice that is being answered was removed from
	// the cluster. A member that was down may not know that.
	OriginalRemoved bool `json:"original_removed,omitempty"`
	// Data asks a superseded node to keep the connection open and serve its mail on it. In the
	// reply, it means that the node does so.
	Data bool `json:"data,omitempty"`

	older bool // the node is running, but does not support this protocol
}

// readMessage reads one line. Nothing follows it until it has been answered.
func readMessage(r io.Reader) (m message, err error) {
	line, err := bufio.NewReaderSize(r, maxMessageBytes).ReadSlice('\n')
	if err == nil {
		err = json.Unmarshal(line, &m)
	}
	if err != nil {
		return message{}, fmt.Errorf("read a succession message: %w", err)
	}
	return m, nil
}

// answer is the message of a peer, and the address at which it answered.
type answer struct {
	message
	from    Peer
	address string
}

// askAll sends m to all addresses of the peers, and returns the answers.
func askAll(ctx context.Context, self *transport.Identity, peers []Peer, m message) (answers []answer) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	var wg sync.WaitGroup
	var mu sync.Mutex
	for _, p := range peers {
		for _, address := range p.Addresses {
			wg.Go(func() {
				reply, err := ask(ctx, self, p.ID, address, m)
				if err != nil {
					return // unreachable members are reported elsewhere
				}
				mu.Lock()
				defer mu.Unlock()
				answers = append(answers, answer{reply, p, address})
			})
		}
	}
	wg.Wait()
	return answers
}

func ask(ctx context.Context, self *transport.Identity, id cluster.ServerID, address string, m message) (message, error) {
	c, err := self.DialSuccession(ctx, string(id), address)
	if errors.Is(err, transport.ErrOlderPeer) {
		return message{Role: roleMember, older: true}, nil
	} else if err != nil {
		return message{}, err
	}
	defer c.Close()
	return exchange(ctx, c, m)
}

func exchange(ctx context.Context, c net.Conn, m message) (message, error) {
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	if err := json.NewEncoder(c).Encode(m); err != nil {
		return message{}, err
	}
	return readMessage(c)
}

// respond reads the message of a node that has connected, and sends the result of reply. It returns
// what it has sent, if anything.
func respond(c net.Conn, reply func(message) message) message {
	if c.SetDeadline(time.Now().Add(answerTimeout)) != nil {
		return message{}
	}
	got, err := readMessage(c)
	if err != nil {
		return message{}
	}
	m := reply(got)
	if json.NewEncoder(c).Encode(m) != nil {
		return message{} // the peer asks again
	}
	return m
}
