package intake

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/pop3"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Intake takes mail into accounts of this cluster, and hands it out, for administrators.
type Intake struct {
	replica    *replica.Replica
	exportWait bodywait.Budget // shared, because an export makes one call for each folder
}

// New makes an Intake, whose methods Register makes known.
func New(r *replica.Replica) *Intake { return &Intake{replica: r} }

// Register says which methods there are.
func (i *Intake) Register(s *admin.Server) {
	describeMethods(s)
	admin.Handle(s, "import.folders", i.Folders)
	admin.Handle(s, "import.known", i.Known)
	admin.Handle(s, "import.forget", i.forget)
	admin.HandleUpload(s, "import.message", i.Message)
	admin.Handle(s, "export.folders", i.exportFolders)
	admin.HandleStream(s, "export.messages", i.exportMessages)
}

const (
	// addTimeout is how long one message may take after its last byte, besides the time on the line to another node, which has to store it, too.
	addTimeout = time.Minute
	// addPace is what that line must carry, in bytes per second.
	addPace = 100_000
)

// barrierTimeout is how long a question waits for the cluster.
const barrierTimeout = 5 * time.Second

// view is the state as the cluster has it now.
func (i *Intake) view(ctx context.Context) (*state.View, error) {
	if err := record.BarrierWithin(ctx, barrierTimeout, i.replica); err != nil {
		return nil, fmt.Errorf("read the latest cluster state: %w", err)
	}
	return i.replica.View(), nil
}

// account finds an account by its address as people write it.
func account(v *state.View, address string) (*storepb.Account, error) {
	a, err := smtp.ParseAddress(strings.TrimSpace(address))
	if err != nil {
		return nil, store.Errorf(store.ErrInvalid, "cannot use %q: %w", address, err)
	}
	found, err := v.AccountByAddress(a.Canonical())
	if errors.Is(err, store.ErrNotFound) {
		return nil, store.Errorf(store.ErrNotFound, "account %s does not exist; create it first: quorumail account add %s", a, a)
	}
	return found, err
}

// Folders finds or makes mailboxes. One that cannot be made says why, and the others are there.
func (i *Intake) Folders(ctx context.Context, r admin.ImportFoldersRequest) (out admin.AccountFolders, err error) {
	v, err := i.view(ctx)
	if err != nil {
		return out, err
	}
	defer v.Close()
	a, err := account(v, r.Address)
	if err != nil {
		return out, err
	}
	have, err := v.Mailboxes(store.AccountID(a.Id))
	if err != nil {
		return out, err
	}
	out = admin.AccountFolders{Account: a.Id, Address: a.Address}
	for _, f := range r.Folders {
		f.Mailbox, err = i.mailbox(ctx, a.Id, have, f)
		switch {
		case errors.Is(err, store.ErrUnavailable), errors.Is(err, store.ErrUnknownOutcome):
			return out, err
		case err != nil:
			f.Error = err.Error()
		}
		out.Folders = append(out.Folders, f)
	}
	return out, nil
}

// mailbox finds a mailbox by its use or its name, and makes it if there is none.
func (i *Intake) mailbox(ctx context.Context, account uint64, have []*storepb.Mailbox, f admin.MovedFolder) (uint64, error) {
	name, ok := state.CanonicalName(f.Name)
	if !ok {
		return 0, store.Errorf(store.ErrInvalid, "%q is not a valid folder name", f.Name)
	}
	named := uint64(0)
	for _, mb := range have {
		if f.Use != "" && mb.SpecialUse == f.Use {
			return mb.Id, nil
		}
		if mb.Name == name {
			named = mb.Id
		}
	}
	if named != 0 {
		return named, nil
	}
	res, err := i.replica.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: account, Name: name, SpecialUse: f.Use, Subscribe: f.Subscribed}}
	})
	if err == nil {
		return res.Id, nil
	}
	if !errors.Is(err, store.ErrExists) {
		return 0, err
	}
	v := i.replica.View() // another part of the import has just made it
	defer v.Close()
	mb, err := v.MailboxByName(store.AccountID(account), name)
	return mb.GetId(), err
}

// Known reports which messages an account has imported before.
func (i *Intake) Known(ctx context.Context, r admin.ImportKnownRequest) (out admin.ImportKnown, err error) {
	if len(r.Keys) > admin.MaxKnownKeys {
		return out, store.Errorf(store.ErrTooLarge, "too many keys: %d, the limit is %d", len(r.Keys), admin.MaxKnownKeys)
	}
	v, err := i.view(ctx)
	if err != nil {
		return out, err
	}
	defer v.Close()
	out.Known, err = v.Imported(store.AccountID(r.Account), r.Keys)
	return out, err
}

// forget lets an account get again what it got before.
func (i *Intake) forget(ctx context.Context, r admin.AccountRequest) (none admin.Empty, err error) {
	v, err := i.view(ctx)
	if err != nil {
		return none, err
	}
	defer v.Close()
	a, err := account(v, r.Address)
	if err != nil {
		return none, err
	}
	_, err = i.replica.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_ForgetImports{ForgetImports: &storepb.ForgetImports{Account: a.Id}}
	})
	return none, err
}

// Message takes one message. store.ErrExists: it came before.
func (i *Intake) Message(ctx context.Context, r admin.MovedMessage, in io.Reader) (out admin.ImportedMessage, err error) {
	body, err := i.replica.NewBody()
	if err != nil {
		return out, laterIfFull(err)
	}
	defer body.Abort() // of no effect once it was added
	summarizer := mime.NewSummarizer()
	if _, err := io.Copy(io.MultiWriter(body, summarizer), in); err != nil {
		return out, laterIfFull(err)
	}
	if body.Size() == 0 {
		return out, store.Errorf(store.ErrInvalid, "the message is empty")
	}
	ctx, cancel := context.WithTimeout(ctx, addTimeout+time.Duration(body.Size()/addPace)*time.Second)
	defer cancel()
	uidl, err := i.storableUIDL(r.UIDL)
	if err != nil {
		return out, err
	}
	res, err := i.replica.AddMessage(replica.Background(ctx), body, &storepb.AddMessage{
		Summary: summarizer.Summary().Marshal(), ImportKey: r.Key, Pop3Uidl: uidl,
		Targets: []*storepb.Target{{Account: r.Account, Mailbox: r.Mailbox, Flags: r.Flags, Keywords: r.Keywords,
			InternalDateUnix: r.DateUnix, InternalDateZone: r.ZoneMinutes, EnforceQuota: !r.OverQuota}},
	})
	if err != nil {
		return out, laterIfFull(err)
	}
	if len(res.GetPlaced()) != 1 {
		return out, errors.New("import: the result has no message")
	}
	return admin.ImportedMessage{UID: res.Placed[0].Uid, UIDLDropped: uidl != r.UIDL}, nil
}

// storableUIDL returns uidl, or "" if it is invalid or the cluster's data format cannot hold it yet.
func (i *Intake) storableUIDL(uidl string) (string, error) {
	if !pop3.ValidUIDL(uidl) {
		return "", nil
	}
	v := i.replica.View()
	defer v.Close()
	cluster, err := v.Cluster()
	if err != nil || cluster.Version < store.FormatGuards {
		return "", err
	}
	return uidl, nil
}

// laterIfFull: a node whose disk is full may have room again, or another one has.
func laterIfFull(err error) error {
	if errors.Is(err, store.ErrNoSpace) {
		return fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	return err
}
