package textindex

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Peers are the nodes that have an index of the same mail.
type Peers interface {
	// Nodes returns this node, and the reachable nodes including it, in the same order on each node.
	Nodes() (self store.ServerID, all []store.ServerID)
	// Ask returns the result of Index.Answer on another node.
	Ask(ctx context.Context, node store.ServerID, request []byte) ([]byte, error)
}

const (
	// copyDelay is the head start of an account's indexer, and the least time between two requests
	// for a block.
	copyDelay = 250 * time.Millisecond
	// takeOverAfter is how long a message waits for another node to index it.
	takeOverAfter = 20 * time.Second
	askTimeout    = 2 * time.Second
	// maxAskTime is how long a node's answers may take in one round, because all other mail waits meanwhile.
	maxAskTime = 10 * time.Second
	// askCost is about the CPU time of a request. The rest of its duration is waiting.
	askCost = 100 * time.Microsecond
	// peerPause is how long a node is not asked after a failure.
	peerPause = 30 * time.Second
)

// blockRequest asks for the stored block that has a message.
type blockRequest struct {
	Format    int
	Documents bool // their text is indexed
	Account   store.AccountID
	Mailbox   store.MailboxID
	UID       store.UID
}

// The first byte of an answer.
const (
	answerLater   = 'l' // the message is not indexed yet
	answerRefused = 'r' // followed by the UID below which the asking node must read the messages
	answerBlock   = 'b' // followed by allSections as they are stored, each with its length
)

func refusal(below store.UID) []byte {
	return binary.BigEndian.AppendUint32([]byte{answerRefused}, uint32(below))
}

// Answer answers Peers.Ask. The answer has text of messages, so the caller must check who asks.
func (x *Index) Answer(request []byte) (answer []byte, err error) {
	var req blockRequest
	if err := json.Unmarshal(request, &req); err != nil {
		return nil, err
	}
	if req.Format != format || req.Documents != (x.attachments.extractor != nil) {
		return nil, errors.New("the search index has another format or other settings")
	}
	rebuilding := x.rebuilding(req.Account, req.Mailbox)
	err = x.read(func(r kv.Reader) error {
		box := boxKey(req.Account, req.Mailbox)
		m, err := readMeta(r, box)
		switch {
		case err != nil:
		case req.UID < m.below:
			answer, err = x.storedBlock(r, req)
		case m.below < rebuilding || x.cfg.Mail.Ready() != nil:
			answer = refusal(^store.UID(0))
		default:
			answer = []byte{answerLater}
		}
		return err
	})
	return answer, err
}

// rebuilding returns job.readBelow of a mailbox.
func (x *Index) rebuilding(account store.AccountID, mailbox store.MailboxID) store.UID {
	x.backlog.mu.Lock()
	defer x.backlog.mu.Unlock()
	if j := x.backlog.jobs[account][mailbox]; j != nil {
		return j.readBelow
	}
	return 0
}

// storedBlock answers a request for an indexed message. Words of expunged messages are not sent.
func (x *Index) storedBlock(r kv.Reader, req blockRequest) ([]byte, error) {
	box := boxKey(req.Account, req.Mailbox)
	var list listed
	if err := x.blocksBefore(r, box, req.UID+1, func(l listed) bool { list = l; return false }); err != nil {
		return nil, err
	}
	if !slices.Contains(list.uids, req.UID) { // it was expunged
		return refusal(req.UID + 1), nil
	}
	if current, err := x.isCurrent(req.Account, req.Mailbox, list); err != nil || !current {
		return refusal(list.below()), err
	}
	answer := []byte{answerBlock}
	for _, sec := range allSections {
		value, err := r.Get(blockKey(box, sec, list.uids[0]))
		if err != nil {
			return nil, err
		}
		answer = append(binary.AppendUvarint(answer, uint64(len(value))), value...)
	}
	return answer, nil
}

// isCurrent reports whether a block lists exactly the messages that this node has in its range of UIDs.
func (x *Index) isCurrent(account store.AccountID, mailbox store.MailboxID, list listed) (bool, error) {
	n := 0
	err := x.view(func(v View) error {
		return v.Entries(account, mailbox, list.uids[0], func(uid store.UID, e *storepb.Entry) bool {
			if uid != list.uids[n] || e.RawBytes != list.bytes[n] {
				return false
			}
			n++
			return n < len(list.uids)
		})
	})
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	return n == len(list.uids), err
}

// indexers returns a function that names the node that indexes an account, or "" for this node.
// Nodes that disagree about it only repeat work, or wait for takeOverAfter.
func (x *Index) indexers() func(store.AccountID) store.ServerID {
	var self store.ServerID
	var all []store.ServerID
	if x.cfg.Peers != nil {
		self, all = x.cfg.Peers.Nodes()
	}
	return func(account store.AccountID) store.ServerID {
		if len(all) == 0 {
			return ""
		}
		if node := all[uint64(account)%uint64(len(all))]; node != self && !x.avoids(node) {
			return node
		}
		return ""
	}
}

func (x *Index) avoids(node store.ServerID) bool { return time.Since(x.peerFailed[node]) < peerPause }
