package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// folderLine is one row of the comparison with Dovecot.
type folderLine struct {
	name    string // of the benchmark
	folder  string // that must be filled
	title   func(*benchFolder) string
	unit    string // "ms" and "KiB" are better when they are lower, "per-s" when higher
	rounds  int    // after one to warm up; 0: measured once
	measure func(f *benchFolder, s *imapSide, round int) (float64, error)
}

// folderLines are measured in this order. A row that measures a first use stands before all other uses.
var folderLines = []folderLine{
	selectRow("SELECTfilled", "First SELECT after the folder was filled", 0, nil),
	selectRow("SELECT", "SELECT in a new session", 15, nil),
	selectRow("SELECTagain", "SELECT again in the same session", 15, []string{"SELECT " + folderName}),
	commandRow("FETCHflags", folderName, "FETCH 1:* (UID FLAGS)", 9),
	commandRow("FETCHenvelope", folderName, "FETCH 1:%d (UID ENVELOPE)", 7),
	commandRow("FETCHbody", folderName, "FETCH 1:%d (BODY.PEEK[])", 5),
	overTLS(commandRow("FETCHbody", folderName, "FETCH 1:%d (BODY.PEEK[])", 5)),
	oneByOne("FETCHsingle", folderName, "BODY.PEEK[]"),
	overTLS(oneByOne("FETCHsingle", folderName, "BODY.PEEK[]")),
	commandRow("MIXEDbody", mixedName, "FETCH 1:* (BODY.PEEK[])", 5),
	overTLS(commandRow("MIXEDbody", mixedName, "FETCH 1:* (BODY.PEEK[])", 5)),
	oneByOne("MIXEDsingle", mixedName, "BODY.PEEK[]"),
	overTLS(oneByOne("MIXEDsingle", mixedName, "BODY.PEEK[]")),
	commandRow("MIXEDtext", mixedName, "FETCH 1:* (BODY.PEEK[1])", 5),
	commandRow("MIXEDattachment", mixedName, "FETCH 1:* (BODY.PEEK[3])", 5),
	commandRow("MIXEDstructure", mixedName, "FETCH 1:* (BODYSTRUCTURE)", 9),
	commandRow("SEARCHunseen", folderName, "SEARCH UNSEEN", 9),
	commandRow("SEARCHsubject", folderName, "SEARCH SUBJECT contract", 5),
	commandRow("SEARCHtext", folderName, "SEARCH TEXT forecast", 3),
	commandRow("SORTfirst", folderName, "UID SORT (SUBJECT) UTF-8 ALL", 0),
	commandRow("SORTsubject", folderName, "UID SORT (SUBJECT) UTF-8 ALL", 5),
	commandRow("SORTfrom", folderName, "UID SORT (FROM) UTF-8 ALL", 3),
	commandRow("SORTdisplayfrom", folderName, "UID SORT (DISPLAYFROM) UTF-8 ALL", 3),
	commandRow("SORTdate", folderName, "UID SORT (DATE) UTF-8 ALL", 3),
	commandRow("SORTarrival", folderName, "UID SORT (ARRIVAL) UTF-8 ALL", 3),
	commandRow("SORTsize", folderName, "UID SORT (SIZE) UTF-8 ALL", 3),
	commandRow("SORTtwokeys", folderName, "UID SORT (REVERSE DATE SUBJECT) UTF-8 ALL", 3),
	commandRow("THREAD", folderName, "UID THREAD REFERENCES UTF-8 ALL", 3),
	storeRow("STOREmany", '+', `FLAGS.SILENT (\Flagged)`),
	storeRow("STOREmanyClear", '-', `FLAGS.SILENT (\Flagged)`),
	storeRow("STOREmanyShown", '+', `FLAGS (\Flagged)`),
	storeRow("STOREmanyKeyword", '+', `FLAGS.SILENT ($Label1)`),
	storeRow("STOREmanyKeywordShown", '+', `FLAGS ($Label1)`),
	storeRow("STOREmanyKeywordClear", '-', `FLAGS.SILENT ($Label1)`),
	{"STORE1", folderName, plainly("Single STOREs by 1 client, per second"), "per-s", 3, rate(1, storeOne)},
	{"STOREnothing", folderName, plainly("STOREs that change nothing by 1 client, per second"), "per-s", 3, rate(1, storeNothing)},
	{"STORE16", folderName, plainly("Single STOREs by 16 clients, per second"), "per-s", 3, rate(16, storeOne)},
	{"APPEND1", folderName, plainly("APPEND of 20 KiB by 1 client, per second"), "per-s", 3, rate(1, appendOne)},
	{"APPEND16", folderName, plainly("APPEND of 20 KiB by 16 clients, per second"), "per-s", 3, rate(16, appendOne)},
	{"idle", folderName, plainly("Memory of an idle session that selected the folder, KiB"), "KiB", 0, idleMemory},
	{"SELECTrestarted", folderName, plainly("First SELECT after a restart, ms"), "ms", 3, func(_ *benchFolder, s *imapSide, _ int) (float64, error) {
		s.restart()
		return s.timed(nil, "SELECT "+folderName)
	}},
}

