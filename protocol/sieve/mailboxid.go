package sieve

// RFC 9042 §4: a mailbox is found by its id when it has been renamed.
var mailboxidTag = parameter{name: ":mailboxid", needs: "mailboxid", takes: aString}

// RFC 9042 §6
var mailboxidTest = &definition{
	needs:      "mailboxid",
	positional: []parameter{{name: "the ids", takes: aList}},
	holds: func(r *run, n *node) bool {
		return all(n.list("the ids"), func(id string) bool { return r.mailboxWithID(id) != "" })
	},
}

func (r *run) mailboxWithID(id string) (name string) {
	if id == "" || r.in.Host.MailboxWithID == nil {
		return ""
	}
	r.ask(func(id string) (_ bool, err error) {
		name, err = r.in.Host.MailboxWithID(id)
		return name != "", err
	}, id)
	return name
}
