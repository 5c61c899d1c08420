package submission

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/mail"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/mdn"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const mdnSentKeyword = "$mdnsent"

// receiptsSent has a record for each email that an account has sent a receipt for. It is written
// with the receipt, and covers the time until the email has its keyword, also after a crash.
var receiptsSent = storerecord.DeclareStrings("jmap-mdn-sent", storerecord.OfAccount, storerecord.Ledger|storerecord.PerCluster).Expiring(30 * 24 * time.Hour)

// Tables lists the tables of this package.
var Tables = storerecord.Tables{receiptsSent,
	storerecord.DeclareStrings(identityKind, storerecord.OfAccount, storerecord.UserData|storerecord.Secured).
		Listed(storerecord.Listing{Noun: "sender identity", Prefix: "r", NameBy: "email"}),
	storerecord.DeclareStrings(submissionKind, storerecord.OfAccount, storerecord.UserData|storerecord.MergedWithMail),
	storerecord.DeclareStrings(markKind, storerecord.OfAccount, storerecord.Transient)}

// MDNModule returns the methods for read receipts (RFC 9007).
func (s *Service) MDNModule() jmapd.Module {
	return jmapd.Module{Capability: jmap.MDN, Methods: map[string]jmapd.Method{
		"MDN/send":  jmapd.Handle(s.sendMDNs),
		"MDN/parse": jmapd.Handle(parseMDNs),
	}}
}

type mdnSendArgs struct {
	AccountID            string                     `json:"accountId"`
	IdentityID           string                     `json:"identityId"`
	Send                 map[string]json.RawMessage `json:"send"`
	OnSuccessUpdateEmail map[string]jmap.Patch      `json:"onSuccessUpdateEmail"`
}

type mdnSendResult struct {
	AccountID string                    `json:"accountId"`
	Sent      map[string]jmap.Object    `json:"sent"`
	NotSent   map[string]*jmap.SetError `json:"notSent"`
}

// sendMDNs is RFC 9007 §2.1.
func (s *Service) sendMDNs(ctx context.Context, c *jmapd.Call, args *mdnSendArgs) (*mdnSendResult, error) {
	if len(args.Send) > jmap.MaxSet {
		return nil, jmap.Fail("requestTooLarge", "at most %d receipts can be sent at once", jmap.MaxSet)
	}
	identities, err := s.identities.Get(ctx, c, &jmap.GetArgs{IDs: []string{c.Resolve(args.IdentityID)}})
	if err != nil {
		return nil, err
	} else if len(identities.List) == 0 {
		return nil, jmap.InvalidArguments("identity %.40q not found", args.IdentityID)
	}
	identity := identities.List[0].(jmap.Object)
	res, then := &mdnSendResult{AccountID: args.AccountID}, jmap.SetArgs{AccountID: args.AccountID}
	for _, name := range slices.Sorted(maps.Keys(args.Send)) {
		x := &receipt{sending: sending{Service: s, call: c}, from: mail.Address{Name: text(identity, "name"), Address: text(identity, "email")}}
		patch := args.OnSuccessUpdateEmail["#"+name]
		err := x.take(args.Send[name], patch)
		if err == nil {
			err = x.sendReceipt(ctx)
		}
		if err == nil {
			jmap.Put(&res.Sent, name, x.serverSet)
			jmap.Put(&then.Update, x.EmailID, patch)
		} else if err = jmapd.Refused(&res.NotSent, name, err); err != nil && len(res.Sent) > 0 {
			return nil, fmt.Errorf("%w: %v", store.ErrUnknownOutcome, err) // any other error would say that nothing was sent
		} else if err != nil {
			return nil, err
		}
	}
	if len(then.Update) > 0 {
		c.Then("Email/set", then)
	}
	return res, nil
}

// receipt is the sending of one MDN. Its EmailID is that of the message that is answered.
type receipt struct {
	sending
	from      mail.Address
	given     mdnObject
	serverSet jmap.Object
}

// take reads and checks what the client gave.
func (x *receipt) take(raw json.RawMessage, patch jmap.Patch) error {
	if err := jmap.DecodeLenient(raw, &x.given); err != nil {
		return jmap.Refuse("invalidProperties", "%v", err)
	}
	x.EmailID = x.call.Resolve(string(x.given.ForEmailID))
	switch {
	case x.EmailID == "":
		return jmap.InvalidProperty("forEmailId", "forEmailId is required")
	case !x.given.Disposition.Valid():
		return jmap.InvalidProperty("disposition", "actionMode, sendingMode and type must be lower-case values of RFC 8098")
	case !setsMDNSent(patch):
		return jmap.Refuse("invalidProperties", "onSuccessUpdateEmail must set the keyword %s", mdnSentKeyword)
	}
	for name := range x.given.ExtensionFields {
		if !mdn.ValidExtension(name) {
			return jmap.InvalidProperty("extensionFields", "%.60q is not a valid name for an extension field", name)
		}
	}
	// RFC 9007 §5. Submission checks that the user may send as the address in From.
	if final := string(x.given.FinalRecipient); final != "" {
		x.from.Address = strings.TrimSpace(final[strings.IndexByte(final, ';')+1:])
	}
	if _, err := smtp.ParseAddress(x.from.Address); err != nil || strings.HasPrefix(x.from.Address, "*@") {
		return jmap.InvalidProperty("finalRecipient", "finalRecipient must be an address, such as \"rfc822; an@example.org\"")
	}
	return nil
}

