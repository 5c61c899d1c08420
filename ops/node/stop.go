package node

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/supervisor"
)

// handOverTimeout bounds the search for another leader at the end. Without a majority there is none.
const handOverTimeout = 5 * time.Second

// leave makes others take this node's place while its sessions still run: if the node leads, it hands over.
// What its sessions have under way goes on through the next leader.
func (n *node) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), handOverTimeout)
	defer cancel()
	begin := time.Now()
	if err := n.member.cluster.HandOver(ctx, n.member.maintenance.Drained()...); err != nil {
		n.log.Warn("hand over the lead", "pkg", "node", "err", err)
	}
	n.mailflow.leaveQueue(ctx)
	n.log.Info("the sessions end", "pkg", "node", "after", time.Since(begin))
}

// leaveQueue gives this node's queue to the others, within a bound.
func (f *mailflow) leaveQueue(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := f.queue.Leave(ctx); err != nil {
		f.log.Warn("hand over the queue", "pkg", "node", "err", err)
	}
}

// restOfAStop is what a node asks of systemd for all that follows on the wait for answers.
const restOfAStop = time.Minute

// awaitAnswers waits for other systems that have a whole message of this node's and did not say yet whether they take it: nobody else can hear that, and
// without it they would get the message again. The node serves no client any more, but votes and keeps its copy. It ends with queue.answer_wait,
// or when the node is told once more to stop.
func (f *mailflow) awaitAnswers(ctx context.Context, systemd *supervisor.Notifier) {
	longest := config.QueueAnswerWait.From(f.directory.Lookup)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), longest)
	defer cancel()
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	if k := f.queue.Unanswered(); k > 0 {
		f.log.Info("other systems have messages and did not say yet whether they take them: this node waits; tell it again to stop, and they may come twice",
			"pkg", "node", "count", k, "longest", longest)
		systemd.Delay(longest+restOfAStop, "other sites have not said yet whether they take its last messages")
	}
	unanswered, err := f.queue.AwaitAnswers(ctx)
	if unanswered > 0 {
		f.log.Warn("other systems did not say whether they take messages, and may get them twice", "pkg", "node", "count", unanswered)
	}
	if err != nil {
		f.log.Warn("hand over the rest of the queue", "pkg", "node", "err", err)
	}
}
