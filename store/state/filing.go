package state

import (
	"github.com/quorumail/quorumail/store/storepb"
)

// fileAll puts the email of m into the mailboxes of a copy, and says into how many. A mailbox gets a message once (RFC 5228 §2.10.3). The first has
// room, as obstacle has seen; further copies are left out where they would exceed the quota.
func (d *delivery) fileAll(c *storepb.RuledCopy, m *storepb.QueueMessage) (refs uint32, err error) {
	notice := c.QueueId != ""
	for _, f := range c.Filings {
		mailbox, err := d.mailboxFor(f)
		if err != nil {
			return 0, err
		}
		if !notice && d.filed[mailbox] {
			continue
		}
		keywords, err := d.affordable(f.Keywords)
		if err != nil {
			return 0, err
		}
		further := !notice && d.first != nil || notice && len(c.Entries) > 0
		p, err := d.b.place(&storepb.Target{Account: d.account.Id, Mailbox: mailbox, Flags: f.Flags, Keywords: keywords,
			InternalDateUnix: d.target.InternalDateUnix, InternalDateZone: d.target.InternalDateZone, EnforceQuota: further}, m.Email, m.RawBytes)
		if err == nil && p.Code != 0 {
			err = d.traceRule(&storepb.TraceEvent{Text: "a further copy is left out", Placed: []*storepb.PlacedMessage{p}})
		}
		if err != nil {
			return 0, err
		}
		if p.Code != 0 {
			continue
		}
		if refs++; notice {
			continue
		}
		if d.filed[mailbox] = true; d.first == nil {
			d.first = p
		}
	}
	return refs, nil
}

// affordable returns a filing's keywords, or none if the account has too many. Keywords are no reason
// to refuse incoming mail.
func (d *delivery) affordable(keywords []string) ([]string, error) {
	if len(keywords) == 0 {
		return nil, nil
	}
	u, err := d.b.usageOf(d.account)
	if err != nil || u.overheadFits(keywordWeight(keywords)) {
		return keywords, err
	}
	return nil, d.note("the keywords are left out: the account has too many for its quota")
}

// mailboxFor finds or makes the mailbox of a filing. INBOX stands for one that cannot be had.
func (d *delivery) mailboxFor(f *storepb.Filing) (id uint64, err error) {
	if id = f.Mailbox; f.Create != "" {
		id, err = d.ensureMailbox(f)
	}
	if err == nil && (id != 0 || f.Create == "") {
		id, err = d.usable(id)
	}
	if err != nil || id != 0 {
		return id, err
	}
	if err := d.note("a folder is gone, or cannot be made: INBOX stands for it"); err != nil {
		return 0, err
	}
	return d.usable(0)
}

// usable is the id of a mailbox, INBOX for 0, if it can take a message; else 0.
func (d *delivery) usable(id uint64) (_ uint64, err error) {
	if id == 0 {
		if id, _, err = mailboxID(d.b, d.account.Id, inbox); err != nil {
			return 0, err
		}
	}
	if mb, err := d.b.mailbox(d.account.Id, id); err != nil || mb == nil || !fits(mb, 1) {
		return 0, err
	}
	return id, nil
}

// ensureMailbox is 0 where the mailbox cannot be made.
func (d *delivery) ensureMailbox(f *storepb.Filing) (uint64, error) {
	name, ok := CanonicalName(f.Create)
	if !ok {
		return 0, nil
	}
	if id, found, err := mailboxID(d.b, d.account.Id, name); err != nil || found {
		return id, err
	}
	// createMailbox reads and saves the cluster's record, of which this command has changes in hand.
	if err := d.b.saveCluster(d.cr); err != nil {
		return 0, err
	}
	res, err := d.b.createMailbox(&storepb.CreateMailbox{Account: d.account.Id, Name: name, SpecialUse: f.SpecialUse, Subscribe: true})
	if err != nil {
		return 0, err
	}
	return res.Id, must(d.b, key(tabCluster), d.cr)
}
