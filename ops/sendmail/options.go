package sendmail

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
)

type mode int

const (
	modeSend mode = iota
	modeSMTP
	modeQueue
	modeAliases
	modeHelp
	modeNothing // queue runs and host status, which the node manages itself
)

// modes maps the values of -b.
var modes = map[string]mode{"m": modeSend, "s": modeSMTP, "p": modeQueue, "i": modeAliases, "h": modeNothing, "H": modeNothing}

// The option letters. Those that set does not mention are accepted and ignored.
const (
	plainOptions = "GIUimntvx"
	valueOptions = "ABCFLNORVXbcefhopqr"
)

type options struct {
	mode       mode
	configFile string
	extract    bool // -t
	ignoreDots bool // -i
	envelope   maildrop.Envelope
	recipients []string // address lists
}

// parseOptions parses like GNU getopt: options may be combined, and may follow recipients.
func parseOptions(args []string) (o options, err error) {
	o.envelope.FullName = os.Getenv("NAME")
	for len(args) > 0 && err == nil {
		arg := args[0]
		switch args = args[1:]; {
		case arg == "--":
			o.recipients, args = append(o.recipients, args...), nil
		case arg == "--help", arg == "-h" && len(args) == 0:
			return options{mode: modeHelp}, nil
		case arg == "--config":
			args, err = o.parseLetters("C", args)
		case strings.HasPrefix(arg, "--config="):
			o.configFile = strings.TrimPrefix(arg, "--config=")
		case strings.HasPrefix(arg, "--"), arg == "-":
			err = fmt.Errorf("unknown option %s", arg)
		case strings.HasPrefix(arg, "-"):
			args, err = o.parseLetters(arg[1:], args)
		default:
			o.recipients = append(o.recipients, arg)
		}
	}
	switch hasRecipients := o.extract || len(o.recipients) > 0; {
	case err != nil:
		return o, err
	case o.mode == modeSend && !hasRecipients:
		return o, errors.New("no recipients: give them as arguments, or use -t")
	case o.mode != modeSend && hasRecipients:
		return o, errors.New("recipients and -t are allowed only when sending a message from standard input")
	}
	return o, o.envelope.CheckOptions()
}

// parseLetters parses one argument, and returns the following arguments that it has not used.
func (o *options) parseLetters(letters string, rest []string) ([]string, error) {
	for i, letter := range letters {
		if strings.ContainsRune(valueOptions, letter) {
			if value := letters[i+1:]; value != "" || letter == 'q' {
				return rest, o.set(letter, value)
			}
			if len(rest) == 0 {
				return nil, fmt.Errorf("option -%c needs a value", letter)
			}
			return rest[1:], o.set(letter, rest[0])
		}
		if !strings.ContainsRune(plainOptions, letter) {
			return nil, fmt.Errorf("unknown option -%c", letter)
		}
		if err := o.set(letter, ""); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

func (o *options) set(letter rune, value string) error {
	switch letter {
	case 't':
		o.extract = true
	case 'i':
		o.ignoreDots = true
	case 'o', 'O':
		o.ignoreDots = o.ignoreDots || slices.Contains([]string{"i", "itrue", "ignoredots", "ignoredots=true"}, strings.ToLower(value))
	case 'f', 'r':
		return o.setSender(value)
	case 'F':
		o.envelope.FullName = value
	case 'N':
		for event := range strings.SplitSeq(strings.ToUpper(value), ",") {
			o.envelope.Notify = append(o.envelope.Notify, gosmtp.DSNNotify(strings.TrimSpace(event)))
		}
	case 'R':
		o.envelope.Return = gosmtp.DSNReturn(strings.ToUpper(value))
	case 'V':
		o.envelope.EnvID = value
	case 'C', 'c':
		o.configFile = value
	case 'I':
		o.mode = modeAliases
	case 'q':
		o.mode = cmp.Or(o.mode, modeNothing)
	case 'b':
		var known bool
		if o.mode, known = modes[value]; !known {
			return fmt.Errorf("option -b%s is not supported", value)
		}
	}
	return nil
}

func (o *options) setSender(value string) error {
	list, err := addressesIn(maildrop.Field{Value: value})
	if err != nil || len(list) > 1 || strings.ContainsAny(value, "\r\n") {
		return fmt.Errorf("the sender %.100q is not a single valid address", value)
	}
	o.envelope.From = append(list, maildrop.NullSender)[0]
	return nil
}
