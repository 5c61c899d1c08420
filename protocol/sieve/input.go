package sieve

import "time"

// Input is all that scripts can know.
type Input struct {
	Message *Message
	// From is the envelope's sender, "" for a bounce; To is the recipient for whom the scripts run, with its "+detail". Neither has angle brackets.
	From, To string
	// Separators are the characters that begin the detail of an address (RFC 5233). Default: "+".
	Separators string
	// Now is the time of delivery. Its location is the zone of date tests that name none.
	Now time.Time
	// Environment has the items of RFC 5183 §4.1 that the caller knows: "domain", "host", "remote-host", "remote-ip", "version".
	Environment map[string]string
	// Spam is 0 for a message that was not tested, else from 1 (surely none) to 100 (surely spam). Virus is 0 if not tested, 1 if clean, up to 5 (RFC 5235).
	Spam, Virus int
	// Flags are those that the message has before any script runs.
	Flags []string
	// MaxRedirects bounds the addresses that a message is sent on to. Default: DefaultMaxRedirects.
	MaxRedirects int
	Host         Host
}

// Host answers questions about the account. A function that is nil says no. An error ends Run and is returned by it: it is not the script's fault.
type Host struct {
	// MailboxExists tells whether mail can be filed into a mailbox. Names are UTF-8 in NFC.
	MailboxExists func(name string) (bool, error)
	// MailboxWithID is the name of the mailbox that has an OBJECTID, or "".
	MailboxWithID func(id string) (string, error)
	// HasSpecialUse tells whether the mailbox has a use such as `\Junk`; with the name "", whether any has.
	HasSpecialUse func(mailbox, use string) (bool, error)
	// Seen tells whether an earlier delivery left a Tracked with this id that has not expired.
	Seen func(id string) (bool, error)
	// Script returns a script to include, the owner's or the site's; nil if there is none. An *Error, as from Compile, is the script's fault.
	Script func(name string, global bool) (*Script, error)
}
