package frontend

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/store/durable"
)

// The files of a front end's data folder.
const (
	clusterFile = "frontend.json" // a gateway.Cluster; with it the front end exists
	keyFile     = "frontend.key"  // by which store nodes know it
	tlsKeyFile  = "tls.key"       // of its certificate from the cluster's CA; it stays, for the DNS may name it
)

// Exists tells whether a data folder holds a front end.
func Exists(dataDir string) bool {
	_, err := os.Stat(filepath.Join(dataDir, clusterFile))
	return err == nil
}

// loadKey makes the key if there is none.
func loadKey(dataDir, name string) ([]byte, error) {
	path := filepath.Join(dataDir, name)
	key, err := os.ReadFile(path)
	if !errors.Is(err, os.ErrNotExist) {
		return key, err
	}
	if key, _, err = transport.NewKey(); err != nil {
		return nil, err
	}
	return key, durable.WriteFile(path, key, 0o600)
}

func loadCluster(dataDir string) (c gateway.Cluster, err error) {
	if err := durable.ReadJSON(filepath.Join(dataDir, clusterFile), &c); err != nil {
		return c, fmt.Errorf("read %s: %w: empty %s and join again with a new token", clusterFile, err, dataDir)
	}
	return c, nil
}

func saveCluster(dataDir string, c gateway.Cluster) error {
	return durable.WriteJSON(filepath.Join(dataDir, clusterFile), c)
}

func parsePins(texts []string) (pins [][32]byte) {
	for _, text := range texts {
		if pin, err := hex.DecodeString(text); err == nil && len(pin) == 32 {
			pins = append(pins, [32]byte(pin))
		}
	}
	return pins
}

// Invite is what a token says.
type Invite struct {
	Addresses []string
	Pin       [32]byte
	gateway.JoinRequest
}

// Look asks whether the invite would let a front end in. It changes nothing, here or there.
func (i Invite) Look(ctx context.Context) (gateway.JoinAnswer, error) {
	key, _, err := transport.NewKey()
	if err != nil {
		return gateway.JoinAnswer{}, err
	}
	i.JoinRequest.Look = true
	return i.ask(ctx, key)
}

// Join makes a front end in the data folder. After a crash it can be repeated with the same invite.
func (i Invite) Join(ctx context.Context, dataDir string) error {
	key, err := loadKey(dataDir, keyFile)
	if err != nil {
		return err
	}
	answer, err := i.ask(ctx, key)
	if err != nil {
		return err
	}
	if answer.Refusal != "" {
		return fmt.Errorf("the cluster rejected this front end: %s", answer.Refusal)
	}
	return saveCluster(dataDir, answer.News.Cluster)
}

func (i Invite) ask(ctx context.Context, key []byte) (answer gateway.JoinAnswer, err error) {
	guest, err := transport.NewGuest(key)
	if err != nil {
		return answer, err
	}
	request, err := json.Marshal(i.JoinRequest)
	if err != nil {
		return answer, err
	}
	errs := []error{errors.New("no store node admitted this front end")}
	for _, address := range i.Addresses {
		caller := transport.NewCaller(ctx, func(ctx context.Context) (net.Conn, error) {
			return guest.Dial(ctx, transport.ProtoFront, address, [][32]byte{i.Pin})
		})
		err := call(ctx, caller, 20*time.Second, gateway.MethodJoin, request, &answer)
		if caller.Close(); err == nil {
			return answer, nil
		}
		errs = append(errs, err)
	}
	return answer, errors.Join(errs...)
}

func call(ctx context.Context, caller *transport.Caller, within time.Duration, method string, request []byte, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	raw, _, err := caller.Call(ctx, method, request)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, answer)
}
