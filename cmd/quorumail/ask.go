package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/quorumail/quorumail/protocol/textfile"
)

// maxLineBytes bounds what is read from standard input: the longest password and its line end.
const maxLineBytes = 4096

// withPassword adds the flag of everything that needs a password.
func withPassword(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Bool("password-stdin", false, "read the password from the first line of standard input, without a prompt")
	return cmd
}

// terminal is the standard input of cmd when a person sits there.
func terminal(cmd *cobra.Command) (fd int, ok bool) {
	f, ok := cmd.InOrStdin().(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return 0, false
	}
	return int(f.Fd()), true
}

// newPassword takes a password from a prompt, twice, or from one line of standard input. A password never comes from the command line,
// where other users of the machine could read it.
func newPassword(cmd *cobra.Command) (string, error) {
	fd, ok := promptFor(cmd)
	if !ok {
		return readPassword(cmd)
	}
	first, err := prompt(cmd, fd, "New password: ")
	if err != nil {
		return "", err
	}
	second, err := prompt(cmd, fd, "Retype new password: ")
	if err != nil {
		return "", err
	}
	if first != second {
		return "", errors.New("the passwords do not match; nothing was changed")
	}
	return first, nil
}

// knownPassword is newPassword for one that exists already, asked for once.
func knownPassword(cmd *cobra.Command) (string, error) {
	if fd, ok := promptFor(cmd); ok {
		return prompt(cmd, fd, "Password: ")
	}
	return readPassword(cmd)
}

func promptFor(cmd *cobra.Command) (fd int, ok bool) {
	if stdin, _ := cmd.Flags().GetBool("password-stdin"); stdin {
		return 0, false
	}
	return terminal(cmd)
}

func readPassword(cmd *cobra.Command) (string, error) {
	line, err := readLine(cmd.InOrStdin())
	if err != nil {
		return "", fmt.Errorf("read the password from standard input: %w", err)
	}
	if line == "" {
		return "", errors.New("no password on standard input: provide it as one line, or run the command in a terminal to be prompted")
	}
	return line, nil
}

// readSecret prompts for a secret on a terminal, and otherwise reads it from standard input.
func readSecret(cmd *cobra.Command, name string) (string, error) {
	if fd, ok := terminal(cmd); ok {
		return prompt(cmd, fd, "Enter the "+name+": ")
	}
	line, err := readLine(cmd.InOrStdin())
	if err != nil {
		return "", fmt.Errorf("read the %s from standard input: %w", name, err)
	}
	return line, nil
}

// readInput reads a file, or standard input for "-". It stops one byte after maxBytes, so that the
// caller can tell that the input is too large.
func readInput(cmd *cobra.Command, path string, maxBytes int64) ([]byte, error) {
	in := cmd.InOrStdin()
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in = f
	}
	return io.ReadAll(io.LimitReader(in, maxBytes+1))
}

func readLine(in io.Reader) (string, error) {
	return textfile.Line(bufio.NewReader(in), maxLineBytes)
}

func prompt(cmd *cobra.Command, fd int, text string) (string, error) {
	fmt.Fprint(cmd.ErrOrStderr(), text)
	raw, err := term.ReadPassword(fd)
	fmt.Fprintln(cmd.ErrOrStderr())
	if err != nil {
		return "", fmt.Errorf("read the password: %w", err)
	}
	return string(raw), nil
}

// withYes adds the flag of everything that destroys something.
func withYes(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
	return cmd
}

// confirm asks a person whether to go on; what says what will happen. Without a person there has to be --yes.
func confirm(cmd *cobra.Command, what string) error {
	if yes, _ := cmd.Flags().GetBool("yes"); yes {
		return nil
	}
	if _, ok := terminal(cmd); !ok {
		return usageError{fmt.Errorf("%s: add --yes to confirm", what)}
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "%s. Type yes to continue: ", what)
	line, err := readLine(cmd.InOrStdin())
	if err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	if !strings.EqualFold(strings.TrimSpace(line), "yes") {
		return errors.New("cancelled; nothing was changed")
	}
	return nil
}

// who is the operating-system user who runs a command: the audit and the traces name him.
func who() string {
	u, err := user.Current()
	if err != nil {
		return "unknown"
	}
	return u.Username
}
