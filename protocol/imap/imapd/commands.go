package imapd

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/replica"
)

// stateSet names states of a session (RFC 9051 §3).
type stateSet uint8

const (
	notAuthenticated stateSet = 1 << iota
	authenticated             // no mailbox is selected
	isSelected
	anyState   = notAuthenticated | authenticated | isSelected
	afterLogin = authenticated | isSelected
)

// updates says what a command may tell of other clients' changes before its tagged answer.
type updates uint8

const (
	updatesAll       updates = iota
	updatesNoExpunge         // RFC 9051 §7.5.1: no EXPUNGE while responding to FETCH, STORE or SEARCH; with UID it may be
	updatesNone              // the command does it itself, or the selected mailbox has just changed
)

// command is a row of the table of commands.
type command struct {
	in      stateSet
	run     func(*session, context.Context, *imap.Command) (answer, error)
	updates updates
	writes  bool         // in the selected mailbox, which must not be read-only
	needs   store.Rights // in the selected mailbox, besides that to read it
	free    bool         // it needs no right there
}

// commands is what this server answers. An extension adds its rows here and a file of its own.
var commands = map[string]command{
	"CAPABILITY": {in: anyState, run: (*session).capability},
	"NOOP":       {in: anyState, run: (*session).noop, updates: updatesAll},
	"LOGOUT":     {in: anyState, run: (*session).logout, updates: updatesNone},
	"ID":         {in: anyState, run: (*session).id},

	"STARTTLS":     {in: notAuthenticated, run: (*session).startTLS, updates: updatesNone},
	"LOGIN":        {in: notAuthenticated, run: (*session).login},
	"AUTHENTICATE": {in: notAuthenticated, run: (*session).authenticate},

	"ENABLE":      {in: afterLogin, run: (*session).enable},
	"NAMESPACE":   {in: afterLogin, run: (*session).namespace},
	"SELECT":      {in: afterLogin, run: (*session).selectMailbox, updates: updatesNone},
	"EXAMINE":     {in: afterLogin, run: (*session).selectMailbox, updates: updatesNone},
	"CREATE":      {in: afterLogin, run: (*session).createNamed},
	"DELETE":      {in: afterLogin, run: (*session).delete},
	"RENAME":      {in: afterLogin, run: (*session).rename},
	"SUBSCRIBE":   {in: afterLogin, run: (*session).subscribe},
	"UNSUBSCRIBE": {in: afterLogin, run: (*session).subscribe},
	"LIST":        {in: afterLogin, run: (*session).list},
	"LSUB":        {in: afterLogin, run: (*session).lsub},
	"STATUS":      {in: afterLogin, run: (*session).status},
	"APPEND":      {in: afterLogin, run: (*session).append},
	"IDLE":        {in: afterLogin, run: (*session).idle},
	"NOTIFY":      {in: afterLogin, run: (*session).setNotify, updates: updatesNone},
	"COMPRESS":    {in: afterLogin, run: (*session).compress, updates: updatesNone},

	"GETQUOTA":     {in: afterLogin, run: (*session).getQuota},
	"GETQUOTAROOT": {in: afterLogin, run: (*session).getQuotaRoot},
	"SETQUOTA":     {in: afterLogin, run: (*session).setQuota},

	"SETACL":     {in: afterLogin, run: (*session).setACL},
	"DELETEACL":  {in: afterLogin, run: (*session).setACL},
	"GETACL":     {in: afterLogin, run: (*session).getACL},
	"LISTRIGHTS": {in: afterLogin, run: (*session).listRights},
	"MYRIGHTS":   {in: afterLogin, run: (*session).myRights},

	"GETMETADATA": {in: afterLogin, run: (*session).getMetadata},
	"SETMETADATA": {in: afterLogin, run: (*session).setMetadata},

	"GENURLAUTH": {in: afterLogin, run: (*session).genURLAuth},
	"URLFETCH":   {in: afterLogin, run: (*session).urlFetch},
	"RESETKEY":   {in: afterLogin, run: (*session).resetKey},

	"CANCELUPDATE": {in: isSelected, run: (*session).cancelUpdate, free: true},

	"CHECK":    {in: isSelected, run: (*session).noop},
	"CLOSE":    {in: isSelected, run: (*session).close, updates: updatesNone, free: true},
	"UNSELECT": {in: isSelected, run: (*session).unselect, updates: updatesNone, free: true},
	"EXPUNGE":  {in: isSelected, run: (*session).expunge, writes: true, needs: store.RightExpunge},
	"SEARCH":   {in: isSelected, run: (*session).search, updates: updatesNoExpunge},
	"SORT":     {in: isSelected, run: (*session).sort, updates: updatesNoExpunge},
	"THREAD":   {in: isSelected, run: (*session).thread, updates: updatesNoExpunge},
	"FETCH":    {in: isSelected, run: (*session).fetch, updates: updatesNone},
	"REPLACE":  {in: isSelected, run: (*session).replace, writes: true, needs: store.RightDeleteMessages | store.RightExpunge},
	"STORE":    {in: isSelected, run: (*session).storeFlags, updates: updatesNone, writes: true},
	"COPY":     {in: isSelected, run: (*session).copy},
	"MOVE":     {in: isSelected, run: (*session).copy, writes: true, needs: store.RightDeleteMessages | store.RightExpunge},
}

