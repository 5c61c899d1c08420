package imapd

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// maxNotified bounds the mailboxes that a client can hear of at any time: each is remembered as the client was told of it last.
const maxNotified = 10_000

// events are what happens to a mailbox, or to the account (RFC 5465 §5).
type events uint8

const (
	messageNew events = 1 << iota
	messageExpunge
	flagChange
	nameChange
	subscriptionChange
	metadataChange
	serverMetadataChange

	messageEvents = messageNew | messageExpunge | flagChange
)

type notifyEvent struct {
	name, upper string
	event       events
}

// notifyEvents are the names of events, as the client is told of them and in upper case.
var notifyEvents = []notifyEvent{
	{"MessageNew", "MESSAGENEW", messageNew}, {"MessageExpunge", "MESSAGEEXPUNGE", messageExpunge}, {"FlagChange", "FLAGCHANGE", flagChange},
	{"MailboxName", "MAILBOXNAME", nameChange}, {"SubscriptionChange", "SUBSCRIPTIONCHANGE", subscriptionChange},
	{"MailboxMetadataChange", "MAILBOXMETADATACHANGE", metadataChange}, {"ServerMetadataChange", "SERVERMETADATACHANGE", serverMetadataChange},
}

// wishes are the events that a client wants to hear of, by mailbox. Several groups can be about one, and then all of theirs count (RFC 5465 §6).
type wishes struct {
	personal     events            // of the account's own mailboxes
	ofSubscribed events            // of those that it is subscribed to, whosever they are
	named        map[string]events // of these
	below        map[string]events // of these and of all below them
	others       bool              // mailboxes of others may be among named or below
	all          events            // of any mailbox
}

// of are the events that the client wants to hear of one mailbox.
func (w *wishes) of(name string, own, subscribed bool) events {
	wanted := w.named[name]
	if own {
		wanted |= w.personal
	}
	if subscribed {
		wanted |= w.ofSubscribed
	}
	if len(w.below) > 0 {
		for top := name; top != ""; top = superior(top) {
			wanted |= w.below[top]
		}
	}
	return wanted
}

// add takes a group's wishes.
func (w *wishes) add(g *imap.NotifyGroup, wanted events) {
	w.all |= wanted
	to := &w.named
	switch g.Filter {
	case "SUBSCRIBED":
		w.ofSubscribed |= wanted
		return
	case "MAILBOXES":
	case "SUBTREE":
		to = &w.below
	default: // RFC 5465 §6.3: "If the IMAP server cannot easily compute this set, it MUST treat "inboxes" as equivalent to "personal""
		w.personal |= wanted
		return
	}
	if *to == nil {
		*to = map[string]events{}
	}
	for _, name := range g.Mailboxes {
		name = mailboxName(name)
		(*to)[name] |= wanted
		w.others = w.others || isShared(name)
	}
}

// notifier is what a client has asked to be told of by NOTIFY, whether or not a command is in progress (RFC 5465 §3.1).
type notifier struct {
	named    bool   // there is a group for the selected mailbox
	selected events // of the selected mailbox; 0: none
	delayed  bool   // its expunges wait for a command that allows them
	fetch    []imap.FetchItem

	wishes           // of the other mailboxes
	watch      Watch // of them; nil: there are no wishes
	notes      Watch // of annotations; nil: there are no wishes about them
	stale      bool  // something changed since the client was told
	staleNotes bool  // an annotation did

	known     *hearing    // what the client was told last
	annotated annotations // likewise

	shownIn *selected // to which shown belongs
	shown   uint32    // the largest UID that was shown with the items of fetch
}

