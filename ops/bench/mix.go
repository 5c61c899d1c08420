package bench

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"mime"
	"mime/quotedprintable"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"time"
)

// MixDomains is the number of sender domains in the mix.
const MixDomains = 50

// MixDomain returns the name of sender domain i, for 0 <= i < MixDomains.
func MixDomain(i int) string { return fmt.Sprintf("company%c%c.test", 'a'+i/26, 'a'+i%26) }

// Server is a mail server on the Internet.
type Server struct {
	Name    string
	Address netip.Addr
}

// MixServer returns the server that sends the mail of MixDomain(i). Its address is reserved for
// documentation.
func MixServer(i int) Server {
	return Server{Name: "out." + MixDomain(i), Address: netip.AddrFrom4([4]byte{203, 0, 113, byte(1 + i)})}
}

// Mail is a message with its envelope.
type Mail struct {
	From, To string
	Server   Server // that sends it
	Data     []byte // with CRLF line endings, not dot-stuffed
}

// Mix returns message n of the realistic mix, addressed to the given recipient. The result depends
// only on the arguments, and all messages are distinct.
//
// The median size is about 15 KB and the mean about 150 KB; the largest messages have 9 MB. Sizes
// are spread evenly over n, so any 1,000 consecutive messages have about this distribution. The
// text is English or Vietnamese, mostly as multipart/alternative with quoted-printable HTML. Most
// of the bytes are base64 attachments, and most of those are already compressed.
func Mix(seed uint64, n int, to string) Mail {
	c := newComposer(seed, n)
	c.writeMix(mixSize(seed, n), to)
	return Mail{From: c.from, To: to, Server: c.server, Data: c.out.Bytes()}
}

func (c *composer) writeMix(size int, to string) {
	c.out.Grow(size + 8<<10)
	c.writeHeader(to)
	c.writeBody(size - c.out.Len())
}

// Document is like Mix, but every message has a short text and a Word file of about fileBytes. With
// asPicture, the same file has the name, the media type and the first bytes of a JPEG picture.
func Document(seed uint64, n int, to string, fileBytes int, asPicture bool) Mail {
	c := newComposer(seed, n)
	c.writeHeader(to)
	mediaType, extension, file := wordType, "docx", c.docx(fileBytes)
	if asPicture {
		mediaType, extension = "image/jpeg", "jpg"
		copy(file, jpegHeader)
	}
	c.writeMultipart("mixed",
		func() { c.writeText("plain", c.plainText(c.paragraphs(200))) },
		func() { c.writeFile(mediaType, extension, file) })
	return Mail{From: c.from, To: to, Server: c.server, Data: c.out.Bytes()}
}

// Attachment is like Mix, but every message consists of one incompressible file in base64 and has
// about sizeBytes.
func Attachment(seed uint64, n int, to string, sizeBytes int) Mail {
	c := newComposer(seed, n)
	c.out.Grow(sizeBytes + 8<<10)
	c.writeHeader(to)
	c.writeMultipart("mixed", func() { c.writeFile("image/jpeg", "jpg", c.jpeg(c.fileBytes(sizeBytes))) })
	return Mail{From: c.from, To: to, Server: c.server, Data: c.out.Bytes()}
}

// Prepare returns the results of generate for 0 <= n < count. It uses all CPUs.
func Prepare(count int, generate func(n int) Mail) []Mail {
	all := make([]Mail, count)
	inParallel(count, func(n int) { all[n] = generate(n) })
	return all
}

func inParallel(count int, do func(n int)) {
	workers := runtime.GOMAXPROCS(0)
	var wg sync.WaitGroup
	for first := range workers {
		wg.Go(func() {
			for n := first; n < count; n += workers {
				do(n)
			}
		})
	}
	wg.Wait()
}

// mixSizes is the distribution of sizes: the share of messages that are at most so large.
var mixSizes = []struct{ share, bytes float64 }{
	{0, 1500}, {0.1, 3200}, {0.25, 6500}, {0.5, 15e3}, {0.7, 40e3}, {0.8, 75e3},
	{0.9, 230e3}, {0.95, 600e3}, {0.98, 1.6e6}, {0.995, 4e6}, {1, 9e6},
}

