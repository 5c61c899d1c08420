package replica

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// costBytes of an encoded command cost as much as one message.
const costBytes = 1 << 10

// removalCost stands for the mailboxes that the removal of an account, or one step of it, takes along.
const removalCost = 5 * state.MaxRemovedMailboxes

// estimate is the expected work of applying a command.
type estimate struct {
	account uint64 // who asked for the work; 0 for the site
	cost    uint64 // in messages copied; at most state.MaxMessages
}

// urgent reports whether c never waits for admission: it delivers mail, or it keeps acknowledged
// mail safe.
func urgent(c *storepb.Command) bool {
	switch c.Op.(type) {
	case *storepb.Command_AddMessage, *storepb.Command_QueueAttempt, *storepb.Command_QueueOutcomes, *storepb.Command_QueueRoute,
		*storepb.Command_QueuePlace, *storepb.Command_QueueFanOut, *storepb.Command_QueueHandOver,
		*storepb.Command_Have, *storepb.Command_Lost, *storepb.Command_ReportBodies:
		return true
	}
	return false
}

// estimate reads the cost off the structure of c, so that a new kind of command needs no code here:
// each UID, list element and KiB counts as one message.
func (r *Replica) estimate(c *storepb.Command) estimate {
	e := estimate{account: c.Guest, cost: uint64(proto.Size(c)/costBytes) + r.impliedMessages(c)}
	e.add(c.ProtoReflect())
	e.cost = min(e.cost, state.MaxMessages)
	return e
}

// add visits the fields in the order of their declaration, so the first account is always the same.
func (e *estimate) add(m protoreflect.Message) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		if f := fields.Get(i); m.Has(f) {
			e.addField(f, m.Get(f))
		}
	}
}

func (e *estimate) addField(f protoreflect.FieldDescriptor, v protoreflect.Value) {
	switch {
	case f.IsMap():
		e.cost += uint64(v.Map().Len())
	case f.IsList():
		e.cost += uint64(v.List().Len())
		for i := 0; f.Message() != nil && i < v.List().Len(); i++ {
			e.add(v.List().Get(i).Message())
		}
	case f.Message() != nil:
		e.add(v.Message())
	case f.Name() == "account" && f.Kind() == protoreflect.Uint64Kind && e.account == 0:
		e.account = v.Uint()
	case f.Name() == "uids" && f.Kind() == protoreflect.BytesKind:
		if set, err := store.UnpackUIDs(v.Bytes()); err == nil { // Apply refuses an invalid set
			e.cost += set.Len()
		}
	}
}

// impliedMessages returns how many messages c removes without naming them. What cannot be read
// counts as 0, and Apply reports the error.
func (r *Replica) impliedMessages(c *storepb.Command) uint64 {
	switch {
	case c.GetExpunge().GetAll():
		return r.mailboxMessages(c.GetExpunge().Account, c.GetExpunge().Mailbox)
	case c.GetDeleteMailbox() != nil:
		return r.mailboxMessages(c.GetDeleteMailbox().Account, c.GetDeleteMailbox().Mailbox)
	case c.GetRemoveAccount() != nil:
		v := r.View()
		defer v.Close()
		usage, _ := v.Usage(store.AccountID(c.GetRemoveAccount().Account))
		return uint64(max(usage.GetMessages(), 0)) + removalCost
	}
	return 0
}

func (r *Replica) mailboxMessages(account, mailbox uint64) uint64 {
	v := r.View()
	defer v.Close()
	m, _ := v.Mailbox(store.AccountID(account), store.MailboxID(mailbox))
	return uint64(m.GetMessages())
}
