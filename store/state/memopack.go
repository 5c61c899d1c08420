package state

import (
	"fmt"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// A meeting is written to the calendars of all its attendees in one command. The copies are nearly
// the same, so they fit into a command once they are compressed together.
const (
	// MaxPackedChanges and MaxUnpackedBytes bound the changes of a packed ChangeMemos. Like the
	// bounds in bounds.go, they are a part of the format.
	MaxPackedChanges = 20_000
	MaxUnpackedBytes = 16 << 20

	packAboveBytes = 128 << 10
	// packWindowBytes lets the largest memo be compressed against the previous ones.
	packWindowBytes = 4 << 20
	// maxPackedBytes leaves room for the other fields of the command.
	maxPackedBytes = MaxCommandBytes - 4<<10
)

// PackMemos returns the operation that makes the changes, compressed if they are large. It needs
// store.FormatCalendars. The error is store.ErrTooLarge if they do not fit into one command.
func PackMemos(changes []*storepb.MemoChange) (*storepb.ChangeMemos, error) {
	op := &storepb.ChangeMemos{Changes: changes}
	size := proto.Size(op)
	if size <= packAboveBytes && len(changes) <= MaxMemoChanges {
		return op, nil
	}
	tooLarge := fmt.Errorf("%d records of %d bytes do not fit into one command: %w", len(changes), size, store.ErrTooLarge)
	if size > MaxUnpackedBytes || len(changes) > MaxPackedChanges {
		return nil, tooLarge
	}
	raw, err := proto.Marshal(op)
	if err != nil {
		return nil, err
	}
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(packWindowBytes), zstd.WithLowerEncoderMem(true))
	if err != nil {
		return nil, err
	}
	packed := encoder.EncodeAll(raw, nil)
	if len(packed) > maxPackedBytes {
		return nil, tooLarge
	}
	return &storepb.ChangeMemos{Packed: packed}, nil
}

// unpackMemos returns the changes of op, and how many it may have.
func unpackMemos(op *storepb.ChangeMemos) (changes []*storepb.MemoChange, most int, refusal *storepb.Result) {
	if len(op.Packed) == 0 {
		return op.Changes, MaxMemoChanges, nil
	}
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(MaxUnpackedBytes))
	if err != nil {
		panic(fmt.Sprintf("zstd decoder options: %v", err)) // they are constants
	}
	defer decoder.Close()
	inner := &storepb.ChangeMemos{}
	raw, err := decoder.DecodeAll(op.Packed, nil)
	if err != nil || proto.Unmarshal(raw, inner) != nil || len(op.Changes)+len(inner.Packed) > 0 || unknownIn(inner.ProtoReflect()) {
		return nil, 0, refuse(store.ErrInvalid, "the compressed changes of records are invalid")
	}
	return inner.Changes, MaxPackedChanges, nil
}
