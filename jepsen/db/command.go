package db

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// Exit codes of the program.
const (
	ExitRefused  = 1
	ExitTryAgain = 75
)

// maxRepeats is how often a command is typed again, a second apart. It is for what hangs: a node that takes in a large checkpoint needs minutes.
const maxRepeats = 900

// Run types a command at the node's machine. With a result it asks for JSON, and decodes the last that is printed. The error has the program's words.
func (n *Node) Run(ctx context.Context, result any, args ...string) error {
	all := append(slices.Clone(args), "--config", n.configPath())
	if result != nil {
		all = append(all, "--json")
	}
	var stderr bytes.Buffer
	cmd := n.c.cfg.Lab.Command(ctx, n.name, n.Bin(), all...)
	cmd.Env, cmd.Stderr = append(os.Environ(), n.c.cfg.Env...), &stderr
	out, err := cmd.Output()
	for d := json.NewDecoder(bytes.NewReader(out)); err == nil && result != nil && d.More(); {
		err = d.Decode(result)
	}
	if err != nil {
		return fmt.Errorf("quorumail %.40s at %s: %w: %s", strings.Join(args, " "), n.name, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return nil
}

// Insist is Run, again as long as the program says to try again, or that some node does not answer or serve: on a busy machine that passes.
// Each repetition is noted in the history.
func (n *Node) Insist(ctx context.Context, result any, args ...string) error {
	for repeats := 0; ; repeats++ {
		err := n.Run(ctx, result, args...)
		if err == nil || !transient(err) || repeats == maxRepeats {
			return err
		}
		n.note("typed again: " + err.Error())
		select {
		case <-ctx.Done():
			return err
		case <-time.After(time.Second):
		}
	}
}

// peerAway matches refusals that end when another node is back, in current and older wordings.
var peerAway = regexp.MustCompile(`is unreachable|cannot be reached|is not ready`)

func transient(err error) bool {
	return ExitCode(err) == ExitTryAgain || peerAway.MatchString(err.Error())
}

// ExitCode is what the program ended with, by an error of Run; -1 if it was not the program that failed.
func ExitCode(err error) int {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}
	if err != nil {
		return -1
	}
	return 0
}

// hasCommand goes by the usage line: asked for help about a command that it does not have, a program explains the others, and says that all is well.
func hasCommand(ctx context.Context, bin string, words ...string) bool {
	help, err := exec.CommandContext(ctx, bin, append(words, "--help")...).Output()
	return err == nil && bytes.Contains(help, []byte("Usage:\n  quorumail "+strings.Join(words, " ")+" "))
}

func (n *Node) note(text string) {
	n.c.cfg.History.Note(history.Note{At: n.c.cfg.History.Now(), Node: n.name, Kind: "info", Text: text})
}
