package srs

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp"
)

// Errors of Reverse.
var (
	// ErrForged: the address was not made with this key, or was changed since.
	ErrForged = errors.New("invalid SRS return address")
	// ErrExpired: it was, too long ago.
	ErrExpired = errors.New("expired SRS return address")
)

// ErrLength is Forward's error when there is no such address: mostly it would be longer than addresses may be.
var ErrLength = errors.New("cannot create an SRS return address")

// Days is for how long an address is good.
const Days = 21

// Key is a secret that all who make and read a site's addresses share.
type Key []byte

// hashChars is the length of a hash: 30 bits, of which each guess costs a RCPT command. The local part has to stay short.
const hashChars = 6

// Separators may stand behind "SRS0" and "SRS1". We write the first.
const separators = "=+-"

// kind is 0 or 1 for the local part of an SRS0 or SRS1 address, which may be another site's, and -1 for any other.
func kind(local string) int {
	if len(local) < 5 || !strings.EqualFold(local[:3], "SRS") || !strings.Contains(separators, local[4:5]) || local[3] != '0' && local[3] != '1' {
		return -1
	}
	return int(local[3] - '0')
}

// Is tells whether an address looks like one that Forward makes. Reverse tells whether it is one.
func Is(a smtp.Address) bool { return kind(a.Local) >= 0 && a.Local[4] == separators[0] }

// Forward is the return address at a domain of ours for mail of a sender that is passed on.
func (k Key) Forward(sender smtp.Address, domain string, now time.Time) (smtp.Address, error) {
	name, body := "SRS0=", day(now)+"="+asciiDomain(sender)+"="+sender.Local
	if first := passedOn(sender); first != "" {
		name, body = "SRS1=", first
	}
	a := smtp.Address{Local: name + k.hash(name, body, domain) + "=" + body, Domain: domain}
	if read, err := smtp.ParseAddress(a.String()); err != nil || read != a {
		return smtp.Address{}, fmt.Errorf("%w for %s", ErrLength, sender)
	}
	return a, nil
}

// passedOn is what an SRS1 address says of a sender whose mail another site has passed on before: the first such site, and what stands behind
// "SRS0" in its address. For other senders it is "".
func passedOn(sender smtp.Address) string {
	switch kind(sender.Local) {
	case 0:
		return asciiDomain(sender) + "=" + sender.Local[4:]
	case 1:
		_, first, _ := strings.Cut(sender.Local[5:], "=")
		domain, _, _ := strings.Cut(first, "=")
		if _, err := smtp.ParseDomain(domain); err == nil {
			return first
		}
	}
	return ""
}

// Reverse is the address for which Forward made this one: ErrForged, ErrExpired.
func (k Key) Reverse(a smtp.Address, now time.Time) (smtp.Address, error) {
	if !Is(a) {
		return smtp.Address{}, ErrForged
	}
	name := a.Local[:5]
	hash, body, ok := strings.Cut(a.Local[5:], "=")
	if !ok || !hmac.Equal([]byte(strings.ToLower(hash)), []byte(k.hash(name, body, a.Domain))) {
		return smtp.Address{}, ErrForged
	}
	if kind(a.Local) == 1 {
		domain, rest, _ := strings.Cut(body, "=")
		return parse("SRS0"+rest, domain)
	}
	made, rest, _ := strings.Cut(body, "=")
	if !fresh(made, now) {
		return smtp.Address{}, ErrExpired
	}
	domain, local, _ := strings.Cut(rest, "=")
	return parse(local, domain)
}

// parse reads what a good address holds.
func parse(local, domain string) (smtp.Address, error) {
	a, err := smtp.ParseAddress(smtp.Quote(local) + "@" + domain)
	if err != nil {
		return smtp.Address{}, fmt.Errorf("%w: %w", ErrForged, err)
	}
	return a, nil
}

// asciiDomain: the message may have to travel without SMTPUTF8.
func asciiDomain(a smtp.Address) string {
	if ascii, err := smtp.ASCIIDomain(a.Domain); err == nil {
		return ascii
	}
	return a.Domain
}

var encoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// hash is of the whole address in its canonical form, which does not depend on letter case.
func (k Key) hash(name, body, domain string) string {
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(smtp.Address{Local: name + body, Domain: domain}.Canonical()))
	return encoding.EncodeToString(mac.Sum(nil))[:hashChars]
}

// cycle is after how many days their names begin anew: two characters have ten bits.
const cycle = 1 << 10

func dayNumber(t time.Time) int { return int(t.Unix() / (24 * 3600) % cycle) }

// day names the day of an address.
func day(t time.Time) string {
	n := dayNumber(t)
	return encoding.EncodeToString([]byte{byte(n >> 2), byte(n << 6)})[:2]
}

// fresh tells whether an address of that day is still good. The clock of the node that made it may have been ahead.
func fresh(name string, now time.Time) bool {
	for ago := -1; ago <= Days; ago++ {
		if strings.EqualFold(name, day(now.AddDate(0, 0, -ago))) {
			return true
		}
	}
	return false
}
