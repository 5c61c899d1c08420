package identity

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store/durable"
)

// Node is who a node is for as long as its data folder lives (node.json).
type Node struct {
	ID              cluster.ServerID `json:"id"`
	DataIncarnation string           `json:"data_incarnation"` // 16 bytes in hex; marks the log, state and bodies as one
	Founder         bool             `json:"founder"`          // made the cluster; it may have to do so again if it died early
	Starts          uint64           `json:"starts"`           // counted before the node does anything else (storepb.Server.Boot)

	// BodiesStart is the latest of the Starts that StartFile has recorded.
	BodiesStart uint64 `json:"bodies_start,omitempty"`

	Role string `json:"role,omitempty"` // see LastRole

	FormerCA string `json:"former_ca,omitempty"` // the Pins of the cluster that this node was recovered from, with spaces between

	// Format is how the data folder is written; without one it is the first. Program is the one that raised it.
	Format  uint32 `json:"format,omitempty"`
	Program string `json:"program,omitempty"`

	others map[string]json.RawMessage // fields that a newer program wrote: kept, or going back for a day would lose them
}

// Format is the newest format of data folders that this program knows. It rises when a program before could not open the folder, or would
// take what it does not know for damage, and no folder gets a new format before the cluster's version has ruled out that such a program comes
// back: up to then each part keeps to its old one.
const Format = 1

// File is the name of its file in the data folder. With it the node exists.
const File = "node.json"

// JoiningFile keeps, until the node is a member, what it takes to go on with joining: an invite is good for one server id only.
const JoiningFile = "joining.json"

// Names of the cluster's secrets in the replicated state.
const (
	CACertSecret     = "ca.cert"
	CAKeySecret      = "ca.key"
	GossipKeysSecret = "gossip.keys"
)

// marked are the folders that belong together: one that was replaced shows (B5).
var marked = []string{"raft", "state", bodiesName}

// MarkFile holds Node.DataIncarnation in each of those directories.
const MarkFile = "incarnation"

// RandomHex is a random number of so many bytes, in hex.
func RandomHex(n int) string {
	raw := make([]byte, n)
	_, _ = rand.Read(raw) // never fails: crypto/rand ends the program instead
	return hex.EncodeToString(raw)
}

// New is an identity that no other node has.
func New(founder bool) Node {
	return Node{ID: cluster.ServerID(RandomHex(8)), DataIncarnation: RandomHex(16), Founder: founder, Starts: 1}
}

// Load reads node.json; os.ErrNotExist when this node has never started. Program is the version of this one.
func Load(dataDir, program string) (Node, error) {
	var id Node
	raw, err := os.ReadFile(filepath.Join(dataDir, File))
	if err != nil {
		return id, err
	}
	if err := json.Unmarshal(raw, &id); err != nil {
		return id, fmt.Errorf("read %s: %w", File, err)
	}
	if err := json.Unmarshal(raw, &id.others); err != nil {
		return id, fmt.Errorf("read %s: %w", File, err)
	}
	if err := id.checkFormat(dataDir, program); err != nil {
		return id, err
	}
	if err := id.checkMarks(dataDir); err != nil {
		return id, err
	}
	return id, id.checkBodiesCurrent(dataDir)
}

// CountStart makes this start durably later than those before it.
func (id *Node) CountStart(dataDir string) error {
	id.Starts++
	if id.mayHaveCopies(dataDir) && RecordStart(Bodies(dataDir), id.Starts) == nil { // a full body disk must not stop the start
		id.BodiesStart = id.Starts
	}
	return id.write(dataDir)
}

// checkFormat refuses the folder of a newer program than this one before anything in it is opened.
func (id Node) checkFormat(dataDir, program string) error {
	if id.Format <= Format {
		return nil
	}
	needed := "a newer version of quorumail"
	if id.Program != "" {
		needed = fmt.Sprintf("quorumail %s or newer", id.Program)
	}
	return fmt.Errorf("%s has format %d, but this version, %s, supports formats up to %d: run %s. Nothing was changed", dataDir, id.Format, program, Format, needed)
}

func (id Node) write(dataDir string) error {
	raw, err := id.encode()
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dataDir, File), raw, 0o600)
}

// encode is the identity together with what others wrote beside it.
func (id Node) encode() ([]byte, error) {
	own, err := json.Marshal(id)
	if err != nil || id.others == nil {
		return own, err
	}
	all := maps.Clone(id.others)
	if err := json.Unmarshal(own, &all); err != nil {
		return nil, err
	}
	return json.Marshal(all)
}

