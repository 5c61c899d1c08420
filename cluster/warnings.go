package cluster

import (
	"log/slog"
	"net"
	"strings"
	"time"

	"golang.org/x/time/rate"
)

// raftWarnings passes Raft's warnings on to the log. Those that Raft repeats with every try, as while a member or the majority is away, are told
// once an hour; level debug has them all.
type raftWarnings struct {
	log      *slog.Logger
	repeated map[string]*rate.Sometimes // by Raft's words; never changed
}

func newRaftWarnings(log *slog.Logger) raftWarnings {
	w := raftWarnings{log, map[string]*rate.Sometimes{}}
	for _, words := range []string{"failed to heartbeat to", "failed to appendEntries to", "failed to contact:", "failed to make requestVote RPC",
		"failed to install snapshot", "failed to send snapshot to", "Election timeout reached", "pre-vote campaign failed", "rejecting pre-vote request",
		"nothing new to snapshot", "failed to decode incoming command", "failed to flush response", "failed to get log"} {
		w.repeated[words] = &rate.Sometimes{Interval: time.Hour}
	}
	return w
}

func (w raftWarnings) Write(p []byte) (int, error) {
	text, say := strings.TrimSpace(string(p)), w.log.Info
	if strings.Contains(text, net.ErrClosed.Error()) {
		say = w.log.Debug // this node has cut the connection itself
	}
	for words, seldom := range w.repeated {
		if strings.Contains(text, words) {
			say = w.log.Debug
			seldom.Do(func() { say = w.log.Info })
			break
		}
	}
	say("raft", "pkg", "cluster", "text", text)
	return len(p), nil
}
