package remote

import (
	"context"
	"io"
	"strconv"

	"github.com/quorumail/quorumail/internal/i18n"
)

// body is the message in the form that suits one server.
type body struct {
	write func(context.Context, io.Writer) error
	facts facts
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

// check looks, before anything is said, for what the server cannot do. Recipients get their verdict where that decides. It returns whether
// there is something left to offer; an error means that the server as a whole will not do.
func (t *transaction) check(ctx context.Context) (bool, error) {
	if err := t.checkTLS(); err != nil {
		return false, err
	}
	t.checkUTF8()
	if len(t.batch) == 0 {
		return false, nil
	}
	if bad := t.chooseBody(ctx); bad != nil && bad.enhanced == needsUTF8 {
		t.d.passOn(t.batch, bad, t.s)
		return false, nil
	} else if bad != nil {
		t.d.giveVerdict(t.batch, bad, t.s)
		return false, nil
	}
	return true, nil
}

// chooseBody finds the form in which the message goes to this server: a lossless one by DATA, else
// a binary one (see chunks), else a repaired one.
func (t *transaction) chooseBody(ctx context.Context) *failure {
	to := carriage{eightBit: t.s.ext.eightBit, ascii: t.d.msg.UTF8 && !t.utf8}
	bad := t.tryBody(ctx, to)
	if bad == nil || bad.status != Failed {
		return bad
	}
	if t.s.ext.binary {
		if bad := t.tryBody(ctx, carriage{eightBit: to.eightBit, ascii: to.ascii, binary: true}); bad == nil || bad.status != Failed {
			return bad
		}
	}
	if !t.d.msg.Repair || bad.enhanced == tooLarge {
		return bad
	}
	to.repair = true
	return t.tryBody(ctx, to)
}

func (t *transaction) tryBody(ctx context.Context, to carriage) *failure {
	b, bad := t.d.bodyFor(ctx, to)
	if bad == nil {
		bad = checkSize(b.facts.size, t.s.ext)
	}
	if bad == nil {
		t.body = b
	}
	return bad
}

// checkTLS: RFC 8689 §4.2.1. A notice is not lost because the way back does not offer REQUIRETLS (§5); TLS to the right peer it needs all the same.
func (t *transaction) checkTLS() error {
	switch {
	case !t.d.msg.RequireTLS:
		return nil
	case t.s.tls == nil || !t.s.tls.verified:
		return noRequireTLS("the server's certificate is not verified")
	case !t.s.ext.requireTLS && !t.d.msg.From.IsNull():
		return noRequireTLS("the server does not offer REQUIRETLS")
	}
	return nil
}

// tooLarge: RFC 3463 §3.4.
const tooLarge = "5.3.4"

// checkSize: RFC 1870 §6.1.
func checkSize(size int64, ext extensions) *failure {
	if ext.sizeLimit == 0 || size <= ext.sizeLimit {
		return nil
	}
	return refused(552, tooLarge, i18n.Stored("delivery.too-large", "the message size of %d bytes exceeds the server's limit of %d", size, ext.sizeLimit))
}

// needsUTF8: RFC 6531 §3.5, non-ASCII addresses not permitted for that sender or recipient.
const needsUTF8 = "5.6.7"

// checkUTF8 decides on SMTPUTF8. Without it the addresses of the envelope must be ASCII, where domains have such a form; and so must the header, which can
// be made so unless an address there needs more (see header.go).
func (t *transaction) checkUTF8() {
	msg := &t.d.msg
	sender := msg.From.NeedsUTF8()
	var plain, needy []int
	for _, i := range t.batch {
		if sender || t.d.rcpts[i].Address.NeedsUTF8() {
			needy = append(needy, i)
		} else {
			plain = append(plain, i)
		}
	}
	if t.s.ext.utf8 || len(needy) == 0 {
		t.utf8 = t.s.ext.utf8 && (msg.UTF8 || len(needy) > 0)
		return
	}
	t.batch = plain
	if sender {
		t.d.passOn(needy, refused(550, needsUTF8, i18n.Stored("delivery.message-needs-utf8", "the message needs SMTPUTF8, which the server does not offer")), t.s)
		return
	}
	t.d.passOn(needy, refused(553, needsUTF8, i18n.Stored("delivery.address-needs-utf8", "the address needs SMTPUTF8, which the server does not offer")), t.s)
}

// bodyFor gives the message as the server bears it: as it is, or converted.
func (d *delivery) bodyFor(ctx context.Context, c carriage) (body, *failure) {
	if !c.repair && d.content.facts.fitsWhole(c) {
		return body{d.content.writeTo, d.content.facts}, nil
	}
	done, ok := d.changed[c]
	if !ok {
		done = convert(ctx, d.content, c)
		d.changed[c] = done
	}
	return done.body, done.bad
}

// converted is the outcome of a conversion.
type converted struct {
	body body
	bad  *failure
}