func plainly(title string) func(*benchFolder) string {
	return func(*benchFolder) string { return title }
}

func selectRow(name, title string, rounds int, before []string) folderLine {
	return folderLine{name, folderName, plainly(title + ", ms"), "ms", rounds, func(_ *benchFolder, s *imapSide, _ int) (float64, error) {
		return s.timed(before, "SELECT "+folderName)
	}}
}

// commandRow measures one command in a folder. A %d in the command becomes the end of the set.
func commandRow(name, folder, command string, rounds int) folderLine {
	text := func(f *benchFolder) string { return strings.ReplaceAll(command, "%d", strconv.Itoa(f.few())) }
	title := func(f *benchFolder) string {
		if rounds == 0 {
			return "First " + text(f) + ", ms"
		}
		return text(f) + inFolder(folder) + ", ms"
	}
	return folderLine{name, folder, title, "ms", rounds, func(f *benchFolder, s *imapSide, _ int) (float64, error) {
		return s.timed([]string{"SELECT " + folder}, text(f))
	}}
}

func inFolder(folder string) string {
	if folder == mixedName {
		return " with attachments"
	}
	return ""
}

// oneByOne measures a client that fetches each message with a command of its own.
func oneByOne(name, folder, item string) folderLine {
	title := func(f *benchFolder) string {
		return fmt.Sprintf("%d times UID FETCH n (%s)%s, ms", f.mixed(), item, inFolder(folder))
	}
	return folderLine{name, folder, title, "ms", 5, func(f *benchFolder, s *imapSide, _ int) (float64, error) {
		commands := make([]string, f.mixed())
		for i := range commands {
			commands[i] = fmt.Sprintf("UID FETCH %d (%s)", i+1, item)
		}
		return s.timed([]string{"SELECT " + folder}, commands...)
	}}
}

// storeRow measures a STORE that changes every message of the set: the opposite STORE comes first.
func storeRow(name string, sign byte, rest string) folderLine {
	text := func(f *benchFolder, sign byte) string { return fmt.Sprintf("STORE 1:%d %c%s", f.few(), sign, rest) }
	opposite := map[byte]byte{'+': '-', '-': '+'}[sign]
	return folderLine{name, folderName, func(f *benchFolder) string { return text(f, sign) + ", ms" }, "ms", 7, func(f *benchFolder, s *imapSide, _ int) (float64, error) {
		return s.timed([]string{"SELECT " + folderName, text(f, opposite)}, text(f, sign))
	}}
}

