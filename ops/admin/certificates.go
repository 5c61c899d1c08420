package admin

import "time"

// Certificates are those by which the nodes know each other (methods "cluster.certificates" and "cluster.rotate-ca").
type Certificates struct {
	Fingerprint string            `json:"fingerprint"` // SHA-256 of the certificate of the CA that signs now, in hex
	Until       time.Time         `json:"until"`
	Rotations   int               `json:"rotations"`        // how many have ended
	Rotated     time.Time         `json:"rotated,omitzero"` // when the last one did
	Step        RotationStep      `json:"step,omitempty"`   // absent unless one is under way
	Nodes       []NodeCertificate `json:"nodes"`
}

// RotationStep is what all nodes have to do before a rotation of the CA goes on.
type RotationStep string

// The steps, in their order.
const (
	StepTrust  RotationStep = "trust"  // trust the new CA beside the old one
	StepSwitch RotationStep = "switch" // show a certificate of the new one
	StepRetire RotationStep = "retire" // trust the old one no more
)

// NodeCertificate is how far one node is.
type NodeCertificate struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Current bool      `json:"current"`                        // it has taken the last step
	Renews  time.Time `json:"renews,omitzero"`                // when it makes its next key and certificate
	Trouble string    `json:"trouble,omitempty" admin:"text"` // why it does not answer, or cannot take the step
}
