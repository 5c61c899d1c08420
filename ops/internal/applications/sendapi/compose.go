package sendapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/mail"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/membudget"
)

// composer translates a JSON request into the properties of a JMAP Email, from which package email
// writes the message.
type composer struct {
	parser
	properties map[string]json.RawMessage
	fields     map[string]string // the request's name for each property, for errors
	files      map[string][]byte // the attachments, by blob ID
}

// compose writes the message that a JSON request describes.
func (x *request) compose(ctx context.Context, body *buffer, to io.Writer) error {
	scratch := membudget.From(ctx).Scratch()
	defer scratch.Release()
	// An attachment is in memory as JSON, unescaped, and decoded.
	if err := scratch.Need(3 * body.Size()); err != nil {
		return err
	}
	raw := make([]byte, body.Size())
	if _, err := io.ReadFull(body.NewReader(), raw); err != nil {
		return err
	}
	v, err := checkJSON(raw)
	if err != nil {
		return err
	}
	c := &composer{properties: map[string]json.RawMessage{}, fields: map[string]string{}, files: map[string][]byte{}}
	o := c.object("", v, "from", "to", "cc", "bcc", "reply_to", "subject", "text", "html", "headers", "attachments")
	// Everything else is copied several more times on its way through package email.
	textBytes := int64(len(v) - len(o["attachments"]))
	if textBytes > maxTextBytes {
		return refuse(http.StatusRequestEntityTooLarge, "tooLarge", "", "the request exceeds %d bytes without its attachments", maxTextBytes)
	}
	if err := scratch.Need(3*body.Size() + 5*textBytes); err != nil {
		return err
	}
	domain := c.setFrom(o["from"], x.user.Address)
	draft, err := c.draft(o)
	if err != nil {
		return err
	}
	return draft.Write(to, email.Source{Now: x.cfg.Now(), Domain: domain, Open: c.open})
}

// maxTextBytes bounds a request without its attachments, like a JMAP request.
const maxTextBytes = jmap.MaxRequestBytes

func (c *composer) open(blobID string) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(c.files[blobID])), nil
}

func (c *composer) set(field, property string, v any) {
	raw, err := jmap.Marshal(v)
	c.properties[property], c.fields[property], c.err = raw, field, cmp.Or(c.err, err)
}

// setFrom returns the sender's domain.
func (c *composer) setFrom(v value, account string) string {
	from := email.Address{Email: account}
	if v != nil {
		from = c.address("from", v)
	}
	c.set("from", "from", []email.Address{from})
	return from.Email[strings.LastIndexByte(from.Email, '@')+1:]
}

func (c *composer) draft(o map[string]value) (*email.Draft, error) {
	for _, field := range []string{"to", "cc", "bcc"} {
		c.set(field, field, c.addresses(field, o[field]))
	}
	c.set("reply_to", "replyTo", c.addresses("reply_to", o["reply_to"]))
	c.set("subject", "subject", c.line("subject", o["subject"]))
	c.setHeaders(o["headers"])
	c.setAttachments(o["attachments"])
	c.setBodies(o)
	if c.err != nil {
		return nil, c.err
	}
	draft, err := email.ParseDraft(c.properties)
	if e, ok := errors.AsType[*email.InvalidError](err); ok {
		_, reason, _ := strings.Cut(e.Reason, ": ")
		return nil, invalid(c.fields[e.Properties[0]], "%s", reason)
	}
	return draft, err
}

func (c *composer) setBodies(o map[string]value) {
	if o["text"] == nil && o["html"] == nil && len(c.files) == 0 {
		c.fail("text", "the message needs text, html or an attachment")
	}
	values := jmap.Object{}
	for _, field := range []string{"text", "html"} {
		var text string
		if c.decode(field, o[field], &text, "a string"); text != "" {
			values[field] = jmap.Object{"value": text}
			c.set(field, field+"Body", []jmap.Object{{"partId": field}})
		}
	}
	c.set("text", "bodyValues", values)
}

func (c *composer) setHeaders(v value) {
	var headers map[string]value
	c.decode("headers", v, &headers, "an object of header names and values")
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		if text := c.line("headers."+name, headers[name]); text != "" {
			c.setHeader(name, text)
		}
	}
}

