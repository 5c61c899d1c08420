package state

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// CommandVersion is the format of commands that this program writes, and the newest that it knows. A command's own version decides how it is
// applied: one of an older version has the effect that it had in the programs of its time, for those may apply it beside this one.
const CommandVersion = 10

// firstVersion is what a cluster understands whose version was never raised. It is not this program's: another program would differ.
const firstVersion = 1

// Entry is one committed entry of the log. Command is nil for entries that only move the position.
type Entry struct {
	Index, Term   uint64
	Command       []byte
	Configuration *storepb.LogPosition // set for a change of membership: its Servers and ConfigurationIndex
}

// MailboxRef names a mailbox that changed; Mailbox is 0 when the account's list of mailboxes did, store.Annotations when an annotation did, store.Memos
// when a memo did. The zero MailboxRef says that somebody may see other mailboxes of others than before.
type MailboxRef struct {
	Account store.AccountID
	Mailbox store.MailboxID
}

// AppliedResult is what a command answered.
type AppliedResult struct {
	Incarnation [16]byte
	Seq         uint64
	Result      *storepb.Result
}

// Applied is what a batch of entries did.
type Applied struct {
	Index       uint64
	Results     []AppliedResult
	Changed     []MailboxRef
	Credentials []store.AccountID // accounts whose credentials changed
	Revoked     []store.AccountID // accounts of which a login that was right may be right no longer
	Settings    bool
	Directory   bool                  // a domain, an account or an alias may have changed
	Cluster     bool                  // the replicated time, the upload epoch or another field of the cluster's record changed
	Dropped     []store.BodyID        // bodies that nothing refers to any longer
	Tiered      []store.BodyID        // bodies that moved from the nodes to the object store
	Purged      bool                  // mail that was kept for undelete was deleted permanently
	Missing     bool                  // some server may lack bodies that it did not lack before
	Queued      []*storepb.QueueEntry // that this server owns since, or that became due at another time; not to be changed
	Rules       bool                  // rules, routes, or the alias domains that rules match changed
	Restored    bool                  // a checkpoint replaced everything; the other fields but Index say nothing

	// HashRequested is set if the last entry changed a HashRequestMemo. A View that is taken during
	// the announcement shows the state at Index.
	HashRequested bool
}

// Config says where the state lives.
type Config struct {
	Dir     string     // empty: in memory
	FS      vfs.FS     // of Dir; nil: the operating system's
	Cache   *kv.Cache  // of the store's blocks; nil: one of its own
	Blobs   blob.Store // where inline bodies go
	Self    store.ServerID
	Logger  *slog.Logger // nil: none
	OnFatal func(error)  // must end the process

	// MemTableBytes and NoSpareLogs are those of kv.PebbleConfig. NoSpareLogs also turns its DeepLevel0 off.
	MemTableBytes uint64
	NoSpareLogs   bool

	// Skip is asked before a command is carried out. If it reports true, the command is refused
	// instead. Its error ends Apply. All nodes must skip the same commands. Nil: none is skipped.
	Skip func(id CommandID, command []byte) (bool, error)
	// RefuseDiverged makes Restore and Incoming.Activate fail with ErrDiverged or ErrOlder instead of
	// dropping commands that were applied.
	RefuseDiverged bool

	// Tests make these small; 0 is the default.
	commitBytes int   // so that one Apply takes several batches
	keptNotes   int64 // so that notes of expunged messages are forgotten

	trackedBytes uint64 // replaces minTrackedBytes
}

// Machine is the replicated state on this node. Apply and Restore are called one at a time; everything else may be called at any time.
type Machine struct {
	cfg       Config
	mu        sync.RWMutex // held for writing while the store is replaced
	db        *generation  // guarded by mu
	restores  uint64       // guarded by mu
	posMu     sync.Mutex
	pos       *storepb.LogPosition // never changed in place; guarded by posMu
	needsAll  atomic.Bool          // keyNeedsAll is there
	replacing atomic.Bool          // Restore or an Incoming uses the next store
	synced    atomic.Uint64        // the inline bodies up to this index are durable
	noted     uint64               // of synced, what keySynced says; of Apply
	onApplied []func(Applied)
	listings  *listings
	writeback bodyWriteback
	tracking  atomic.Pointer[trackingRequest] // nil before the first TrackChanges

	oldestAccepted atomic.Uint64 // see AcceptOlder
}

