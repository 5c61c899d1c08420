package bench

import (
	"encoding/base64"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Content says how much of a Stored message is filler. Filler has the right size and MIME structure,
// but compresses to almost nothing.
type Content int

const (
	// Compact messages have a few hundred bytes of text. The rest of the body is filler.
	Compact Content = iota
	// FullText messages have the text of Mix. Their attachments are filler.
	FullText
	// Incompressible messages have the text and the attachments of Mix.
	Incompressible
)

// Stored describes a message of the realistic mix as it lies in a folder: with the header fields
// that delivery adds, and as a part of a thread.
type Stored struct {
	Seed      uint64 // of the folder
	N         int    // position in the folder, from 0; a reply refers to earlier positions
	To        string
	Date      time.Time
	SizeBytes int // approximate; see StoredSize
	Content   Content
}

// StoredSize returns the size of message n of a folder, from the distribution of Mix.
func StoredSize(seed uint64, n int) int { return mixSize(seed, n) }

// Mail generates the message. The result depends only on s.
func (s Stored) Mail() Mail {
	c := newComposer(s.Seed, s.N)
	c.blankFiles, c.shortText = s.Content != Incompressible, s.Content == Compact
	id, subject := c.identify()
	date := s.Date.Format(time.RFC1123Z)
	c.out.Grow(s.SizeBytes + 4<<10)
	c.writeDeliveryFields(s.To, date)
	c.writeReceived(s.To, date)
	if references, first := s.references(); len(references) > 0 {
		subject = "Re: " + first
		c.printf("In-Reply-To: %s\r\nReferences: %s\r\n", references[len(references)-1], strings.Join(references, "\r\n "))
	}
	c.writeFields(s.To, subject, date, func() string { return id })
	c.writeBody(s.SizeBytes - c.out.Len())
	return Mail{From: c.from, To: s.To, Server: c.server, Data: c.out.Bytes()}
}

// identify must be the first use of a composer, so that a reply can repeat it.
func (c *composer) identify() (messageID, subject string) {
	return c.messageID(), c.sentence(3 + c.IntN(7))
}

// Two messages in five reply to one of the eight before them.
const (
	replyPercent  = 40
	replyDistance = 8
)

// references returns the Message-IDs of the message's ancestors, the oldest first, and the subject
// of the oldest.
func (s Stored) references() (ids []string, subject string) {
	for n := s.N; ; {
		r := rand.New(rand.NewPCG(s.Seed, uint64(n)))
		if n -= 1 + r.IntN(replyDistance); n < 0 || r.IntN(100) >= replyPercent {
			slices.Reverse(ids)
			return ids, subject
		}
		var id string
		id, subject = newComposer(s.Seed, n).identify()
		ids = append(ids, id)
	}
}

// writeDeliveryFields writes what the receiving server adds, and a DKIM signature that is not valid.
// No summary keeps these fields, so a compact message has filler of their size.
func (c *composer) writeDeliveryFields(to, date string) {
	c.printf("Return-Path: <%s>\r\n", c.from)
	if c.shortText {
		c.printf("X-Filler:%s", strings.Repeat(" "+fillerLine, 12))
		return
	}
	c.printf("Authentication-Results: mx.example.test;\r\n\tspf=pass smtp.mailfrom=%s;\r\n"+
		"\tdkim=pass header.d=%[1]s header.s=s1;\r\n\tdmarc=pass header.from=%[1]s\r\n", c.domain)
	c.printf("Received: from %s (%[1]s [%s])\r\n\tby mx.example.test with ESMTPS id %X\r\n\tfor <%s>; %s\r\n",
		c.server.Name, c.server.Address, c.randomBytes(8), to, date)
	encode := func(n int) string { return base64.StdEncoding.EncodeToString(c.randomBytes(n)) }
	c.printf("DKIM-Signature: v=1; a=rsa-sha256; c=relaxed/relaxed; d=%s; s=s1;\r\n"+
		"\th=from:to:cc:subject:date:message-id:in-reply-to:references:mime-version;\r\n\tbh=%s; b=\r\n", c.domain, encode(32))
	for range 5 {
		c.printf("\t%s\r\n", encode(51))
	}
}

const fillerLine = "****************************************************************************\r\n"

// shortTextBytes is about enough to fill the preview of a message's summary.
const shortTextBytes = 300

// plainSize bounds the size of a body that is plain text.
func (c *composer) plainSize(size int) int {
	if c.shortText {
		return min(size, shortTextBytes)
	}
	return size
}

// alternativeSize bounds the size of a multipart/alternative, a quarter of which is plain text.
func (c *composer) alternativeSize(size int) int {
	if c.shortText {
		return min(size, 4*shortTextBytes)
	}
	return size
}

// padTo makes up for short text with an epilogue (RFC 2046 §5.1.1), which clients and searches ignore.
func (c *composer) padTo(end int) {
	for c.shortText && c.out.Len() < end {
		c.out.WriteString(fillerLine)
	}
}
