// Package pack writes and reads the encrypted objects of the object-store tier.
//
// # Format
//
// A pack is the containers (store/blob) of its bodies, one after the other, without a header: the
// replicated state has each body's offset and length. A container is cut into chunks of 64 KiB, and
// each chunk is encrypted with AES-256-GCM:
//
//	key:             HKDF-SHA256 of the tier's key, with the info "quorumail pack 1 " and the object's name
//	nonce:           zero:32 offset:64, big-endian; offset is the chunk's position in the object
//	additional data: the body's id, and the encrypted body's length:64
//
// A name is random and is used for one content only, so no nonce is repeated under a key. A chunk
// cannot be moved, dropped or passed off as part of another body without failing authentication.
//
// # Data flow
//
//	Writer  containers ─► a temporary buffer ─► encrypted under the final name, for the caller to upload
//	Scan    one ranged GET ─► each body in turn, or the fact that it is damaged
//	Reader  a cached range, or one ranged GET that grows while reads are sequential ─► one whole body
//
// Goroutines: none.
package pack