// Open opens or makes the state.
func Open(cfg Config) (*Machine, error) {
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	cfg.FS = cmp.Or(cfg.FS, vfs.Default)
	cfg.commitBytes = cmp.Or(cfg.commitBytes, commitBytes)
	cfg.keptNotes = cmp.Or(cfg.keptNotes, keptNotes)
	cfg.trackedBytes = cmp.Or(cfg.trackedBytes, minTrackedBytes)
	m := &Machine{cfg: cfg, listings: newListings(cfg.Cache)}
	if err := m.openCurrent(); err != nil {
		return nil, err
	}
	if err := m.readLocal(); err != nil {
		return nil, errors.Join(fmt.Errorf("open the state: %w", err), m.db.Close())
	}
	return m, nil
}

// readLocal reads what the machine keeps in memory of its store.
func (m *Machine) readLocal() error {
	pos, err := readPosition(m.db)
	if err != nil {
		return err
	}
	m.posMu.Lock()
	m.pos = pos
	m.posMu.Unlock()
	all, err := has(m.db, keyNeedsAll)
	if err != nil {
		return err
	}
	m.needsAll.Store(all)
	version, err := clusterVersion(m.db)
	if err != nil {
		return err
	}
	return m.db.RaiseFormat(version) // no member can go back behind it
}

// clusterVersion is the format of commands that all members know; an error if this program is too old for it.
func clusterVersion(r kv.Reader) (uint32, error) {
	cr := &storepb.ClusterRecord{}
	if _, err := load(r, key(tabCluster), cr); err != nil {
		return 0, err
	}
	if cr.Version > CommandVersion {
		return 0, fmt.Errorf("the cluster uses data format %d, but this version supports only %d; upgrade this node", cr.Version, CommandVersion)
	}
	return cr.Version, nil
}

// Close ends the use of the state. What Views are still open end it only when they close.
func (m *Machine) Close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writeback.done.Wait()
	m.listings.close()
	return m.db.release()
}

func readPosition(r kv.Reader) (*storepb.LogPosition, error) {
	pos := &storepb.LogPosition{}
	_, err := load(r, keyPosition, pos)
	if err != nil {
		return nil, fmt.Errorf("read the position of the state: %w", err)
	}
	return pos, nil
}

// Position is how far the state is. It must not be changed.
func (m *Machine) Position() *storepb.LogPosition {
	m.posMu.Lock()
	defer m.posMu.Unlock()
	return m.pos
}

// OnApplied registers who is told of each batch, in order, after its commit. Register before the first Apply.
func (m *Machine) OnApplied(f func(Applied)) { m.onApplied = append(m.onApplied, f) }

// batch is what Apply has not committed yet.
type batch struct {
	kv.Batch
	m       *Machine
	pos     *storepb.LogPosition
	cmd     *storepb.Command
	applied Applied
	changed map[MailboxRef]bool
	lim     *limits                 // nil until they are needed
	events  map[uint64]*eventWriter // of the command, by account
	spent   keptWork                // by the command
	ledger  ledgerWriter            // of the command
	tracked *trackedBatch           // nil unless changes are tracked
	encoded []byte                  // the buffer of save; Set copies it

	mailEvents []mailEvent     // of the command
	groups     map[string]bool // addresses that the command has found to be groups
}

// commitBytes is how much a batch collects before it is committed, between two entries. One entry may add MaxWrittenBytes and what belongs to them.
const commitBytes = 32 << 20

// Apply applies entries in order. How many the caller brings at a time decides nothing: what they do is committed in as many steps as its size
// asks for, each with the position that it leads to. An error means that this node cannot go on: it does not know a command, or its disk failed.
func (m *Machine) Apply(entries []Entry) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for {
		n, err := m.applyBatch(entries)
		if err != nil {
			clear(m.db.skipped) // it has notes from the batch that was dropped
			return err
		}
		if entries = entries[n:]; len(entries) == 0 {
			return nil
		}
	}
}

