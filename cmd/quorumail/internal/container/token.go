package container

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
)

const (
	// minSecretLength is high because a recorded request allows offline guessing.
	minSecretLength = 32
	maxClockSkew    = 5 * time.Minute
	tokenMinutes    = 60
	maxRecent       = 10_000 // requests remembered against replay; further ones are refused
)

// joinKey returns the cipher for token requests, or nil if there is no join secret.
func (env environment) joinKey() (cipher.AEAD, error) {
	secret, err := env.get(varJoinSecret)
	if secret == "" || err != nil {
		return nil, err
	}
	if len(secret) < minSecretLength {
		return nil, fmt.Errorf(`%s must have at least %d random characters: generate it with "openssl rand -hex 32"`, varJoinSecret, minSecretLength)
	}
	key, err := hkdf.Key(sha256.New, []byte(secret), nil, "quorumail join token 1", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// tokenRequest is sent encrypted. The response is the encrypted token, with the encrypted request as
// its additional data. The token pins the cluster's CA, so the secret authenticates both sides.
type tokenRequest struct {
	Name    string    `json:"name"`
	Address string    `json:"address"`
	Time    time.Time `json:"time"`
	// Control is the control port that belongs to Name, and Instance is what it should answer.
	Control  string `json:"control"`
	Instance string `json:"instance"`
}

// requestToken asks each peer in turn for a join token.
func (c *Container) requestToken(ctx context.Context, key cipher.AEAD) (string, error) {
	var errs []error
	for _, peer := range c.others() {
		plain, err := json.Marshal(tokenRequest{c.Config.Name, c.Config.Cluster.Advertise, time.Now(), c.ownControl(), c.instance})
		if err != nil {
			return "", err
		}
		question := key.Seal(nil, nil, plain, nil)
		answer, err := request(ctx, peer, "/token", question)
		if err == nil {
			answer, err = key.Open(nil, nil, answer, question)
		}
		if err == nil {
			return string(answer), nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", peer, err))
	}
	return "", errors.Join(errs...)
}

// ownControl returns where the peers reach the control port of the node that the environment describes.
func (c *Container) ownControl() string {
	if c.self >= 0 {
		return c.peers[c.self]
	}
	listen, _ := c.env.controlAddress() // the port is already open
	_, port, _ := net.SplitHostPort(listen)
	return net.JoinHostPort(hostOf(c.Config.Cluster.Advertise), port)
}

// tokenServer answers token requests.
type tokenServer struct {
	env   environment
	issue func(context.Context, tokenRequest) (string, error)

	mu     sync.Mutex
	recent map[[32]byte]time.Time // hashes of requests, with their times
}

func (s *tokenServer) answer(ctx context.Context, question []byte) ([]byte, error) {
	key, err := s.env.joinKey()
	if key == nil || err != nil {
		return nil, errors.New("the peer has no valid join secret")
	}
	var r tokenRequest
	plain, err := key.Open(nil, nil, question, nil)
	if err != nil || json.Unmarshal(plain, &r) != nil {
		return nil, errors.New("the peer has a different join secret")
	}
	if err := s.checkFresh(question, r.Time); err != nil {
		return nil, err
	}
	token, err := s.issue(ctx, r)
	if err != nil {
		return nil, err
	}
	return key.Seal(nil, nil, []byte(token), question), nil
}

// checkFresh keeps a recorded request from filling the cluster's table of join tokens.
func (s *tokenServer) checkFresh(question []byte, sent time.Time) error {
	if time.Since(sent).Abs() > maxClockSkew {
		return fmt.Errorf("the clocks differ by more than %v", maxClockSkew)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.recent, func(_ [32]byte, at time.Time) bool { return time.Since(at) > maxClockSkew })
	hash := sha256.Sum256(question)
	if _, seen := s.recent[hash]; seen || len(s.recent) >= maxRecent {
		return errors.New("the request is a repetition, or there are too many")
	}
	s.recent[hash] = sent
	return nil
}

// issueToken uses the admin API, so the token passes the same checks as an administrator's.
func (c *Container) issueToken(ctx context.Context, r tokenRequest) (string, error) {
	s, err := c.status(ctx)
	if err != nil {
		return "", errors.New("the peer is not a running member of a cluster")
	}
	if !s.Ready {
		return "", fmt.Errorf("the peer is not ready: %s", s.NotReady)
	}
	old, err := predecessor(ctx, s.Members, r)
	if err != nil {
		return "", err
	}
	var made admin.InviteResponse
	if old == "" {
		err = c.call(ctx, "invite", admin.InviteRequest{ValidMinutes: tokenMinutes}, &made)
	} else {
		var replacement admin.Replacement
		if err = c.call(ctx, "node.replace", admin.NodeRequest{ID: old}, &replacement); err == nil && replacement.Token == "" {
			err = fmt.Errorf("%s is already being replaced by %s", r.Name, replacement.New)
		}
		made.Token = replacement.Token
	}
	if err == nil {
		c.log.Info("issued a join token to a container with an empty volume", "name", r.Name, "address", r.Address, "replaces", old)
	}
	return made.Token, err
}

// predecessor returns the ID of the member whose volume the requester has lost, or "" for a new node.
func predecessor(ctx context.Context, members []admin.Member, r tokenRequest) (string, error) {
	for _, m := range members {
		sameName, sameAddress := strings.EqualFold(m.Name, r.Name), m.Address == r.Address
		switch {
		case !sameName && !sameAddress:
		case m.Alive:
			return "", fmt.Errorf("the member %s is still running at %s", m.Name, m.Address)
		case sameName && sameAddress:
			if err := checkInstance(ctx, r); err != nil {
				return "", fmt.Errorf("not replacing %s: %w", m.Name, err)
			}
			return m.ID, nil
		default:
			return "", fmt.Errorf(`the name or address belongs to %[1]s at %s: choose another, or join with the token from "quorumail node replace %[1]s"`, m.Name, m.Address)
		}
	}
	return "", nil
}

// checkInstance verifies that the member's address leads to the requester. A container with a copy
// of the member's environment would otherwise evict the member during its next restart.
func checkInstance(ctx context.Context, r tokenRequest) error {
	instance, err := request(ctx, r.Control, "/instance", nil)
	if err != nil {
		return fmt.Errorf("the peer cannot reach this container at %s: %w", r.Control, err)
	}
	if string(instance) != r.Instance {
		return fmt.Errorf("%s is another container: each node needs its own name", r.Control)
	}
	return nil
}
