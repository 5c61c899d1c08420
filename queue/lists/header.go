package lists

import (
	"cmp"
	"context"
	"fmt"
	"io"
	netmail "net/mail"
	"net/url"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// loopField names each list that a message has passed through. Unlike List-Id, it is never removed.
const loopField = "X-Loop"

// replaced are the fields of a post that members do not get: another list's (RFC 2369 §4,
// RFC 2919 §7), and requests for a receipt from every member. Subject and body stay as they are, so
// that the author's signature survives.
var replaced = []string{"Return-Path", "List-Id", "List-Help", "List-Subscribe", "List-Unsubscribe", "List-Unsubscribe-Post",
	"List-Post", "List-Owner", "List-Archive", "Precedence", "Disposition-Notification-To", "Return-Receipt-To"}

func isReplaced(name string) bool {
	return slices.ContainsFunc(replaced, func(r string) bool { return strings.EqualFold(r, name) })
}

// id returns the list's identifier with its brackets (RFC 2919 §2).
func (l List) id() string { return "<" + strings.Replace(l.address(""), "@", ".", 1) + ">" }

// withFields reads a message with fields on top, and without its own fields of some names.
func withFields(message io.Reader, fields string, without []string) io.Reader {
	changes := make([]mime.HeaderChange, len(without))
	for i, name := range without {
		changes[i].Name = name
	}
	return io.MultiReader(strings.NewReader(fields), mime.ChangeHeader(message, changes))
}

// listCopy reads a post as it is stored for all members. web is the webmail's address.
func (l List) listCopy(post io.Reader, web string) io.Reader {
	var h strings.Builder
	owner := l.address(store.ListOwner)
	fmt.Fprintf(&h, "Return-Path: <%s>\r\n%s: %s\r\nPrecedence: list\r\n", l.address(store.ListBounce), loopField, l.address(""))
	h.WriteString(compose.Field("List-Id", compose.Phrase(l.Name)+" "+l.id()))
	// RFC 2369 §3. Local members share this copy, so they leave by authenticated mail or in the webmail.
	fmt.Fprintf(&h, "List-Post: <mailto:%s>\r\nList-Owner: <mailto:%s>\r\n", l.address(""), owner)
	fmt.Fprintf(&h, "List-Help: <mailto:%s?subject=help>\r\nList-Subscribe: <mailto:%s?subject=subscribe>\r\n", owner, owner)
	fmt.Fprintf(&h, "List-Unsubscribe: <mailto:%s?subject=unsubscribe>\r\n", l.address(store.ListLeave))
	if l.Archive && web != "" {
		fmt.Fprintf(&h, "List-Archive: <%s>\r\n", web)
	}
	return withFields(post, h.String(), replaced)
}

// MemberCopy returns a post as one remote member gets it. It implements queue.Mail.MemberCopy.
func (s *Service) MemberCopy(ctx context.Context, m *queue.Message, e *storepb.QueueEntry) (*queue.Message, error) {
	key, err := s.cfg.Key()
	if err != nil {
		return nil, err
	}
	l, id := List{Address: e.Original}, idOf(keyOf(0, e.Address))
	token := func(service string) string { return newToken(key, l.Address, service, id, s.cfg.Now()) }
	own := edited(m, l.unsubscribeFields(token(store.ListLeave), s.cfg.WebURL()), "List-Unsubscribe")
	own.List, own.QueueMessage = l.Address, proto.CloneOf(m.QueueMessage)
	own.EnvelopeFrom = l.address(store.ListBounce + "-" + token(store.ListBounce))
	if e.ListRewriteFrom {
		p, err := s.readPost(ctx, m)
		if err != nil {
			return nil, err
		}
		own = withAuthor(own, l.authorFields(p.header))
	}
	return own, nil
}

// unsubscribeFields offers one-click unsubscribing if the site has an HTTPS address (RFC 8058 §3.1).
func (l List) unsubscribeFields(token, web string) string {
	mailto := "<mailto:" + l.address(store.ListLeave+"-"+token) + "?subject=unsubscribe>"
	if !strings.HasPrefix(web, "https://") {
		return "List-Unsubscribe: " + mailto + "\r\n"
	}
	link := strings.TrimSuffix(web, "/") + unsubscribePath + url.PathEscape(l.Address) + "/" + token
	return "List-Unsubscribe: <" + link + ">,\r\n " + mailto + "\r\nList-Unsubscribe-Post: List-Unsubscribe=One-Click\r\n"
}

// authorFields puts the list into From.
func (l List) authorFields(h mime.Header) string {
	list, _, _ := strings.Cut(l.Address, "@")
	return viaFields(h, list, l.address(""))
}

// viaFields puts address into From. Replies still go to the author.
func viaFields(h mime.Header, via, address string) string {
	from, name := strings.TrimSpace(h.Get("From")), ""
	if authors := mime.ParseAddressList(from); len(authors) > 0 {
		a := authors[0]
		name = plaintext.Truncate(cmp.Or(mime.DecodeHeader(a.Name), a.Mailbox), maxNameBytes)
		if _, err := netmail.ParseAddressList(from); a.Host != "" && (err != nil || compose.NeedsEncoding(from) || len(from) > maxFieldBytes) {
			from = compose.Mailbox(name, smtp.Quote(a.Mailbox)+"@"+a.Host)
		}
	}
	name = strings.ReplaceAll(name, "@", " at ") // spam filters distrust an address here
	fields := compose.Field("From", compose.Mailbox(name+" via "+via, address))
	if len(from) > maxFieldBytes {
		return fields
	}
	if h.Get("Reply-To") == "" {
		fields += compose.Field("Reply-To", from)
	}
	return fields + compose.Field("X-Original-From", from)
}

// maxFieldBytes keeps a line below 998 bytes (RFC 5322 §2.1.1).
const maxFieldBytes = 900

func oneLine(s string) string { return plaintext.ReplaceControls(s, ' ') }
