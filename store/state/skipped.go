package state

// maxSkipped bounds skippedCommands. Proposers have far fewer commands in flight.
const maxSkipped = 4096

// skippedCommands are commands that a later one of the same proposer has overtaken, and that are
// known not to have been applied. Concurrent commands usually reach the log out of order, and each
// would otherwise cost a search of the whole store for a result that cannot be there.
//
// It is only a hint, local to this node: a command that is missing here is looked up. It belongs to
// one generation, so a restored state starts without it.
type skippedCommands map[commandID]struct{}

type commandID struct {
	incarnation [incarnationBytes]byte
	seq         uint64
}

// note records that a command is being applied, and reports whether this is certainly the first
// time. highest is the highest sequence number that was applied of its proposer before.
func (s skippedCommands) note(id commandID, highest uint64) (first bool) {
	_, skipped := s[id]
	delete(s, id)
	if id.seq <= highest {
		return skipped
	}
	if gap := id.seq - highest - 1; gap <= maxSkipped {
		if len(s)+int(gap) > maxSkipped {
			clear(s) // abandoned commands never arrive
		}
		for seq := highest + 1; seq < id.seq; seq++ {
			s[commandID{id.incarnation, seq}] = struct{}{}
		}
	}
	return true
}