// applyBatch applies as many entries as one batch takes, and returns their number.
func (m *Machine) applyBatch(entries []Entry) (n int, err error) {
	writes, tracked, err := m.newApplyBatch()
	if err != nil {
		return 0, fmt.Errorf("prepare change tracking: %w", err)
	}
	b := &batch{Batch: m.db.memory.Combine(writes), m: m, pos: proto.CloneOf(m.Position()), changed: map[MailboxRef]bool{}, tracked: tracked}
	defer b.Close()
	for n < len(entries) && b.Len() < m.cfg.commitBytes && !b.applied.HashRequested {
		if err := b.applyEntry(entries[n]); err != nil {
			return 0, fmt.Errorf("apply entry %d: %w", entries[n].Index, err)
		}
		tracked.endEntry(entries[n])
		n++
	}
	if err := b.save(keyPosition, b.pos); err != nil {
		return 0, err
	}
	if err := b.noteSynced(); err != nil {
		return 0, err
	}
	if err := b.Commit(false); err != nil {
		return 0, fmt.Errorf("commit up to entry %d: %w", b.pos.Index, err)
	}
	m.posMu.Lock()
	m.pos = b.pos
	m.posMu.Unlock()
	b.applied.Index = b.pos.Index
	for ref := range b.changed {
		b.applied.Changed = append(b.applied.Changed, ref)
	}
	m.announce(b.applied)
	return n, nil
}

// applyEntry applies one entry, unless the state is behind it already.
func (b *batch) applyEntry(e Entry) error {
	if e.Index <= b.pos.Index {
		return nil
	}
	b.pos.Index, b.pos.Term = e.Index, e.Term
	if c := e.Configuration; c != nil {
		b.pos.ConfigurationIndex, b.pos.Servers = c.ConfigurationIndex, c.Servers
	}
	if e.Command == nil {
		return nil
	}
	return b.applyCommand(e.Command)
}

func (m *Machine) announce(a Applied) {
	for _, f := range m.onApplied {
		f(a)
	}
}

// applyCommand applies one command once: a repeated id gets the stored result, one below the lowest outstanding is rejected.
func (b *batch) applyCommand(raw []byte) error {
	c, err := decodeCommand(raw)
	if err != nil {
		return fmt.Errorf("decode the command: %w", err)
	}
	if c.Version == 0 || c.Version > CommandVersion || c.Group != group || c.Op == nil || hasUnknown(c) {
		return fmt.Errorf("a command (format %d, group %d) has an operation or field that this version does not support; upgrade this node", c.Version, c.Group)
	}
	if !properID(c) {
		// No node proposes such a thing. To stop at it would stop all nodes, for ever; to skip it is the same on all of them.
		b.m.cfg.Logger.Error("skipped a command with an invalid id", "pkg", "state", "index", b.pos.Index)
		return nil
	}
	b.cmd, b.spent, b.groups = c, keptWork{}, nil
	res, err := b.once(c, raw)
	if err != nil {
		return err
	}
	b.applied.Results = append(b.applied.Results, AppliedResult{[16]byte(c.Incarnation), c.Seq, res})
	return nil
}

func properID(c *storepb.Command) bool {
	return len(c.Incarnation) == incarnationBytes && c.Seq > 0 && c.Lowest > 0 && c.Lowest <= c.Seq && (c.Server == "" || validServerID(c.Server))
}

