package carry

import (
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
)

// Kind says what a frame is. On the wire a frame is its kind, three bytes of length, and the payload.
type Kind byte

// The kinds, with their payloads.
const (
	KindOpen     Kind = 'O' // to the node: Open in JSON
	KindAccepted Kind = 'A'
	KindRefused  Kind = 'N' // why, in words
	KindData     Kind = 'D'
	KindStartTLS Kind = 'T' // a position
	KindSecured  Kind = 'S' // to the node: TLS in JSON
	KindRest     Kind = 'R' // see ParseRest
	KindLeave    Kind = 'L'
	KindEnd      Kind = 'E'
)

const (
	headerBytes = 4
	// maxDataBytes fills two records of TLS.
	maxDataBytes = 32<<10 - headerBytes
	// MaxStateBytes bounds the state of a session. One that has more cannot go on elsewhere.
	MaxStateBytes = 64 << 10
	maxFrameBytes = 2*MaxStateBytes + maxDataBytes
)

// ErrProtocol says that the other side does not speak this protocol.
var ErrProtocol = errors.New("carry: malformed frame")

// Open begins a session.
type Open struct {
	Listener string         `json:"listener"` // as the configuration names it
	Client   netip.AddrPort `json:"client"`
	TLS      *TLS           `json:"tls,omitempty"`     // nil: in clear so far
	Greeted  bool           `json:"greeted,omitempty"` // the client has had its greeting
	State    []byte         `json:"state,omitempty"`   // of the last Rest at another node
}

// TLS is what protects the client's connection to the front end.
type TLS struct {
	Version     uint16 `json:"version"`
	CipherSuite uint16 `json:"cipher_suite"`
	Binding     []byte `json:"binding,omitempty"` // see Binding
}

// TLSOf describes a finished handshake.
func TLSOf(state *tls.ConnectionState) *TLS {
	return &TLS{Version: state.Version, CipherSuite: state.CipherSuite, Binding: Binding(state)}
}

// State has the fields that traces and checks look at. It cannot export keying material.
func (t *TLS) State() *tls.ConnectionState {
	return &tls.ConnectionState{Version: t.Version, CipherSuite: t.CipherSuite, HandshakeComplete: true}
}

// Binding is what binds a login to a TLS connection (RFC 9266 §4.2); nil: nothing does. Before TLS 1.3 it is not unique in all cases.
func Binding(state *tls.ConnectionState) []byte {
	if state.Version < tls.VersionTLS13 {
		return nil
	}
	key, err := state.ExportKeyingMaterial("EXPORTER-Channel-Binding", nil, 32)
	if err != nil {
		return nil
	}
	return key
}

// Write sends one frame, whose payload are the parts, by one write.
func Write(w io.Writer, kind Kind, parts ...[]byte) error {
	var header [headerBytes]byte
	frame := slices.Concat(append([][]byte{header[:]}, parts...)...)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-headerBytes))
	frame[0] = byte(kind)
	_, err := w.Write(frame)
	return err
}

// WriteJSON sends a frame with a value in JSON.
func WriteJSON(w io.Writer, kind Kind, v any) error {
	raw, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return Write(w, kind, raw)
}

// WriteData sends bytes in as many frames as they need.
func WriteData(w io.Writer, p []byte) error {
	for piece := range slices.Chunk(p, maxDataBytes) {
		if err := Write(w, KindData, piece); err != nil {
			return err
		}
	}
	return nil
}

// Reader reads frames. After a timeout it goes on where it was: servers interrupt their reads by deadlines.
type Reader struct {
	From io.Reader

	header  [headerBytes]byte
	payload []byte
	have    int // bytes of the frame so far, with its header
}

// Next returns a frame. The payload is the caller's.
func (r *Reader) Next() (Kind, []byte, error) {
	if r.have < headerBytes {
		n, err := io.ReadFull(r.From, r.header[r.have:])
		if r.have += n; err != nil {
			return 0, nil, err
		}
	}
	if r.payload == nil {
		size := binary.BigEndian.Uint32(r.header[:]) & 0xffffff
		if size > maxFrameBytes {
			return 0, nil, fmt.Errorf("%w: %d bytes", ErrProtocol, size)
		}
		r.payload = make([]byte, size)
	}
	n, err := io.ReadFull(r.From, r.payload[r.have-headerBytes:])
	if r.have += n; err != nil {
		return 0, nil, err
	}
	payload := r.payload
	r.payload, r.have = nil, 0
	return Kind(r.header[0]), payload, nil
}

// ReadJSON reads a frame that must be of this kind.
func (r *Reader) ReadJSON(kind Kind, v any) error {
	got, payload, err := r.Next()
	if err != nil {
		return err
	}
	if got != kind || json.Unmarshal(payload, v) != nil {
		return ErrProtocol
	}
	return nil
}

// ParsePosition reads a number of the client's bytes, counted from Open on, at the beginning of a payload.
func ParsePosition(payload []byte) (uint64, error) {
	if len(payload) < 8 {
		return 0, ErrProtocol
	}
	return binary.BigEndian.Uint64(payload), nil
}

// ParseRest reads a Rest. It holds once the client has been sent data, which is the end of the last answer.
func ParseRest(payload []byte) (position uint64, state, data []byte, err error) {
	if len(payload) < 12 || uint64(binary.BigEndian.Uint32(payload[8:])) > uint64(len(payload)-12) {
		return 0, nil, nil, ErrProtocol
	}
	end := 12 + int(binary.BigEndian.Uint32(payload[8:]))
	return binary.BigEndian.Uint64(payload), payload[12:end], payload[end:], nil
}