func (c *composer) setHeader(name, text string) {
	field, property, lower := "headers."+name, "header:"+name, strings.ToLower(name)
	switch {
	case strings.ContainsAny(name, ": "):
		c.fail(field, "is not a valid header name")
	case slices.Contains([]string{"from", "to", "cc", "bcc", "reply-to", "subject"}, lower):
		c.fail(field, "use the field %s instead", strings.ReplaceAll(lower, "-", "_"))
	case slices.Contains([]string{"sender", "return-path", "received", "mime-version"}, lower),
		strings.HasPrefix(lower, "content-"), strings.HasPrefix(lower, "resent-"):
		c.fail(field, "this header cannot be set")
	case lower == "message-id":
		c.set(field, property+":asMessageIds", []string{text})
	case lower == "in-reply-to" || lower == "references":
		c.set(field, property+":asMessageIds", strings.Fields(strings.NewReplacer(">,", "> ", "><", "> <").Replace(text))) // Outlook joins them with commas
	case lower == "date":
		date, err := mail.ParseDate(text)
		if err != nil {
			c.fail(field, "must be a date such as Mon, 02 Feb 2026 09:30:00 +0700")
		}
		c.set(field, property+":asDate", date)
	case plaintext.IsASCII(text) && len(name+": "+text) <= compose.MaxLineBytes:
		c.set(field, property, " "+text)
	case lower == "list-id" && !plaintext.IsASCII(text):
		c.set(field, property, c.listID(field, text))
	case slices.Contains(addressHeaders, lower):
		c.set(field, property+":asAddresses", c.addressList(field, text))
	case slices.Contains(urlHeaders, lower) && !plaintext.IsASCII(text):
		c.fail(field, "must be ASCII; percent-encode other characters in a URL")
	default:
		c.set(field, property+":asText", text) // which folds and encodes it
	}
}

// Encoding these fields as a whole would hide their addresses and URLs from mail clients (RFC 2047 §5).
var (
	addressHeaders = []string{"disposition-notification-to", "return-receipt-to", "errors-to", "mail-followup-to", "mail-reply-to"}
	urlHeaders     = []string{"list-help", "list-unsubscribe", "list-subscribe", "list-post", "list-owner", "list-archive"}
)

// listID returns the raw value of a List-Id (RFC 2919 §3) whose name is not ASCII.
func (c *composer) listID(field, text string) string {
	i := strings.LastIndexByte(text, '<')
	id, closed := strings.CutSuffix(text[i+1:], ">")
	if i < 0 || !closed || id == "" || !plaintext.IsASCII(id) {
		c.fail(field, "must be a name and an ASCII identifier, such as News <news.example.org>")
		return ""
	}
	value := compose.Field("List-Id", compose.Mailbox(strings.Trim(text[:i], `" `), id))
	return strings.TrimSuffix(value[len("List-Id:"):], "\r\n")
}

func (c *composer) addressList(field, text string) (list []email.Address) {
	parsed, err := mail.ParseAddressList(text)
	if err != nil {
		c.fail(field, "must be email addresses, separated by commas")
	}
	for _, a := range parsed {
		list = append(list, emailAddress(a))
	}
	return list
}

func (c *composer) setAttachments(v value) {
	var items []value
	c.decode("attachments", v, &items, "a list of objects")
	var parts []jmap.Object
	for i, item := range items {
		parts = append(parts, c.attachment(i, item))
	}
	c.set("attachments", "attachments", parts)
}

func (c *composer) attachment(i int, v value) jmap.Object {
	field := fmt.Sprintf("attachments[%d]", i)
	o := c.object(field, v, "filename", "content", "content_type", "content_id")
	if !bytes.HasPrefix(o["content"], []byte(`"`)) {
		c.fail(field+".content", "is required, as a base64 string")
	}
	var content []byte
	c.decode(field+".content", o["content"], &content, "standard base64 with padding")
	c.files[field] = content
	read := func(name, property string) string {
		c.fields[fmt.Sprintf("attachments/%d/%s", i, property)] = field + "." + name
		return c.line(field+"."+name, o[name])
	}
	name := read("filename", "name")
	guessed, _, _ := strings.Cut(mime.TypeByExtension(path.Ext(name)), ";")
	mediaType := cmp.Or(read("content_type", "type"), guessed)
	part := jmap.Object{"blobId": field, "name": name, "type": mediaType, "cid": read("content_id", "cid")}
	if t := strings.ToLower(mediaType); strings.HasPrefix(t, "text/") && !strings.Contains(t, "charset") && utf8.Valid(content) {
		part["charset"] = "utf-8" // mail clients would assume ASCII
	}
	return part
}
