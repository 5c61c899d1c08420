package gateway

import (
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
)

// The calls of a front end. Requests and answers are JSON.
const (
	MethodJoin        = "join"        // JoinRequest, JoinAnswer
	MethodHello       = "hello"       // Hello, News
	MethodCertificate = "certificate" // a certificate request in DER, Certificates
	MethodChallenge   = "challenge"   // a host name, KeyPair
)

// HelloEvery is how often a front end says hello to each store node.
const HelloEvery = 500 * time.Millisecond

// JoinRequest asks that the key of the connection count as a front end's. It may be repeated.
type JoinRequest struct {
	Secret   string `json:"secret"`
	Name     string `json:"name"`
	Hostname string `json:"hostname"`
	Look     bool   `json:"look,omitempty"` // only asks whether it would be let in
}

// JoinAnswer has a refusal that asking again does not change, or the first news.
type JoinAnswer struct {
	Refusal string    `json:"refusal,omitempty"`
	Now     time.Time `json:"now"`
	News    News      `json:"news"`
}

// Hello is what a front end says of itself.
type Hello struct {
	Version   string    `json:"version"`
	Ready     bool      `json:"ready"`
	Sessions  int       `json:"sessions"`
	Unreached []string  `json:"unreached,omitempty"` // ids of store nodes
	FileUntil time.Time `json:"file_until,omitzero"` // when the certificate of its own files runs out
	admin.Face

	Rejections []Rejection `json:"rejections,omitempty"` // that no store node has been told of yet
}

// MaxRejections bounds Hello.Rejections.
const MaxRejections = 50

// Rejection is an SMTP client that a front end rejected without involving a store node.
type Rejection struct {
	Client netip.Addr `json:"client"`
	Reply  string     `json:"reply"`
}

// News is what a store node tells a front end.
type News struct {
	Unknown bool `json:"unknown,omitempty"` // the front end is none of this cluster's, and is told nothing else

	ID       string  `json:"id"`
	Standing Fitness `json:"standing"`
	Cluster
	Name         string `json:"name"`         // of the front end, as it joined
	Hostname     string `json:"hostname"`     // likewise
	Certificates string `json:"certificates"` // changes when MethodCertificate would give others
	Policy       Policy `json:"policy"`
}

// Cluster is what a front end must remember to find its cluster again.
type Cluster struct {
	Stores []Store  `json:"stores"`
	Pins   []string `json:"pins"` // of the authorities, in hex
}

// Store is a store node.
type Store struct {
	ID      string `json:"id"`
	Address string `json:"address"`
}

// Fitness says how good a store node is for sessions; more is better.
type Fitness int

// The grades of Fitness.
const (
	Unfit     Fitness = iota // starting, drained, stopping, or without a majority
	ReadsOnly                // its disk is full
	Fit
)

// Policy is the site's settings for its front ends.
type Policy struct {
	Refuse        []netip.Prefix `json:"refuse,omitempty"`
	PerAddress    int            `json:"per_address"`
	PerMinute     int            `json:"per_minute"`
	GreetDelay    time.Duration  `json:"greet_delay"`
	IMAPLineBytes int            `json:"imap_line_bytes"`
	// AllowedOrigins may read the errors that the front end itself returns for JMAP requests.
	AllowedOrigins []string `json:"allowed_origins,omitempty"`
}

// Certificates are for a front end's clients.
type Certificates struct {
	Tag    string   `json:"tag"` // News.Certificates
	Own    []byte   `json:"own"` // from the cluster's CA, for the key of the request, in PEM
	Shared *KeyPair `json:"shared,omitempty"`
}

// KeyPair is a chain of certificates with its private key, in PEM.
type KeyPair struct {
	Chain []byte `json:"chain"`
	Key   []byte `json:"key"`
}