// Save makes the identity durable, the marks first: with node.json the node exists.
func (id Node) Save(dataDir string) error {
	for _, d := range marked {
		dir := filepath.Join(dataDir, d)
		if err := durable.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		if err := durable.WriteFile(filepath.Join(dir, MarkFile), []byte(id.DataIncarnation), 0o600); err != nil {
			return err
		}
	}
	return id.write(dataDir)
}

func (id Node) checkMarks(dataDir string) error {
	for _, d := range marked {
		raw, err := os.ReadFile(filepath.Join(dataDir, d, MarkFile))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("read the incarnation file in %s: %w", d, err)
		}
		switch {
		case string(raw) == id.DataIncarnation:
		case d == bodiesName && BodiesLinked(dataDir):
			return id.wrongBodies(dataDir, string(raw))
		case d == bodiesName && switchInterrupted(dataDir):
			return errors.New(`a move of the message bodies was interrupted: run "quorumail node move-bodies" again, or start the node`)
		default:
			return fmt.Errorf("the directory %s does not belong to node %s: its data is lost or comes from another node. To replace this node, run \"quorumail node replace %s\" on a running node, empty %s, and join again with that token",
				filepath.Join(dataDir, d), id.ID, id.ID, dataDir)
		}
	}
	return nil
}

// Incarnation is DataIncarnation in bytes.
func (id Node) Incarnation() [16]byte {
	raw, err := hex.DecodeString(id.DataIncarnation)
	if err != nil || len(raw) != 16 {
		return [16]byte{} // Load compared it with the marks; a wrong length is refused when the server registers
	}
	return [16]byte(raw)
}

// Credentials are the node's certificate, its key, and the cluster's authority; of a node that joins, the cluster's key for secrets, too, if
// whoever let it in had that.
type Credentials struct{ Cert, Key, CA, Secrets []byte }

func (c Credentials) files() map[string][]byte {
	return map[string][]byte{"node.crt": c.Cert, "node.key": c.Key, "ca.pem": c.CA}
}

// Save writes them into a data folder.
func (c Credentials) Save(dataDir string) error {
	for name, raw := range c.files() {
		if err := durable.WriteFile(filepath.Join(dataDir, name), raw, 0o600); err != nil {
			return err
		}
	}
	if Replacing(dataDir) {
		if err := durable.Remove(filepath.Join(dataDir, nextFile)); err != nil {
			return err
		}
	}
	if len(c.Secrets) == 0 {
		return nil
	}
	return seal.WriteFile(dataDir, c.Secrets)
}

// LoadCredentials reads those of a data folder.
func LoadCredentials(dataDir string) (c Credentials, err error) {
	if Replacing(dataDir) {
		return loadNext(dataDir)
	}
	for name, p := range map[string]*[]byte{"node.crt": &c.Cert, "node.key": &c.Key, "ca.pem": &c.CA} {
		if *p, err = os.ReadFile(filepath.Join(dataDir, name)); err != nil {
			return c, fmt.Errorf("read the node's certificate: %w", err)
		}
	}
	return c, nil
}

// CAKeyFile holds the key of a founder's CA until that is in the replicated state.
const CAKeyFile = "ca.key"

// Found makes a new cluster's authority and this node's certificate.
func Found(dataDir, name string) (Node, error) { return FoundAs(New(true), dataDir, name) }

// FoundAs is found for a node that has its identity already. It can be repeated until node.json is there, which comes last.
func FoundAs(id Node, dataDir, name string) (Node, error) {
	ca, err := transport.NewCA(name)
	if err != nil {
		return id, err
	}
	caKey, err := ca.KeyPEM()
	if err != nil {
		return id, err
	}
	key, req, err := transport.NewKey()
	if err != nil {
		return id, err
	}
	cert, err := ca.SignNode(req, string(id.ID))
	if err != nil {
		return id, err
	}
	if err := durable.WriteFile(filepath.Join(dataDir, CAKeyFile), caKey, 0o600); err != nil {
		return id, err
	}
	if err := (Credentials{Cert: cert, Key: key, CA: ca.PEM()}).Save(dataDir); err != nil {
		return id, err
	}
	if err := seal.MakeFile(dataDir); err != nil {
		return id, err
	}
	return id, id.Save(dataDir)
}