func (b *batch) once(c *storepb.Command, raw []byte) (*storepb.Result, error) {
	inc := &storepb.Incarnation{Lowest: 1, Server: c.Server}
	if _, err := load(b, key(tabIncarnation, c.Incarnation), inc); err != nil {
		return nil, err
	}
	if inc.Retired || c.Seq < inc.Lowest && !broken.On(broken.Dedupe) {
		return refuse(store.ErrUnavailable, "the proposing node abandoned this command"), nil
	}
	first := b.m.db.skipped.note(commandID{[incarnationBytes]byte(c.Incarnation), c.Seq}, inc.Highest)
	if !first && !broken.On(broken.Dedupe) {
		old := &storepb.Result{}
		if found, err := load(b, key(tabResult, c.Incarnation, c.Seq), old); err != nil || found {
			return old, err
		}
	}
	if err := b.forgetResults(c.Incarnation, inc.Lowest, min(c.Lowest, inc.Highest+1)); err != nil {
		return nil, err
	}
	inc.Lowest, inc.Highest = max(inc.Lowest, c.Lowest), max(inc.Highest, c.Seq)
	if inc.LastIndex == 0 {
		inc.LastIndex = b.pos.Index
	}
	if err := b.save(key(tabIncarnation, c.Incarnation), inc); err != nil {
		return nil, err
	}
	if len(raw) > MaxCommandBytes {
		return b.keepResult(c, refuse(store.ErrTooLarge, "the command has %d bytes; the limit is %d", len(raw), MaxCommandBytes))
	}
	res, err := b.execute(c, raw)
	if err != nil {
		return nil, err
	}
	return b.keepResult(c, res)
}

func (b *batch) operation(c *storepb.Command) (*storepb.Result, error) {
	if res, err := b.checkHeldRoom(c); res != nil || err != nil {
		return res, err
	}
	switch op := c.Op.(type) {
	case *storepb.Command_AddMessage:
		if op.AddMessage.UploadedBy != 0 {
			return b.keepUpload(op.AddMessage)
		}
		if op.AddMessage.Preserved != nil {
			return b.preserve(op.AddMessage)
		}
		return b.addMessage(op.AddMessage)
	case *storepb.Command_AppendMessages:
		return b.appendMessages(op.AppendMessages)
	case *storepb.Command_StoreFlags:
		return b.storeFlags(op.StoreFlags, false)
	case *storepb.Command_Expunge:
		return b.expunge(op.Expunge)
	case *storepb.Command_CopyMessages:
		return b.copyMessages(op.CopyMessages, false)
	case *storepb.Command_ChangeMessages:
		return b.changeMessages(op.ChangeMessages)
	case *storepb.Command_PutMailbox:
		return b.putMailbox(op.PutMailbox)
	case *storepb.Command_CreateMailbox:
		return b.createMailbox(op.CreateMailbox)
	case *storepb.Command_DeleteMailbox:
		return b.deleteMailbox(op.DeleteMailbox)
	case *storepb.Command_RenameMailbox:
		return b.renameMailbox(op.RenameMailbox)
	case *storepb.Command_SetSubscribed:
		return b.setSubscribed(op.SetSubscribed)
	case *storepb.Command_PutDomain:
		return b.putDomain(op.PutDomain)
	case *storepb.Command_RemoveDomain:
		return b.removeDomain(op.RemoveDomain)
	case *storepb.Command_PutAccount:
		return b.putAccount(op.PutAccount)
	case *storepb.Command_RemoveAccount:
		return b.removeAccount(op.RemoveAccount)
	case *storepb.Command_PutCredential:
		return b.putCredential(op.PutCredential)
	case *storepb.Command_RemoveCredential:
		return b.removeCredential(op.RemoveCredential)
	case *storepb.Command_PutAlias:
		return b.putAlias(op.PutAlias)
	case *storepb.Command_RemoveAlias:
		return b.removeAlias(op.RemoveAlias)
	case *storepb.Command_PutSetting:
		return b.putSetting(op.PutSetting)
	case *storepb.Command_LockMaildrop:
		return b.lockMaildrop(op.LockMaildrop)
	case *storepb.Command_UnlockMaildrop:
		return b.unlockMaildrop(op.UnlockMaildrop)
	case *storepb.Command_SetRights:
		return b.setRights(op.SetRights)
	case *storepb.Command_SetMetadata:
		return b.setMetadata(op.SetMetadata)
	case *storepb.Command_UndeleteMessages:
		return b.undeleteMessages(op.UndeleteMessages)
	case *storepb.Command_UndeleteMailbox:
		return b.undeleteMailbox(op.UndeleteMailbox)
	case *storepb.Command_UndeleteAccount:
		return b.undeleteAccount(op.UndeleteAccount)
	case *storepb.Command_PurgeDeleted:
		return b.purgeDeleted(op.PurgeDeleted)
	case *storepb.Command_PutLegalHold:
		return b.putLegalHold(op.PutLegalHold)
	case *storepb.Command_ReleaseLegalHold:
		return b.releaseLegalHold(op.ReleaseLegalHold)
	case *storepb.Command_EraseArchive:
		return b.eraseArchive(op.EraseArchive)
	}
	return b.queueOperation(c)
}