func (s *session) state() stateSet {
	switch {
	case s.user == nil:
		return notAuthenticated
	case s.sel == nil:
		return authenticated
	}
	return isSelected
}

// execute runs one command and writes its tagged answer.
func (s *session) execute(ctx context.Context, cmd *imap.Command) {
	ctx, release := s.leaseMemory(ctx, cmd)
	defer release()
	row, known := commands[cmd.Name]
	var ans answer
	var err error
	switch {
	case !known:
		err = bad("Command not supported")
	case row.in&s.state() == 0:
		err = bad("Command not valid in this state")
	case row.writes && s.sel.readOnly:
		err = no(imap.CodeReadOnly, "Mailbox is selected read-only")
	default:
		if err = s.permitted(ctx, row); err != nil {
			break
		}
		if err = s.reserveFor(ctx, cmd); err != nil {
			break
		}
		if asksCondStore(cmd) && s.enableCondStore() {
			s.tellKnown()
		}
		s.writes = commandWrites{}
		ans, err = row.run(s, ctx, cmd)
		if err == nil && s.sel != nil {
			if !s.notify.mutes(row) {
				err = s.update(row.updates, mayExpunge(cmd))
			}
			if err != nil && s.writes.applied { // NO would deny the change
				err = s.newsFailed(err)
			}
			if ans.highest && s.enabled.condStore { // the client knows all by now
				ans.code = imap.CodeHighestModSeq(uint64(s.sel.complete()))
			}
		} else if errors.As(err, new(*replica.PartialError)) && s.sel != nil {
			err = errors.Join(err, s.update(min(row.updates, updatesNoExpunge), mayExpunge(cmd))) // what was done
		}
		s.updateContexts(ctx)
	}
	s.conclude(cmd, known, ans, err)
}

// update tells the client of changes as far as the command allows; expunge: also of expunges where these depend on UID.
func (s *session) update(u updates, expunge bool) error {
	if u == updatesNone {
		return nil
	}
	return s.tell(u == updatesAll || expunge, s.notify.withoutFlags(s.sel))
}

// mayExpunge tells whether the numbers of messages may change while a command of those with UID is answered. RFC 7162 §3.2.10.2: not "during a UID
// SEARCH command that contains message numbers in the search criteria".
func mayExpunge(cmd *imap.Command) bool {
	key := searchKeyOf(cmd)
	return cmd.UID && (key == nil || !asksSequence(key))
}

// searchKeyOf is what a command looks for; nil: nothing.
func searchKeyOf(cmd *imap.Command) *imap.SearchKey {
	switch args := cmd.Args.(type) {
	case *imap.SearchArgs:
		return &args.Key
	case *imap.SortArgs:
		return &args.Search.Key
	case *imap.ThreadArgs:
		return &args.Search.Key
	}
	return nil
}

// conclude writes the tagged answer.
func (s *session) conclude(cmd *imap.Command, known bool, ans answer, err error) {
	name, result := "other", "ok"
	if known {
		name = cmd.Name
	}
	defer func() { s.cfg.Metrics.Commands.WithLabelValues(name, result).Inc() }()
	var wrong *badError
	var end *byeError
	switch {
	case s.over || s.w.Err() != nil || err == errAnswered:
		return
	case err == nil:
		s.errors = 0
		if ans.text == "" {
			ans.text = name + " completed"
		}
		s.w.Status(cmd.Tag, imap.StatusOK, ans.code, ans.text)
	case errors.As(err, &wrong):
		result = "bad"
		s.bad(cmd.Tag, imap.CodeClientBug, wrong.text)
	case errors.Is(err, store.ErrUnknownOutcome) && !broken.On(broken.UnknownIsNo):
		result = "bye"
		s.log.Info("closed the connection, because the outcome of a command is unknown", "command", name, "account", s.address(), "err", err)
		s.bye(imap.CodeUnavailable, outcomeUnknown)
	case errors.As(err, &end):
		result = "bye"
		s.bye(end.code, end.text)
	case s.syntaxInside(err):
		result = "bad"
	default:
		result = "no"
		r, expected := refusalOf(err)
		if !expected {
			s.log.Error("command failed", "command", name, "account", s.address(), "err", err)
		} else {
			s.log.Debug("command rejected", "command", name, "account", s.address(), "err", err)
		}
		s.w.Status(cmd.Tag, imap.StatusNO, r.code, r.text)
	}
}

// syntaxInside answers an error of the Reader in the middle of a command (APPEND, AUTHENTICATE, IDLE).
func (s *session) syntaxInside(err error) bool {
	var syntax *imap.SyntaxError
	var refused *imap.RefusedError
	var fatal *imap.FatalError
	var broken *readFailure
	if errors.As(err, &syntax) || errors.As(err, &refused) || errors.As(err, &fatal) || errors.As(err, &broken) {
		s.readError(err)
		return true
	}
	return false
}

// readFailure marks an error of the connection while a command waited for more of the client.
type readFailure struct{ err error }

func (r *readFailure) Error() string { return "read from client: " + r.err.Error() }
func (r *readFailure) Unwrap() error { return r.err }

func readFailed(err error) error {
	if err == nil {
		return nil
	}
	return &readFailure{err}
}