func setsMDNSent(patch jmap.Patch) bool {
	var keywords map[string]bool
	return string(patch["keywords/"+mdnSentKeyword]) == "true" || json.Unmarshal(patch["keywords"], &keywords) == nil && keywords[mdnSentKeyword]
}

func (x *receipt) sendReceipt(ctx context.Context) error {
	scratch := x.call.Memory().Scratch()
	defer scratch.Release()
	body, header, err := x.open(ctx, &scratch)
	if jmap.IsInvalidProperties(err) {
		return jmap.Refuse("notFound", "email %.40q not found", x.EmailID)
	} else if err != nil {
		return err
	}
	defer body.Close()
	request, found := mdn.ParseRequest(header)
	if !found {
		return jmap.Refuse("notFound", "the email has no request for a read receipt that can be answered")
	}
	if err := x.checkAllowed(ctx, request); err != nil {
		return err
	}
	var original *io.SectionReader
	if x.given.IncludeOriginalMessage {
		original = io.NewSectionReader(body, 0, body.Size())
	}
	n := x.notification(header)
	content, w := io.Pipe()
	var writing sync.WaitGroup
	writing.Go(func() { w.CloseWithError(n.Write(w, x.from, request.To, original)) })
	defer writing.Wait() // before the original is closed
	defer content.Close()
	return x.submitOnce(ctx, request.To, content)
}

func (x *receipt) checkAllowed(ctx context.Context, request mdn.Request) error {
	id, _ := jmap.ParseID('E', x.EmailID)
	modules := x.call.Modules()
	emails := modules[slices.IndexFunc(modules, func(m jmapd.Module) bool { return m.Keywords != nil })] // it has found the email
	keywords, keywordsErr := emails.Keywords(ctx, x.call, store.EmailID(id))
	mailboxes, mailboxesErr := emails.Referrers["Mailbox"](ctx, x.call, jmap.BlobID{Email: id}.String())
	junk, err := x.call.View().MailboxForUse(x.call.Account, state.JunkUse)
	switch err = errors.Join(keywordsErr, mailboxesErr, store.IgnoreNotFound(err)); {
	case err != nil:
		return err
	case slices.Contains(keywords, mdnSentKeyword):
		return jmap.Refuse("mdnAlreadySent", "the email already has the keyword %s", mdnSentKeyword)
	case slices.Contains(mailboxes, junk.String()) || slices.Contains(keywords, "$draft"): // a receipt tells a spammer that the address is read
		return jmap.Refuse("forbidden", "no read receipt is sent for junk or for a draft")
	case request.NeedsConsent && x.given.Disposition.SendingMode != "mdn-sent-manually":
		return jmap.Refuse("forbidden", "the receipt would not go to the Return-Path address, so the user must confirm it (RFC 8098, section 2.1)")
	}
	return nil
}

// notification fills in what the client left out, and notes that in x.serverSet.
func (x *receipt) notification(original mime.Header) *mdn.Notification {
	n := &mdn.Notification{
		Subject: cmp.Or(string(x.given.Subject), "Read receipt: "+mime.DecodeHeader(original.Get("Subject"))),
		Text:    cmp.Or(string(x.given.TextBody), "Your message to "+x.from.Address+" was "+x.given.Disposition.Type+".\n"),
		Report: mdn.Report{ReportingUA: string(x.given.ReportingUA), Disposition: x.given.Disposition, Extensions: x.given.ExtensionFields,
			FinalRecipient: "rfc822; " + x.from.Address, OriginalRecipient: strings.TrimSpace(original.Get("Original-Recipient"))},
	}
	if ids := mime.ParseMessageIDs(original.Get("Message-ID")); len(ids) > 0 {
		n.OriginalMessageID = "<" + strings.Trim(ids[0], "<>") + ">"
	}
	x.serverSet = jmap.Object{"finalRecipient": n.FinalRecipient, "originalRecipient": nullable(n.OriginalRecipient), "originalMessageId": nullable(n.OriginalMessageID)}
	if x.given.Subject == "" {
		x.serverSet["subject"] = n.Subject
	}
	if x.given.TextBody == "" {
		x.serverSet["textBody"] = n.Text
	}
	return n
}

// submitOnce sends the receipt unless an earlier or concurrent request has. That counts as success,
// so that a repeated request still sets the keyword.
func (x *receipt) submitOnce(ctx context.Context, to []smtp.Address, content io.Reader) error {
	row, err := receiptsSent.Local(x.cfg.Store, x.call.Account, x.EmailID)
	if err != nil || row.Exists() {
		return err
	}
	row.Value = x.from.Address
	user, named := x.call.User, &envelope{}
	request := &smtpd.Request{User: smtpd.Identity{Account: user.Account, Address: user.Address}, Remote: user.Remote, TLS: user.TLS, Content: content,
		Record: func(smtpd.Receipt) ([]*storepb.MemoChange, error) {
			memo, err := receiptsSent.Save(row).Memo()
			return []*storepb.MemoChange{memo}, err
		}}
	for _, a := range to {
		request.To, named.RcptTo = append(request.To, smtpd.Recipient{Address: a}), append(named.RcptTo, path{Email: a.String()})
	}
	refusal := x.cfg.SMTP.Submit(ctx, request)
	if refusal == nil {
		return nil
	}
	if row, _ := receiptsSent.Local(x.cfg.Store, x.call.Account, x.EmailID); row.Exists() {
		return nil
	}
	return named.refused(refusal, x.cfg.SMTP.Counts())
}