// queueOperation applies the commands about queues, rules and routes.
func (b *batch) queueOperation(c *storepb.Command) (*storepb.Result, error) {
	switch op := c.Op.(type) {
	case *storepb.Command_QueueAttempt:
		return b.queueAttempt(op.QueueAttempt)
	case *storepb.Command_QueueOutcomes:
		return b.queueOutcomes(op.QueueOutcomes)
	case *storepb.Command_QueueRoute:
		return b.queueRoute(op.QueueRoute)
	case *storepb.Command_QueueFanOut:
		return b.queueFanOut(op.QueueFanOut)
	case *storepb.Command_ChangeGroup:
		return b.changeGroup(op.ChangeGroup)
	case *storepb.Command_QueuePlace:
		return b.queuePlace(op.QueuePlace)
	case *storepb.Command_QueueAdmin:
		return b.queueAdmin(op.QueueAdmin)
	case *storepb.Command_QueueRecall:
		return b.queueRecall(op.QueueRecall)
	case *storepb.Command_RecallMessages:
		return b.recallMessages(op.RecallMessages)
	case *storepb.Command_EndRecall:
		return b.endRecall(op.EndRecall)
	case *storepb.Command_QueueHandOver:
		return b.queueHandOver(op.QueueHandOver)
	case *storepb.Command_PutRule:
		return b.putRule(op.PutRule)
	case *storepb.Command_RemoveRule:
		return b.removeRule(op.RemoveRule)
	case *storepb.Command_PutRoute:
		return b.putRoute(op.PutRoute)
	case *storepb.Command_RemoveRoute:
		return b.removeRoute(op.RemoveRoute)
	case *storepb.Command_ForgetImports:
		return b.forgetImports(op.ForgetImports)
	case *storepb.Command_ChangeMemos:
		return b.changeMemos(op.ChangeMemos)
	case *storepb.Command_PutWebhook:
		return b.putWebhook(op.PutWebhook.GetHook())
	case *storepb.Command_RemoveWebhook:
		return b.removeWebhook(op.RemoveWebhook.Id)
	case *storepb.Command_WebhookOutcomes:
		return b.webhookOutcomes(op.WebhookOutcomes)
	}
	return b.clusterOperation(c)
}

// load reads and decodes a value; found tells whether there is one.
func load(r kv.Reader, k []byte, v proto.Message) (found bool, err error) {
	raw, err := r.Get(k)
	if errors.Is(err, kv.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("read %q: %w", k, err)
	}
	if err := proto.Unmarshal(raw, v); err != nil {
		return false, fmt.Errorf("decode %q: %w", k, err)
	}
	return true, nil
}

// marshal is the one encoding whose bytes all nodes agree on.
var marshal = proto.MarshalOptions{Deterministic: true}

func (b *batch) save(k []byte, v proto.Message) error {
	raw, err := marshal.MarshalAppend(b.encoded[:0], v)
	if err != nil {
		return fmt.Errorf("encode %q: %w", k, err)
	}
	b.encoded = raw
	return b.Set(k, raw)
}

func has(r kv.Reader, k []byte) (bool, error) {
	_, err := r.Get(k)
	if errors.Is(err, kv.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

func (b *batch) touch(account, mailbox uint64) {
	b.changed[MailboxRef{store.AccountID(account), store.MailboxID(mailbox)}] = true
}
