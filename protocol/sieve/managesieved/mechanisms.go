package managesieved

import (
	"context"
	"encoding/base64"
	"strings"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

// exchange is one attempt to log in.
type exchange struct {
	*session
	initial []string // the response that came with the command, until it is used
	proven  Identity
	final   []byte // the server's last word, which goes with the OK
}

// ask returns the client's response to a challenge.
func (x *exchange) ask(challenge string) ([]byte, error) {
	text := strings.Join(x.initial, "")
	if len(x.initial) == 0 {
		x.line(quoted(base64.StdEncoding.EncodeToString([]byte(challenge))))
		x.flush()
		words, err := x.read(nil)
		if err != nil {
			return nil, err
		} else if len(words) != 1 {
			return nil, misuse("The response must be a single string")
		}
		text = words[0].text
	}
	if x.initial = nil; text == "*" {
		return nil, no("", "Authentication cancelled")
	}
	decoded, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, sasl.ErrResponse // it counts as a failed login, as in the example of RFC 5804 §2.1
	}
	return decoded, nil
}

// RFC 4616
func (x *exchange) plain(ctx context.Context) error {
	message, err := x.ask("")
	if err != nil {
		return err
	}
	return x.checkPassword(ctx, string(message))
}

// draft-murchison-sasl-login
func (x *exchange) login(ctx context.Context) error {
	message := ""
	for _, prompt := range []string{"Username:", "Password:"} {
		answer, err := x.ask(prompt)
		if err != nil {
			return err
		}
		message += "\x00" + string(answer)
	}
	return x.checkPassword(ctx, message)
}

// checkPassword takes a message in the form of PLAIN.
func (x *exchange) checkPassword(ctx context.Context, message string) error {
	p, err := sasl.DecodePlain([]byte(message))
	if err != nil {
		return err
	}
	if p.Identity != "" && !strings.EqualFold(p.Identity, p.User) {
		return no("", "Logging in as another user is not supported")
	}
	return x.verify(ctx, func(ctx context.Context) (Identity, error) {
		return x.cfg.Auth.Authenticate(ctx, x.conn.Remote(), p.User, p.Password)
	})
}

// RFC 7677
func (x *exchange) scram(ctx context.Context) error {
	scram := sasl.SCRAMExchange{
		Parameters: func(user string) ([]byte, int, error) {
			ctx, cancel := context.WithTimeout(ctx, answerWithin)
			defer cancel()
			return x.cfg.Auth.SCRAMParameters(ctx, user)
		},
		Finish: func(user string, proves func(sasl.SCRAM) bool) error {
			return x.verify(ctx, func(ctx context.Context) (Identity, error) {
				return x.cfg.Auth.FinishSCRAM(ctx, x.conn.Remote(), user, proves)
			})
		},
	}
	for x.proven.Account == 0 {
		message, err := x.ask(string(x.final))
		if err == nil {
			x.final, _, err = scram.Next(message)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// verify checks who the client is, so that the session does not outlive the password.
func (x *exchange) verify(ctx context.Context, check func(context.Context) (Identity, error)) error {
	ctx, cancel := context.WithTimeout(ctx, sasl.LoginTimeout)
	defer cancel()
	return x.conn.CheckLogin(func() (_ store.AccountID, err error) {
		x.proven, err = check(ctx)
		return x.proven.Account, err
	})
}