// setNotify: RFC 5465 §3.1. The effect "lasts until the next NOTIFY command or until the IMAP connection is closed".
func (s *session) setNotify(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.NotifyArgs)
	n := &notifier{}
	for i := range args.Groups {
		if err := n.add(&args.Groups[i]); err != nil {
			return answer{}, err
		}
	}
	if err := s.barrier(ctx); err != nil {
		return answer{}, err
	}
	defer func() {
		if s.notify != n { // it failed
			n.close()
		}
	}()
	if n.all != 0 { // the watches begin before the first look, so that nothing falls between them
		n.watch = s.cfg.Store.Watch(s.account(), store.AnyMailbox)
		if n.all&(metadataChange|serverMetadataChange) != 0 {
			n.notes = s.cfg.Store.Watch(s.account(), store.Annotations)
		}
		if err := s.tellView(func(v View) error { return s.learnMailboxes(v, n, args.Status) }); err != nil {
			return answer{}, err
		}
	}
	s.endNotify()
	if s.sel != nil && args.Set {
		// "A successful NOTIFY SET command MUST cause the server to immediately return any accumulated changes to the currently selected mailbox".
		s.sel.wantFlags()
		if err := s.tell(true, nil); err != nil {
			return answer{}, err
		}
	}
	s.notify = n
	return answer{}, nil
}

// endNotify ends what an earlier NOTIFY began.
func (s *session) endNotify() {
	if s.notify != nil {
		s.notify.close()
	}
	s.notify = nil
}

func (n *notifier) close() {
	for _, w := range []Watch{n.watch, n.notes} {
		if w != nil {
			w.Close()
		}
	}
}

// add takes an event group, or says what is wrong with it.
func (n *notifier) add(g *imap.NotifyGroup) error {
	var wanted events
	for _, name := range g.Events {
		i := slices.IndexFunc(notifyEvents, func(e notifyEvent) bool { return e.upper == name })
		if i < 0 { // RFC 5465 §3.1: "the server MUST refuse the command with a tagged NO response (not a BAD)"
			var known []string
			for _, e := range notifyEvents {
				known = append(known, e.name)
			}
			return no(imap.CodeBadEvent(known...), "Event not supported")
		}
		wanted |= notifyEvents[i].event
	}
	both := messageNew | messageExpunge
	selected := strings.HasPrefix(g.Filter, "SELECTED")
	switch {
	case wanted&both != 0 && wanted&both != both, wanted&flagChange != 0 && wanted&both == 0: // RFC 5465 §5
		return bad("MessageNew and MessageExpunge require each other, and FlagChange requires both")
	case selected && wanted&^messageEvents != 0: // RFC 5465 §6.1
		return bad("Only message events are valid for the selected mailbox")
	case !selected && g.Fetch != nil: // RFC 5465 §8
		return bad("FETCH items are valid only for the selected mailbox")
	case selected && n.named: // RFC 5465 §6.1
		return bad("The selected mailbox can be specified only once")
	}
	if selected {
		n.named, n.selected, n.delayed, n.fetch = true, wanted, g.Filter == "SELECTED-DELAYED", g.Fetch
		return nil
	}
	n.wishes.add(g, wanted)
	return nil
}

// mutes tells whether a command says nothing of changes in the selected mailbox that it did not make itself.
func (n *notifier) mutes(row command) bool { return n != nil && n.selected == 0 && !row.writes }

// follow watches the mailboxes of others that the client hears of, and says whether these are other ones than before: then what happened to them since they
// were looked at was missed.
func (n *notifier) follow(refs []state.MailboxRef) bool {
	if n.known != nil && slices.Equal(refs, n.known.refs) {
		return false
	}
	n.watch.Follow(refs)
	if n.notes != nil {
		var owners []state.MailboxRef
		for _, r := range refs {
			if r.Account != 0 && r.Mailbox == 0 {
				owners = append(owners, state.MailboxRef{Account: r.Account, Mailbox: store.Annotations})
			}
		}
		n.notes.Follow(owners)
	}
	return len(refs) > 0
}

// superior is the name of the direct superior; "": there is none.
func superior(name string) string { return name[:max(0, strings.LastIndexByte(name, delimiter))] }