// overTLS is a row with TLS. The handshake is not measured.
func overTLS(l folderLine) folderLine {
	title, measure := l.title, l.measure
	l.name += "TLS"
	l.title = func(f *benchFolder) string { return strings.TrimSuffix(title(f), ", ms") + " over TLS, ms" }
	l.measure = func(f *benchFolder, s *imapSide, round int) (float64, error) {
		return measure(f, &imapSide{address: s.tlsAddress, tlsAddress: s.tlsAddress, account: s.account}, round)
	}
	return l
}

// timed returns how many milliseconds some commands take in a new session, after the commands in before.
func (s *imapSide) timed(before []string, commands ...string) (float64, error) {
	c, err := s.login()
	if err != nil {
		return 0, err
	}
	defer c.Close()
	run := func(commands []string) error {
		for _, command := range commands {
			if _, err := c.do(command); err != nil {
				return err
			}
		}
		return nil
	}
	if err := run(before); err != nil {
		return 0, err
	}
	begun := time.Now()
	err = run(commands)
	return float64(time.Since(begun)) / float64(time.Millisecond), err
}

// rateTime is how long a rate is measured.
const rateTime = 3 * time.Second

// rate is a measurement of how often clients can do something in a second, each for itself.
func rate(clients int, once func(f *benchFolder, c *wireClient, r *rand.Rand) error) func(*benchFolder, *imapSide, int) (float64, error) {
	return func(f *benchFolder, s *imapSide, round int) (float64, error) {
		var all []*wireClient
		for range clients {
			c, err := s.login()
			if err != nil {
				return 0, err
			}
			defer c.Close()
			if _, err := c.do("SELECT " + folderName); err != nil {
				return 0, err
			}
			all = append(all, c)
		}
		var done atomic.Int64
		var g errgroup.Group
		begun := time.Now()
		for i, c := range all {
			g.Go(func() error {
				r := rand.New(rand.NewPCG(uint64(round), uint64(i)))
				for time.Since(begun) < rateTime {
					if err := once(f, c, r); err != nil {
						return err
					}
					done.Add(1)
				}
				return nil
			})
		}
		err := g.Wait()
		return float64(done.Load()) / time.Since(begun).Seconds(), err
	}
}

// storeOne changes a flag of one message: what a client does that marks what was read.
func storeOne(f *benchFolder, c *wireClient, r *rand.Rand) error {
	_, err := c.do(fmt.Sprintf(`STORE %d %cFLAGS.SILENT (\Answered)`, 1+r.IntN(f.messages), "+-"[r.IntN(2)]))
	return err
}

// storeNothing is the least that a write can cost: it passes the log of three nodes, and leaves the mailbox as it is.
func storeNothing(_ *benchFolder, c *wireClient, _ *rand.Rand) error {
	_, err := c.do(`STORE 1 -FLAGS.SILENT (\Draft)`)
	return err
}

func appendOne(_ *benchFolder, c *wireClient, r *rand.Rand) error {
	return c.appendMessage(appendedName, `\Seen`, folderMessage(r.IntN(1<<30), 20<<10))
}

// idleMemory opens sessions that select the folder and wait in IDLE.
func idleMemory(_ *benchFolder, s *imapSide, _ int) (float64, error) {
	const sessions = 500
	open := func(n int) (close func(), err error) {
		var all []*wireClient
		close = func() {
			for _, c := range all {
				c.Close()
			}
		}
		for range n {
			c, err := s.login()
			if err != nil {
				return close, err
			}
			all = append(all, c)
			if _, err := c.do("SELECT " + folderName); err != nil {
				return close, err
			}
			c.send("IDLE")
			if _, err := c.r.ReadSlice('\n'); err != nil { // the continuation
				return close, err
			}
		}
		return close, nil
	}
	warm, err := open(20)
	defer warm()
	if err != nil {
		return 0, err
	}
	before, err := s.memory()
	if err != nil {
		return 0, err
	}
	closeAll, err := open(sessions)
	defer closeAll()
	if err != nil {
		return 0, err
	}
	after, err := s.memory()
	return (after - before) / sessions, err
}
