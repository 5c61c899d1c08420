package imapd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// node is a name in the hierarchy: of a mailbox, or of a subscription, or only above one of these.
type node struct {
	name            string
	mailbox         *storepb.Mailbox // nil: there is none of that name
	place           *place           // of another account's
	subscribed      bool
	children        bool // mailboxes below
	subscribedBelow bool

	// Of one LIST:
	matches      bool // one of the patterns
	chosenBelow  bool // a name below satisfies the selection options
	chosenUnseen bool // one that does matches no pattern
}

// tree is an account's hierarchy, by name.
type tree struct {
	nodes     []*node
	byName    map[string]*node
	sizeBytes int64 // of the nodes, and of a response that lists them all
}

func (t *tree) at(name string) *node {
	n := t.byName[name]
	if n == nil {
		n = &node{name: name}
		t.byName[name] = n
		t.nodes = append(t.nodes, n)
		t.sizeBytes += 600 + 3*int64(len(name))
	}
	return n
}

// above calls f for each superior of a name.
func (t *tree) above(name string, f func(*node)) {
	for i := strings.LastIndexByte(name, delimiter); i > 0; i = strings.LastIndexByte(name[:i], delimiter) {
		f(t.at(name[:i]))
	}
}

// tree reads the hierarchy into memory that the command keeps reserved. Its size shows only while
// it is built, so a tree that outgrows its room is dropped before the wait for more.
func (s *session) tree(v View) (*tree, error) {
	lease := s.lease.Load()
	if lease == nil { // NOTIFY between commands
		_, lease = s.cfg.Memory.Lease(s.draining, s.account())
		defer lease.Release()
	}
	for room := int64(1 << 20); ; room *= 3 {
		if err := lease.Grow(room); err != nil {
			return nil, err
		}
		t, err := s.buildTree(v, room)
		if err == nil {
			lease.Shrink(room - t.sizeBytes)
			return t, nil
		}
		if lease.Shrink(room); err != errTreeTooLarge {
			return nil, err
		}
	}
}

var errTreeTooLarge = errors.New("imapd: the hierarchy needs more memory")

// lockHierarchy lets one session of an account at a time work through all of its mailboxes. Go shares
// the CPUs among goroutines, so hundreds of sessions that do so at once would starve Raft and other
// users. The holder must wait neither for its client nor for memory.
func (s *session) lockHierarchy() (unlock func()) {
	unlock, _ = s.listers.Acquire(context.WithoutCancel(s.draining), s.account()) // no queue limit, so no error
	return unlock
}

func (s *session) buildTree(v View, room int64) (*tree, error) {
	defer s.lockHierarchy()()
	boxes, err := v.Mailboxes(s.account())
	if err != nil {
		return nil, err
	}
	subscriptions, err := v.Subscriptions(s.account())
	if err != nil {
		return nil, err
	}
	t := &tree{byName: make(map[string]*node, len(boxes))}
	for _, mb := range boxes {
		t.at(mb.GetName()).mailbox = mb
		t.above(mb.GetName(), func(n *node) { n.children = true })
		if t.sizeBytes > room {
			return nil, errTreeTooLarge
		}
	}
	for _, name := range subscriptions {
		t.at(name).subscribed = true
		t.above(name, func(n *node) { n.subscribedBelow = true })
		if t.sizeBytes > room {
			return nil, errTreeTooLarge
		}
	}
	if err := s.addShared(v, t); err != nil {
		return nil, err
	}
	if t.sizeBytes > room {
		return nil, errTreeTooLarge
	}
	slices.SortFunc(t.nodes, func(a, b *node) int {
		if (a.name == "INBOX") != (b.name == "INBOX") { // first, as clients show it
			if a.name == "INBOX" {
				return -1
			}
			return 1
		}
		return strings.Compare(a.name, b.name)
	})
	return t, nil
}

// attributes of a node as LIST shows them (RFC 9051 §7.3.1). Clients that use no extension know only \Noselect for a name without a mailbox; RFC 5258 §3.5
// keeps that word from the others, to whom it is a mailbox that cannot be selected.
func (n *node) attributes(args *imap.ListArgs) []imap.MailboxAttr {
	attrs := []imap.MailboxAttr{}
	switch {
	case n.mailbox == nil && args.Extended:
		attrs = append(attrs, imap.AttrNonExistent)
	case n.mailbox == nil:
		attrs = append(attrs, imap.AttrNoSelect)
	}
	if n.subscribed && (args.SelectSubscribed || args.ReturnSubscribed) {
		attrs = append(attrs, imap.AttrSubscribed)
	}
	if n.children {
		attrs = append(attrs, imap.AttrHasChildren)
	} else {
		attrs = append(attrs, imap.AttrHasNoChildren)
	}
	if use := n.mailbox.GetSpecialUse(); use != "" {
		attrs = append(attrs, imap.MailboxAttr(use))
	}
	return attrs
}