// mixSize takes its quantiles from the golden ratio sequence. With independent random sizes, the
// few largest messages would make the mean of a short run vary widely.
func mixSize(seed uint64, n int) int {
	const golden = 0x9e3779b97f4a7c15
	start := rand.NewPCG(seed, golden).Uint64()
	q := float64((start+uint64(n)*golden)>>11) / (1 << 53)
	i := 1
	for mixSizes[i].share < q {
		i++
	}
	lo, hi := mixSizes[i-1], mixSizes[i]
	return int(lo.bytes * math.Pow(hi.bytes/lo.bytes, (q-lo.share)/(hi.share-lo.share)))
}

// composer writes one message.
type composer struct {
	*rand.Rand
	noise        *rand.ChaCha8
	out          bytes.Buffer
	lang         *language
	domain       string
	server       Server
	from, author string
	blankFiles   bool  // attachments consist of zero bytes
	shortText    bool  // the text is little longer than a preview
	stamped      bool  // each attachment ends in a stamp; see Series
	stamps       []int // their offsets in out
}

func newComposer(seed uint64, n int) *composer {
	var key [32]byte
	binary.LittleEndian.PutUint64(key[:], seed)
	binary.LittleEndian.PutUint64(key[8:], uint64(n))
	c := &composer{noise: rand.NewChaCha8(key), lang: english}
	c.Rand = rand.New(c.noise)
	if c.percent(40) {
		c.lang = vietnamese
	}
	sender := c.IntN(MixDomains)
	c.domain, c.server = MixDomain(sender), MixServer(sender)
	person := c.IntN(len(c.lang.people))
	c.author = c.lang.people[person]
	c.from = fmt.Sprintf("%s.staff%d@%s", c.lang.tag, person, c.domain)
	return c
}

func (c *composer) percent(p int) bool { return c.IntN(100) < p }

func (c *composer) printf(format string, a ...any) { fmt.Fprintf(&c.out, format, a...) }

func (c *composer) randomBytes(n int) []byte {
	b := make([]byte, max(n, 0))
	_, _ = c.noise.Read(b) // never fails
	return b
}

func (c *composer) messageID() string { return fmt.Sprintf("<%x@%s>", c.randomBytes(16), c.domain) }

// encodeWords returns s as RFC 2047 encoded words, one per line, or unchanged if it is ASCII.
func encodeWords(s string) string {
	return strings.ReplaceAll(mime.BEncoding.Encode("UTF-8", s), "?= =?", "?=\r\n =?")
}

func (c *composer) writeHeader(to string) {
	sent := time.Date(2026, 11, 2, 8, 0, 0, 0, time.FixedZone("", 7*3600))
	date := sent.Add(time.Duration(c.IntN(21*24*3600)) * time.Second).Format(time.RFC1123Z)
	c.writeReceived(to, date)
	subject := c.sentence(3 + c.IntN(7))
	if c.percent(35) {
		subject = "Re: " + subject
		first, parent := c.messageID(), c.messageID()
		c.printf("In-Reply-To: %s\r\nReferences: %s\r\n %[1]s\r\n", parent, first)
	}
	c.writeFields(to, subject, date, c.messageID)
}

func (c *composer) writeReceived(to, date string) {
	for hop := 1 + c.IntN(3); hop > 0; hop-- {
		c.printf("Received: from relay%d.%s (relay%[1]d.%[2]s [10.%d.%d.%d])\r\n"+
			"\t(using TLSv1.3 with cipher TLS_AES_256_GCM_SHA384 (256/256 bits))\r\n"+
			"\tby relay%d.%[2]s (Postfix) with ESMTPS id %[7]X\r\n\tfor <%s>; %s\r\n",
			hop, c.domain, c.IntN(256), c.IntN(256), 1+c.IntN(254), hop+1, c.randomBytes(6), to, date)
	}
}

