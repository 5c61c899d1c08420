package imap

import "bytes"

// CancelUpdateArgs are the arguments of CANCELUPDATE (RFC 5267 §4.3.5).
type CancelUpdateArgs struct{ Tags []string }

func (p *parser) cancelUpdate() any {
	args := &CancelUpdateArgs{}
	p.oneOrMore(func() { args.Tags = append(args.Tags, p.astring()) })
	return args
}

// searchUpdate reads the FETCH items that may follow the return option UPDATE (RFC 5465 §7).
func (p *parser) searchUpdate(args *SearchArgs) {
	args.Update = true
	if p.err == nil && bytes.HasPrefix(p.b[p.i:], []byte(" (")) {
		p.sp()
	}
	if p.peek() == '(' {
		var fetch FetchArgs
		p.list(func() { p.fetchItem(&fetch) })
		args.UpdateFetch = fetch.Items
	}
}

// ContextChange is a run of results that enter or leave a search context (RFC 5267 §4.3.3).
type ContextChange struct {
	Position uint32 // of the first result, counted from 1; 0: in mailbox order
	Results  NumSet
}

// AddTo writes an ESEARCH response with ADDTO. It writes nothing if there are no changes.
func (w *Writer) AddTo(tag string, uid bool, changes []ContextChange) {
	w.contextUpdate(tag, uid, "ADDTO", changes)
}

// RemoveFrom writes an ESEARCH response with REMOVEFROM. It writes nothing if there are no changes.
func (w *Writer) RemoveFrom(tag string, uid bool, changes []ContextChange) {
	w.contextUpdate(tag, uid, "REMOVEFROM", changes)
}

func (w *Writer) contextUpdate(tag string, uid bool, item string, changes []ContextChange) {
	if len(changes) == 0 {
		return
	}
	w.beginESearch(tag, uid)
	w.Atom(item)
	w.Open()
	for _, c := range changes {
		w.Uint(uint64(c.Position))
		w.Set(c.Results)
	}
	w.Close()
	w.CRLF()
}

// CodeNoUpdate is [NOUPDATE "tag"]: the search with that tag gets no updates (RFC 5267 §4.3.1).
func CodeNoUpdate(tag string) Code { return Code(`NOUPDATE "` + quoteEscapes.Replace(tag) + `"`) }
