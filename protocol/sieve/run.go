package sieve

import (
	"cmp"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
)

// Run runs scripts one after the other, as long as each leaves keep in force; nil ones are passed over. The next script begins with the flags and the
// header that this keep has, and decides anew whether to keep. What a script does wrong is Result.Failure; an error is one of the Host or of reading
// the message, and says to try again later.
func Run(in Input, scripts ...*Script) (*Result, error) {
	in.Separators, in.MaxRedirects = cmp.Or(in.Separators, "+"), cmp.Or(in.MaxRedirects, DefaultMaxRedirects)
	if err := in.Message.readHeader(); err != nil {
		return nil, err
	}
	result := &Result{}
	keep := &kept{Action{Kind: Keep, Target: Target{Flags: in.Flags}}, editedHeader{fields: in.Message.fields}}
	for _, script := range scripts {
		if script == nil {
			continue
		}
		r := &run{
			in: &in, actions: slices.Clone(result.Actions), earlier: len(result.Actions), tracked: slices.Clone(result.Tracked),
			flags: keep.Flags, header: keep.header, globals: map[string]string{},
		}
		if r.guarded(script); errors.As(r.err, &result.Failure) {
			break
		} else if r.err != nil {
			return nil, r.err
		}
		for i := r.earlier; i < len(r.actions); i++ {
			r.actions[i].Root = script
		}
		result.Actions, result.Tracked = r.actions, r.tracked
		switch {
		case r.keep != nil:
			keep = r.keep
		case r.keepCancelled:
			return result, nil
		default:
			keep.Flags, keep.header = r.flags, r.header
		}
	}
	keep.Edits = keep.header.edits()
	result.Actions = append(result.Actions, keep.Action)
	return result, nil
}

// kept is a keep with the header as it was then.
type kept struct {
	Action
	header editedHeader
}

// run is the state of one script and those that it includes.
type run struct {
	in *Input
	// err is the first thing that went wrong. From then on spend says no, so all loops end, and what is still computed is thrown away.
	err     error
	work    int64
	stopped bool
	frame

	actions       []Action
	earlier       int // so many of the actions are those of scripts before this one
	keep          *kept
	keepCancelled bool // the implicit one (RFC 5228 §2.10.2)
	answered      bool // there was a vacation command
	tracked       []Tracked
	flags         []string
	header        editedHeader

	globals       map[string]string
	variableCount int
	running, ran  []string   // ids of scripts
	part          *mime.Part // where the innermost loop is
	bodies        map[string][]*value
}

// frame is what an included script has for itself.
type frame struct {
	script    *Script
	at        *node
	variables map[string]string
	imported  map[string]bool // the names that are declared global
	asked     map[string]bool // the extensions to which ihave has said yes
	matched   []string
	decided   bool  // a branch of the current if has been taken
	leaving   *node // the return or break that is under way
}

// guarded runs a script so that a mistake in this package costs its owner the rules for one message, and not every node that tries to deliver it.
func (r *run) guarded(script *Script) {
	defer func() {
		if p := recover(); p != nil {
			r.fail(i18n.New("sieve.internal-error", "internal error: %v", p))
		}
	}()
	r.enter(script)
}

func (r *run) enter(script *Script) {
	outer := r.frame
	r.frame = frame{script: script, variables: map[string]string{}, imported: map[string]bool{}, asked: map[string]bool{}}
	r.running, r.ran = append(r.running, script.id), append(r.ran, script.id)
	r.block(script.commands)
	r.variableCount -= len(r.variables)
	r.frame, r.running = outer, r.running[:len(r.running)-1]
}

func (r *run) block(nodes []*node) {
	for _, n := range nodes {
		if r.interrupted() {
			return
		}
		if n = r.step(n); r.err == nil {
			n.def.do(r, n)
		}
	}
}

func (r *run) interrupted() bool { return r.err != nil || r.stopped || r.leaving != nil }

func (r *run) holds(test *node) bool {
	test = r.step(test)
	return r.err == nil && test.def.holds(r, test)
}

// step comes to a command or a test, and returns it with its variables expanded.
func (r *run) step(n *node) *node {
	r.at = n
	if n.fault != nil {
		r.abort(&Error{Script: r.script.name, Line: n.line, Reason: n.fault.Reason})
	}
	r.checkAsked(n)
	r.spend(1, workPerStep)
	n = r.expanded(n)
	for _, a := range n.arguments {
		for _, s := range a.texts {
			r.spendOn(s)
		}
	}
	return n
}

// spend counts work before it is done, and tells whether to go on.
func (r *run) spend(count, workEach int) bool {
	if r.work += int64(count) * int64(workEach); r.work > maxWork {
		r.fail(i18n.New("sieve.too-expensive", "the script exceeds the processing limit for this message"))
	}
	return r.err == nil
}

func (r *run) spendOn(text string) bool {
	return r.spend(1, workPerString) && r.spend(len(text), workPerByte)
}

// fail blames the current command.
func (r *run) fail(m i18n.Message) {
	if r.err == nil {
		fault := r.at.errorIn(m)
		fault.Script, r.err = r.script.name, fault
	}
}

// abort ends the run if err is not nil.
func (r *run) abort(err error) {
	if r.err == nil {
		r.err = err
	}
}