// list: RFC 9051 §6.3.9, RFC 5258, RFC 5819, RFC 6154.
func (s *session) list(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.ListArgs)
	if !args.Extended && slices.Equal(args.Patterns, []string{""}) { // RFC 9051 §6.3.9: what is the delimiter?
		s.w.List("LIST", []imap.MailboxAttr{imap.AttrNoSelect}, delimiter, "")
		return answer{}, nil
	}
	if err := s.barrier(ctx); err != nil {
		return answer{}, err
	}
	return answer{}, s.tellView(func(v View) error {
		t, err := s.tree(v)
		if err != nil {
			return err
		}
		unlock := sync.OnceFunc(s.lockHierarchy())
		defer unlock()
		t.choose(args)
		if args.ReturnStatus != nil {
			unlock() // STATUS may read every message, which the account's other sessions must not wait for
		}
		for _, n := range t.nodes {
			if !n.shown(args) {
				continue
			}
			if err := s.listNode(v, args, n); err != nil {
				return err
			}
		}
		return nil
	})
}

// choose finds out which names satisfy the patterns and what is below them.
func (t *tree) choose(args *imap.ListArgs) {
	for _, n := range t.nodes {
		n.matches = matches(args, n.name)
	}
	for _, n := range t.nodes {
		if n.chosen(args) {
			t.above(n.name, func(above *node) {
				above.chosenBelow = true
				above.chosenUnseen = above.chosenUnseen || !n.matches
			})
		}
	}
}

// chosen tells whether a name satisfies the selection options (RFC 5258 §3.1, RFC 6154 §2). Without any, mailboxes do.
func (n *node) chosen(args *imap.ListArgs) bool {
	switch {
	case args.SelectSpecialUse:
		return n.mailbox.GetSpecialUse() != "" && (!args.SelectSubscribed || n.subscribed)
	case args.SelectSubscribed:
		return n.subscribed
	}
	return n.mailbox != nil
}

// shown tells whether LIST has a response for a name.
func (n *node) shown(args *imap.ListArgs) bool {
	selects := args.SelectSubscribed || args.SelectSpecialUse
	switch {
	case !n.matches:
		return false
	case n.chosen(args):
		return true
	case selects:
		// RFC 5258 §3.5: "Servers SHOULD ONLY return a non-matching mailbox name along with CHILDINFO if at least one matching child is not also being returned."
		return args.SelectRecursiveMatch && n.chosenUnseen
	case args.Extended:
		// RFC 5258 §3: a name without a mailbox has no place there, but that a client looks level by level and would never come to what lies below.
		return n.chosenUnseen
	}
	return n.children // RFC 3501 §6.3.8: so that clients can show a tree
}

// listNode writes a name, and its status where that was asked for.
func (s *session) listNode(v View, args *imap.ListArgs, n *node) error {
	info := args.SelectRecursiveMatch && args.SelectSubscribed && n.chosenBelow
	s.w.ListExtended("LIST", n.attributes(args), delimiter, n.name, "", info)
	if args.ReturnStatus == nil || n.mailbox == nil { // RFC 5819 §2: no STATUS of what cannot be selected
		return nil
	}
	p := s.placeIn(n)
	if !p.rights.Has(store.RightRead) {
		return nil
	}
	values, err := s.statusValues(v, p, args.ReturnStatus)
	if err == nil {
		s.w.MailboxStatus(n.name, values)
	}
	return err
}

// levelEnds tells whether LSUB must show a name that is only above subscriptions, because "%" stops there (RFC 3501 §6.3.9).
func levelEnds(args *imap.ListArgs, name string) bool {
	return slices.ContainsFunc(args.Patterns, func(p string) bool { return strings.HasSuffix(p, "%") && matchesOne(args.Reference+p, name) })
}

func matches(args *imap.ListArgs, name string) bool {
	return slices.ContainsFunc(args.Patterns, func(p string) bool { return matchesOne(args.Reference+p, name) })
}

// matchesOne: INBOX matches in any case (RFC 9051 §6.3.9), and a pattern is NFC as names are.
func matchesOne(pattern, name string) bool {
	pattern = mailboxName(pattern)
	return imap.MatchPattern(pattern, name, delimiter) || name == "INBOX" && imap.MatchPattern(strings.ToUpper(pattern), name, delimiter)
}

// lsub: RFC 3501 §6.3.9.
func (s *session) lsub(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.ListArgs)
	if err := s.barrier(ctx); err != nil {
		return answer{}, err
	}
	return answer{}, s.tellView(func(v View) error {
		t, err := s.tree(v)
		if err != nil {
			return err
		}
		defer s.lockHierarchy()()
		for _, n := range t.nodes {
			switch {
			case !matches(args, n.name):
			case n.subscribed:
				s.w.List("LSUB", n.lsubAttributes(), delimiter, n.name)
			case n.subscribedBelow && levelEnds(args, n.name): // shown so that the client asks further
				s.w.List("LSUB", []imap.MailboxAttr{imap.AttrNoSelect}, delimiter, n.name)
			}
		}
		return nil
	})
}

func (n *node) lsubAttributes() []imap.MailboxAttr {
	if n.mailbox == nil {
		return []imap.MailboxAttr{imap.AttrNoSelect}
	}
	return []imap.MailboxAttr{}
}
