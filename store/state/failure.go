package state

import (
	"encoding/hex"
	"fmt"
	"runtime/debug"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/storepb"
)

// CommandID identifies a command on all nodes, however often it is in the log.
type CommandID string

func idOf(c *storepb.Command) CommandID {
	return CommandID(fmt.Sprintf("%x-%d", c.Incarnation, c.Seq))
}

// ParseCommandID reads an id that a CommandError has printed.
func ParseCommandID(text string) (CommandID, error) {
	first, second, _ := strings.Cut(strings.TrimSpace(text), "-")
	incarnation, badHex := hex.DecodeString(first)
	seq, badNumber := strconv.ParseUint(second, 10, 64)
	if badHex != nil || badNumber != nil || len(incarnation) != incarnationBytes {
		return "", store.Errorf(store.ErrInvalid, "%q is not a command id: copy it from the node's log", text)
	}
	return idOf(&storepb.Command{Incarnation: incarnation, Seq: seq}), nil
}

// CommandError is the failure of one command in Apply. If its cause is a bug, every node stops with
// the same error at every start, until the command is skipped (Config.Skip).
type CommandError struct {
	ID        CommandID
	Operation string // as in store.proto, such as "add_message"
	Account   string // the first account that the command names, or ""
	Err       error
}

func (e *CommandError) Error() string {
	about := e.Operation
	if e.Account != "" {
		about += " for " + e.Account
	}
	return fmt.Sprintf("the command %s (%s) failed: %v. If the other nodes keep running, replace this node. "+
		"If they stop too, run this on every node: quorumail skip-command %[1]s", e.ID, about, e.Err)
}

func (e *CommandError) Unwrap() error { return e.Err }

// execute carries out a command that has not been seen before, unless it is to be skipped.
func (b *batch) execute(c *storepb.Command, raw []byte) (res *storepb.Result, err error) {
	if skip := b.m.cfg.Skip; skip != nil {
		if skipped, err := skip(idOf(c), raw); err != nil || skipped {
			return refuse(store.ErrInvalid, "an administrator has skipped this command"), err
		}
	}
	defer func() {
		if p := recover(); p != nil {
			b.m.cfg.Logger.Error("a command panicked in Apply", "pkg", "state", "index", b.pos.Index, "stack", string(debug.Stack()))
			err = fmt.Errorf("panic: %v", p)
		}
		if err != nil {
			err = b.m.describeFailure(c, err)
		}
	}()
	if res, err = b.operation(c); err != nil {
		return nil, err
	}
	if strings.HasSuffix(c.GetCreateMailbox().GetName(), broken.FatalFolder) && broken.On(broken.ApplyPanics) {
		panic("deliberately broken")
	}
	if err := b.writeJournals(); err != nil {
		return nil, err
	}
	if err := b.writeLedger(res); err != nil {
		return nil, err
	}
	return res, b.writeMailEvents(res)
}

// describeFailure reads the store, because the batch may be in any condition.
func (m *Machine) describeFailure(c *storepb.Command, cause error) *CommandError {
	command := c.ProtoReflect()
	op := command.WhichOneof(command.Descriptor().Oneofs().ByName("op"))
	e := &CommandError{ID: idOf(c), Operation: string(op.Name()), Err: cause}
	if e.Account = c.GetPutAccount().GetAccount().GetAddress(); e.Account != "" {
		return e
	}
	if id := firstAccount(command); id != 0 {
		a := &storepb.Account{Address: fmt.Sprint("account ", id)}
		_, _ = load(m.db, key(tabAccount, id), a) // the number will do
		e.Account = a.Address
	}
	return e
}

// firstAccount returns the first field named "account" that is set, at any depth, or 0.
func firstAccount(m protoreflect.Message) (id uint64) {
	fields := m.Descriptor().Fields()
	for i := 0; i < fields.Len() && id == 0; i++ {
		switch f := fields.Get(i); {
		case !m.Has(f):
		case f.Name() == "account" && f.Kind() == protoreflect.Uint64Kind:
			id = m.Get(f).Uint()
		case f.Message() != nil && f.IsList():
			for list, k := m.Get(f).List(), 0; k < list.Len() && id == 0; k++ {
				id = firstAccount(list.Get(k).Message())
			}
		case f.Message() != nil:
			id = firstAccount(m.Get(f).Message())
		}
	}
	return id
}