// writeFields writes the header fields that the sender's client and provider add.
func (c *composer) writeFields(to, subject, date string, messageID func() string) {
	c.printf("From: %s <%s>\r\nTo: <%s>\r\n", encodeWords(c.author), c.from, to)
	if c.percent(25) {
		c.printf("Cc: %s <team%d@%s>\r\n", encodeWords(c.pick(c.lang.people)), c.IntN(9), c.domain)
	}
	c.printf("Subject: %s\r\nDate: %s\r\nMessage-ID: %s\r\n", encodeWords(subject), date, messageID())
	c.printf("Content-Language: %s\r\n", c.lang.tag)
	if c.percent(40) && !c.shortText { // large providers add opaque state of their own
		state := base64.StdEncoding.EncodeToString(c.randomBytes(162))
		c.printf("X-Message-State:\r\n %s\r\n %s\r\n %s\r\n", state[:72], state[72:144], state[144:])
	}
	c.printf("MIME-Version: 1.0\r\n")
}

// writeBody writes the content header fields and a body of about size bytes.
func (c *composer) writeBody(size int) {
	switch {
	case size < 2000 || size < 6000 && c.percent(30):
		c.writeText("plain", c.plainText(c.paragraphs(max(c.plainSize(size)*10/c.lang.quotedTenths, 100))))
	case size < 20e3 || size < 120e3 && c.percent(60):
		end := c.out.Len() + size
		c.writeAlternative(size)
		c.padTo(end)
	default:
		c.writeWithAttachments(size)
	}
}

// writeMultipart writes a multipart entity with the parts that the functions write.
func (c *composer) writeMultipart(subtype string, parts ...func()) {
	boundary := fmt.Sprintf("----=_Part_%x", c.randomBytes(12))
	c.printf("Content-Type: multipart/%s;\r\n\tboundary=\"%s\"\r\n", subtype, boundary)
	for _, write := range parts {
		c.printf("\r\n--%s\r\n", boundary)
		write()
	}
	c.printf("\r\n--%s--\r\n", boundary)
}

// writeAlternative writes the same text as plain text and as HTML. The longer a message is, the
// more of it is markup, as in newsletters.
func (c *composer) writeAlternative(size int) {
	size = c.alternativeSize(size)
	textBytes := min(size/4, 1500+size/10) * 10 / c.lang.quotedTenths
	paragraphs := c.paragraphs(textBytes)
	end := c.out.Len() + size
	c.writeMultipart("alternative",
		func() { c.writeText("plain", c.plainText(paragraphs)) },
		func() {
			if c.shortText {
				c.writeText("html", "<p>"+c.lang.greeting+"</p>\n")
				return
			}
			// Quoted-printable expands markup by about 7%, and the text by what the language needs.
			left := end - c.out.Len() - 200 - textBytes*(c.lang.quotedTenths-10)/10
			c.writeText("html", c.html(paragraphs, left*100/107))
		})
}

func (c *composer) writeText(subtype, text string) {
	c.printf("Content-Type: text/%s; charset=UTF-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n", subtype)
	w := quotedprintable.NewWriter(&c.out)
	_, _ = w.Write([]byte(text)) // a bytes.Buffer does not fail
	_ = w.Close()
}

func (c *composer) writeWithAttachments(size int) {
	end := c.out.Len() + size
	parts := []func(){func() { c.writeAlternative(3000 + c.IntN(9000)) }}
	files := 1
	for files < 4 && size > files*100e3 && c.percent(35) {
		files++
	}
	for left := files; left > 0; left-- {
		parts = append(parts, func() { c.writeFile(c.file(c.fileBytes(end) / left)) })
	}
	c.writeMultipart("mixed", parts...)
}

// base64LineBytes of a file take a line of 78 bytes.
const base64LineBytes = 57

// fileBytes returns the size of a file that fills the message up to the offset end.
func (c *composer) fileBytes(end int) int { return (end - c.out.Len()) * base64LineBytes / 78 }

func (c *composer) writeFile(mediaType, extension string, data []byte) {
	name := fmt.Sprintf("%s-%d.%s", c.pick(english.common[60:]), c.IntN(10000), extension)
	c.printf("Content-Type: %s;\r\n\tname=\"%s\"\r\nContent-Disposition: attachment; filename=\"%[2]s\"\r\n"+
		"Content-Transfer-Encoding: base64\r\n\r\n", mediaType, name)
	if c.stamped {
		data = padForStamp(data)
		defer c.writeStamp()
	}
	for len(data) > 0 {
		n := min(base64LineBytes, len(data))
		c.out.Write(append(base64.StdEncoding.AppendEncode(c.out.AvailableBuffer(), data[:n]), '\r', '\n'))
		data = data[n:]
	}
}
